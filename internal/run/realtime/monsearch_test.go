package realtime

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger/inproc"
	"zeph/internal/test/bubble"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

const ourCreated osdmap.UnixMilli = 1000

// monitorOf returns the behavior of a monitor that replies to commands with the given creation time, or with an error.
func monitorOf(created osdmap.UnixMilli, failure wire.Code) func(core.Event) []core.Effect {
	return func(ev core.Event) []core.Effect {
		r, ok := ev.(core.Received)
		switch {
		case !ok:
			return nil
		case failure != 0:
			return []core.Effect{core.Fail{To: r.Request, Err: failure.Errorf("no")}}
		}
		return []core.Effect{core.Reply{To: r.Request, Body: &wire.CommandReply{Created: created}}}
	}
}

// TestMonitorSearch has a core call the monitors of its monmap, mon.a and mon.b, for a minute. mon.a is gone, and the
// cluster file lists one more monitor.
func TestMonitorSearch(t *testing.T) {
	ours, noQuorum := monitorOf(ourCreated, 0), monitorOf(0, wire.NoQuorum)
	for _, c := range []struct {
		name, listed string
		b, other     func(core.Event) []core.Effect
		isUsed       bool
	}{
		{"another name", "mon.d", noQuorum, ours, true},
		{"another address", "mon.a", noQuorum, ours, true},
		{"a known monitor serves", "mon.d", ours, ours, false},
		{"another cluster", "mon.d", noQuorum, monitorOf(0, wire.WrongCluster), false},
		{"another cluster that does not check", "mon.d", noQuorum, monitorOf(2000, 0), false},
		{"release 0.5", "mon.d", noQuorum, monitorOf(0, 0), false},
		{"an excluded monitor", "mon.d", noQuorum, noQuorum, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				start := time.Now()
				s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
				a, b, other := s.actor("mon.a", nil), s.actor("mon.b", c.b), s.actor(c.listed, c.other)
				listed := ClusterMon{Name: c.listed[len("mon."):], Control: findAddr(other.Addrs(), "", wire.Control)}
				gone := a.dest(0)
				a.kill()
				client := s.actor("client.x", nil, func(cfg *Config) {
					cfg.Monitors = []core.Dest{gone, b.dest(0)}
					cfg.MoreMonitors = func() []ClusterMon { return []ClusterMon{listed} }
					cfg.Map = func() *osdmap.Map { return osdmap.New(osdmap.UUID{1}, ourCreated) }
				})
				isServed := func() bool {
					status := &wire.Command{Name: "status"}
					send := core.Send{To: gone, Class: wire.Control, Type: wire.TypeCommand, Body: status}
					client.does(core.Call{Send: send, Timeout: time.Second})
					for {
						if reply, ok := (<-client.events).(core.Answered); ok {
							return reply.Err == nil
						}
					}
				}
				for time.Since(start) < time.Minute {
					isServed()
					time.Sleep(time.Second) // on the bubble's clock
				}
				isUsed := false
				for len(other.events) > 0 {
					if r, ok := (<-other.events).(core.Received); ok && r.Body.(*wire.Command).Name == "status" {
						isUsed = true
					}
				}
				if isUsed != c.isUsed || isServed() != c.isUsed {
					t.Fatalf("the listed monitor got the core's calls: %v, want %v", isUsed, c.isUsed)
				}
				mons := []wire.MonInfo{{Name: listed.Name, Control: listed.Control}}
				client.does(core.NewMonmap{Monmap: wire.Monmap{Mons: mons}})
				if isServed() {
					t.Error("calls are still redirected after a new monmap")
				}
			})
		})
	}
}

// TestStaleMonitor has the cluster file list a monitor of the same cluster that is behind the core's map, while the
// known monitor has no quorum. A client must not use it, and an OSD must return to the known monitor.
func TestStaleMonitor(t *testing.T) {
	empty := osdmap.New(osdmap.UUID{1}, ourCreated)
	newer, err := empty.Apply(empty.Next(ourCreated + 1))
	if err != nil {
		t.Fatal(err)
	}
	for entity, mayUseIt := range map[string]bool{"client.x": false, "osd.0": true} {
		bubble.Test(t, func(t *testing.T) {
			start := time.Now()
			s := &stage{t, inproc.New(), "inproc://*", func() time.Duration { return time.Since(start) }}
			var hasQuorum atomic.Bool
			known := s.actor("mon.a", func(ev core.Event) []core.Effect {
				if hasQuorum.Load() {
					return monitorOf(ourCreated, 0)(ev)
				}
				return monitorOf(0, wire.NoQuorum)(ev)
			})
			stale := s.actor("mon.d", monitorOf(ourCreated, 0))
			listed := ClusterMon{Name: "d", Control: findAddr(stale.Addrs(), "", wire.Control)}
			caller := s.actor(entity, nil, func(cfg *Config) {
				cfg.Monitors = []core.Dest{known.dest(0)}
				cfg.MoreMonitors = func() []ClusterMon { return []ClusterMon{listed} }
				cfg.Map = func() *osdmap.Map { return newer }
			})
			reachesStale := func(calls int) (reached bool) {
				for range calls {
					status := &wire.Command{Name: "status"}
					send := core.Send{To: known.dest(0), Class: wire.Control, Type: wire.TypeCommand, Body: status}
					caller.does(core.Call{Send: send, Timeout: time.Second})
					time.Sleep(time.Second) // on the bubble's clock
				}
				for len(stale.events) > 0 {
					if r, ok := (<-stale.events).(core.Received); ok && r.Body.(*wire.Command).Name == "status" {
						reached = true
					}
				}
				return reached
			}
			if got := reachesStale(10); got != mayUseIt {
				t.Errorf("%s used the stale monitor: %v, want %v", entity, got, mayUseIt)
			}
			hasQuorum.Store(true)
			reachesStale(10)
			if reachesStale(1) {
				t.Errorf("%s stays with the stale monitor although the known one serves", entity)
			}
		})
	}
}

func TestReread(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "zeph.yaml")
	write := func(fsid byte, control string) {
		c := &Cluster{FSID: osdmap.UUID{fsid}, Mons: []ClusterMon{{Name: "a", Control: control}}}
		if err := os.WriteFile(path, c.Encode(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(1, "tcp://old:1")
	c, err := ReadCluster(path)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(when, want string) {
		if got := c.Reread().Mons[0].Control; got != want {
			t.Errorf("%s: %s, want %s", when, got, want)
		}
	}
	write(1, "tcp://new:1")
	expect("a new address", "tcp://new:1")
	write(2, "tcp://new:1")
	expect("another cluster", "tcp://old:1")
	write(1, "")
	expect("an invalid file", "tcp://old:1")
}
