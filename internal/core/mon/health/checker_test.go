package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

type cluster = softtest.Cluster

func mayNameAll(string) bool { return true }

// brief formats a health check as one line: severity, code, count and summary.
func brief(c status.Check) string {
	return fmt.Sprintf("%s %s %d: %s", strings.TrimPrefix(c.Severity, "HEALTH_"), c.Code, c.Count, c.Summary)
}

func TestDownAdvice(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		reason wire.Reason
		waits  string
		want   string // a prefix
	}{
		{0, "", "start osd.3 again:"},
		{0, "for maps", "wait: osd.3 will rejoin automatically"},
		{wire.Silent, "", "if osd.3 is paused, resume it"},
		{wire.Silent, "for peers", "check the network between osd.3 and its peers: it will rejoin"},
		{wire.Blocked, "", "check the network between osd.3 and its peers: do full-size packets get through"},
		{wire.Refused, "", "if its process is running, find out what is refusing"},
		{wire.NoProgress, "for peers", "check the log and disk of osd.3"},
	} {
		v := &softstate.View{Facts: softstate.Facts{OSDs: map[osdmap.OSDID]*softstate.OSD{3: {Reason: tc.reason}}}}
		if got := downAdvice(v, &status.Going{OSD: 3, Waits: tc.waits, Silent: tc.reason == wire.Silent}).text; !strings.HasPrefix(got, tc.want) {
			t.Errorf("%v, waits %q: got %q, want %q", tc.reason, tc.waits, got, tc.want)
		}
	}
}

// TestMutedLast checks that a muted error is listed after a warning.
func TestMutedLast(t *testing.T) {
	t.Parallel()
	c := softtest.New()
	used(95)(c)
	c.SetFlags(osdmap.FlagNoOut)
	h := new(Checker).Health(c.View(), []Mute{{Code: "OSD_FULL", Sticky: true}}, mayNameAll)
	if len(h.Checks) != 2 || h.Checks[0].Muted || !h.Checks[1].Muted || h.Checks[1].Code != "OSD_FULL" || len(h.Mutes) != 1 {
		t.Errorf("got %+v", h)
	}
}

func TestStatus(t *testing.T) {
	t.Parallel()
	unreported := func(c *cluster) { delete(c.Beacons, 0) }
	twoNear := func(c *cluster) { used(85)(c); c.Beacons[2].Used = c.Beacons[1].Used }
	muted := Mute{Code: "OSD_NEARFULL", Count: 1, Severity: status.Warn}
	for _, tc := range []struct {
		name  string
		setup func(*cluster)
		mute  Mute
		want  string
	}{
		{"healthy", func(*cluster) {}, Mute{}, status.OK},
		{"warning", used(85), Mute{}, status.Warn},
		{"error", used(95), Mute{}, status.Err},
		{"unreported", unreported, Mute{}, status.Unknown},
		{"warning and unreported", func(c *cluster) { used(85)(c); unreported(c) }, Mute{}, status.Unknown},
		{"error and unreported", func(c *cluster) { used(95)(c); unreported(c) }, Mute{}, status.Err},
		{"muted", used(85), muted, status.OK},
		{"another check muted", used(90), muted, status.Warn},
		{"muted, but more", twoNear, muted, status.Warn},
		{"muted, but more severe", used(95), Mute{Code: "OSD_FULL", Count: 1, Severity: status.Warn}, status.Err},
		{"sticky", twoNear, Mute{Code: "OSD_NEARFULL", Sticky: true}, status.OK},
		{"muted error", used(95), Mute{Code: "OSD_FULL", Sticky: true}, status.OK},
		{"expired", used(85), Mute{Code: "OSD_NEARFULL", Sticky: true, Until: softtest.New().Now.Wall}, status.Warn},
	} {
		c := softtest.New()
		tc.setup(c)
		if got := new(Checker).Health(c.View(), []Mute{tc.mute}, mayNameAll).Status; got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

// TestSince checks that a health check keeps the time at which it was first raised, and gets a new timestamp if it
// clears and is raised again. Running a clone of the checker does not affect the original's timestamps.
func TestSince(t *testing.T) {
	t.Parallel()
	c := softtest.New()
	var checker Checker
	for i, step := range []struct {
		percent uint64
		clone   bool
		want    int64 // expected timestamp in seconds; -1 if not raised
	}{{85, true, 0}, {85, false, 0}, {85, true, 1}, {10, true, -1}, {85, false, 3}, {10, false, -1}, {85, false, 0}} {
		used(step.percent)(c)
		with, got := &checker, int64(-1)
		if step.clone {
			with = checker.Clone()
		}
		for _, f := range with.Health(c.View(), nil, mayNameAll).Checks {
			got = f.Seconds
		}
		if got != step.want {
			t.Errorf("second %d: got %d, want %d", i, got, step.want)
		}
		c.Pass(time.Second)
	}
}

// TestSecretNames checks that health checks do not name objects in a pool that the reader may not list.
func TestSecretNames(t *testing.T) {
	t.Parallel()
	c := softtest.New()
	c.Beacons[0].SlowOps, c.Beacons[0].Slowest = 1, []wire.SlowOp{{PG: wire.PG{Pool: 1}, Type: wire.TypeRead, Object: "salaries"}}
	for allowed, want := range map[string]bool{"data": true, "other": false} {
		h := new(Checker).Health(c.View(), nil, func(pool string) bool { return pool == allowed })
		if got := strings.Contains(fmt.Sprint(h), "salaries"); got != want || len(h.Checks) != 1 {
			t.Errorf("the reader may list %s: %v", allowed, h)
		}
	}
}
