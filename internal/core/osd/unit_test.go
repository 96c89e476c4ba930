package osd

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// Every OSD, even one without PGs, is pinged from two other hosts, provided that the cluster has enough hosts.
func TestNeighboursWatchEveryOSDFromTwoHosts(t *testing.T) {
	t.Parallel()
	for _, shape := range []struct{ osds, perHost, reporters int }{{2, 1, 1}, {3, 1, 2}, {6, 2, 2}, {12, 4, 2}, {20, 1, 2}, {4, 4, 1}, {13, 4, 2}, {9, 4, 2}} {
		a := newAtlas(t, shape.osds, shape.perHost)
		for id := range osdmap.OSDID(shape.osds) {
			a.up(id, wire.GID(100+id))
		}
		watchers := make(map[osdmap.OSDID][]int) // by target, the hosts that watch it
		for id := range osdmap.OSDID(shape.osds) {
			list := neighbours(a.newest(), id)
			if slices.Contains(list, id) {
				t.Errorf("%+v: osd.%d pings %v", shape, id, list)
			}
			for _, target := range list {
				if host := int(id) / shape.perHost; !slices.Contains(watchers[target], host) {
					watchers[target] = append(watchers[target], host)
				}
			}
		}
		for id := range osdmap.OSDID(shape.osds) {
			if n := len(watchers[id]); n < shape.reporters {
				t.Errorf("%+v: osd.%d is watched from hosts %v", shape, id, watchers[id])
			}
		}
	}
}

func TestDrift(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		ppm  int64
		rtt  time.Duration
		want int32 // expected drift in ppm, to within 300
	}{
		{0, time.Millisecond, 0},
		{500, time.Millisecond, 0},           // too small to be reported
		{20_000, time.Millisecond, 20_000},   //
		{-20_000, time.Millisecond, -20_000}, //
		{20_000, 2 * time.Second, 0},         // the apparent drift could be explained by the long round-trip time
	} {
		var d drift
		for at := time.Second; at < 30*time.Second; at += 500 * time.Millisecond {
			theirs := time.Hour + at + at*time.Duration(tt.ppm)/1_000_000
			d.sample(at-tt.rtt/2, tt.rtt, uint64(theirs/time.Microsecond))
		}
		if diff := d.parts - tt.want; diff > 300 || diff < -300 {
			t.Errorf("%d ppm at %v: %d", tt.ppm, tt.rtt, d.parts)
		}
	}
}

func TestOSDOf(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]int{"osd.0": 0, "osd.17": 17, "osd.x": -1, "mon.a": -1, "osd.99999999999": -1, "client.3": -1} {
		e, err := wire.ParseEntity(name)
		if err != nil {
			t.Fatal(err)
		}
		if id, ok := osdOf(e); ok != (want >= 0) || ok && int(id) != want {
			t.Errorf("%s: %v, %v", name, id, ok)
		}
	}
}

func TestMkfs(t *testing.T) {
	t.Parallel()
	s := mem.New(mem.Config{})
	if _, err := readSuper(s); err == nil {
		t.Error("an empty store has a superblock")
	}
	if err := s.Submit(Mkfs(testFSID, 7, storeOf(7)), func(error) {}); err != nil {
		t.Fatal(err)
	}
	sb, err := readSuper(s)
	if want := (superblock{FSID: testFSID, ID: 7, Store: storeOf(7)}); err != nil || fmt.Sprint(sb) != fmt.Sprint(want) {
		t.Errorf("%v, %v", sb, err)
	}
}

// An OSD whose disk hangs requests no leases, so that its last lease expires at about the time it is marked down. It
// still acknowledges other OSDs' leases.
func TestNoLeaseWhileTheDiskHangs(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		waits   bool          // a write on this OSD is not durable yet
		durable time.Duration // when the last write became durable; the current time is 10s
		asks    bool          // leases are requested
	}{
		{"the disk works", false, 9900 * time.Millisecond, true},
		{"there is nothing to write", false, 5 * time.Second, true},
		{"the disk is slow", true, 8600 * time.Millisecond, true},
		{"the disk hangs", true, 8400 * time.Millisecond, false},
	} {
		c := New(Config{})
		c.now.Mono = 10 * time.Second
		c.commits.last, c.commits.asked = tt.durable, tt.waits
		c.handlePGEffects([]core.Effect{pg.SendLease{Lease: wire.PGLease{Number: 1}}, pg.SendLease{Lease: wire.PGLease{Number: 7, Ack: true}}})
		var sent []uint64
		for _, l := range c.leases.to[0].list {
			sent = append(sent, l.Number)
		}
		if want := map[bool][]uint64{true: {1, 7}, false: {7}}[tt.asks]; !slices.Equal(sent, want) {
			t.Errorf("%s: leases %v, want %v", tt.name, sent, want)
		}
	}
}

// The typical commit time adapts to a new latency within seven commits, and a few slow commits do not change it.
func TestTypicalCommit(t *testing.T) {
	t.Parallel()
	var c commits
	if c.typical() != 0 {
		t.Errorf("%v before anything was measured", c.typical())
	}
	for i, ms := range []time.Duration{5, 5, 5, 300, 300, 300, 5, 5, 5, 300, 300, 300, 300, 300, 300, 300} {
		c.note(ms * time.Millisecond)
		want := 5 * time.Millisecond
		if i == 15 {
			want = 300 * time.Millisecond
		}
		if got := c.typical(); got != want {
			t.Errorf("after %d commits: %v, want %v", i+1, got, want)
		}
	}
}

// The latency of a disk probe write is ignored if the probe was queued behind megabytes of data.
func TestCrowdedDiskIsNotMeasured(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		before, after uint64 // bytes in flight when the probe is submitted, and when it is durable
		want          time.Duration
	}{
		{0, crowded - 1, 700 * time.Millisecond},
		{crowded, 0, 0},
		{0, crowded, 0},
	} {
		c := New(Config{})
		c.now.Mono, c.stats.InFlight = 10*time.Second, tt.before
		c.commits.proveDisk()
		c.now.Mono, c.stats.InFlight = c.now.Mono+700*time.Millisecond, tt.after
		for token := range c.durables {
			c.durable(core.Durable{Token: token})
		}
		if got := c.commits.typical(); got != tt.want || c.commits.asked {
			t.Errorf("%d and %d bytes in flight: %v, want %v", tt.before, tt.after, got, tt.want)
		}
	}
}

func TestRatioSetting(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{"0.9": "0.9", "1": "1", "0": "0.33", "1.5": "0.33", "half": "0.33"} {
		s, errs := Settings{}.with([]wire.Setting{{Name: "osd_heartbeat_min_healthy_ratio", Value: value}})
		if s.MinHealthy.String() != want || (errs == nil) != (value == want) {
			t.Errorf("%s gives %v, %v", value, s.MinHealthy, errs)
		}
	}
}
