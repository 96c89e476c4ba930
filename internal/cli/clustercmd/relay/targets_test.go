package relay

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"zeph/internal/run/realtime"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/zephtest"
)

func TestSpellings(t *testing.T) {
	t.Parallel()
	allowed := addresses(nil, &realtime.Cluster{Mons: []realtime.ClusterMon{
		{Name: "a", Control: "tcp://Mon-A:7100", Bulk: "tcp://[2001:db8:0::1]:07101", Hints: "tcp://127.0.0.1:7102"},
	}})
	for target, want := range map[string]bool{
		"mon-a:7100": true, "MON-A:7100": true, "[2001:db8::1]:7101": true, "[::ffff:127.0.0.1]:7102": true,
		"mon-a:7101": false, "mon-a.test:7100": false, "localhost:7102": false, "0.0.0.0:7102": false, ":7102": false, "127.1:7102": false,
	} {
		if got := allowed[canonical(target)]; got != want {
			t.Errorf("%s: allowed is %v", target, got)
		}
	}
}

// TestTargets follows a cluster through a client that gets no notifications, so its maps are stale unless it asks.
func TestTargets(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 1)
	admin := c.Client()
	addrOf := func(id osdmap.OSDID, name string) string {
		m, err := admin.Map(t.Context(), client.MapOptions{Fresh: true})
		if err != nil {
			t.Fatal(err)
		}
		osd, _ := m.OSD(id)
		addr, ok := osd.Addr(name)
		if !ok {
			t.Fatalf("osd.%d has no address %s", id, name)
		}
		return addr
	}
	targets := newTargets(c.File())
	if !targets.allows(t.Context(), c.File().Mons[0].Control) {
		t.Error("a monitor is denied before the relay has a map")
	}
	ctx, stop := context.WithCancel(t.Context())
	stopped, failures := make(chan struct{}), 1
	go func() {
		defer close(stopped)
		targets.follow(ctx, func(ctx context.Context) (*client.Client, error) {
			if failures--; failures >= 0 {
				return nil, errors.New("the monitors are still starting")
			}
			return client.Connect(ctx, client.Config{Cluster: c.File(), Transport: c.Transport(), Deaf: true})
		}, slog.New(slog.DiscardHandler))
	}()
	defer func() { stop(); <-stopped }()
	<-targets.connected

	first := addrOf(0, "public.data")
	if !targets.allows(t.Context(), first) || targets.allows(t.Context(), addrOf(0, "cluster.data")) {
		t.Error("want the OSD's public address, and not its cluster address")
	}
	c.AddOSD()
	c.WaitHealthy()
	second := addrOf(1, "public.control")
	if !targets.allows(t.Context(), second) {
		t.Error("an OSD that only the client knows of is denied")
	}
	c.Stop("osd.1")
	for end := time.Now().Add(testenv.Patience); targets.allows(t.Context(), second); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("an OSD that is down is still allowed")
		}
	}
	stop()
	<-stopped
	if !targets.allows(t.Context(), first) || targets.allows(t.Context(), second) {
		t.Error("without monitors, want the last known map to apply")
	}
}
