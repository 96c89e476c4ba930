package view

import (
	"slices"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// cluster returns the status of a healthy cluster with the given changes applied.
func cluster(changes ...func(*status.Status)) *status.Status {
	s := &status.Status{
		Known: true, Mons: status.Mons{Total: 3, Quorum: []string{"a", "b", "c"}, Leader: "a"},
		OSDs: status.OSDCounts{Total: 6, Up: 6, In: 6},
		PGs:  status.PGCounts{Total: 32, Copies: 96, States: []status.StateCount{{State: "active+clean", Count: 32}}},
	}
	for _, change := range changes {
		change(s)
	}
	return s
}

func down(ids ...osdmap.OSDID) func(*status.Status) {
	return func(s *status.Status) {
		for _, id := range ids {
			s.OSDs.Down = append(s.OSDs.Down, status.Going{OSD: id, In: true, Seconds: 7, OutSeconds: 23, Why: "it does not answer"})
		}
	}
}

// hostDown makes some OSDs that are down the only ones of a host.
func hostDown(host string, ids ...osdmap.OSDID) func(*status.Status) {
	return func(s *status.Status) {
		s.OSDs.HostsDown = append(s.OSDs.HostsDown, host)
		for i := range s.OSDs.Down {
			if g := &s.OSDs.Down[i]; slices.Contains(ids, g.OSD) {
				g.Host = host
			}
		}
	}
}

func firstIsOut(s *status.Status) { s.OSDs.Down[0].In = false }

func states(counts ...status.StateCount) func(*status.Status) {
	return func(s *status.Status) { s.PGs.States = counts }
}

func checks(list ...status.Check) func(*status.Status) {
	return func(s *status.Status) { s.Health.Checks = append(s.Health.Checks, list...) }
}

// resizing adds the pool app, which is growing to 128 PGs.
func resizing(r status.Resize) func(*status.Status) {
	r.Pool, r.PGNumTarget, r.PGPNumTarget = "app", 128, 128
	return func(s *status.Status) { s.Resizing = append(s.Resizing, r) }
}

func TestJudge(t *testing.T) {
	t.Parallel()
	degraded := func(s *status.Status) { s.PGs.Degraded = 2 }
	moving := func(s *status.Status) {
		s.Moving = []status.Moving{{Cause: "osd.3 out", LeftBytes: 3 << 30, Rate: 100 << 20, ETASeconds: 25}}
	}
	recently := func(s *status.Status) { s.TimeMS, s.Changed = 100_000, 98_000 }
	peering := states(status.StateCount{State: "peering", Count: 17}, status.StateCount{State: "active+clean", Count: 15})
	notServing := checks(status.Check{Code: "PG_AVAILABILITY", Severity: status.Warn, Summary: "17 PGs not serving", Next: []string{"start the OSDs that they wait for"}})
	for _, c := range []struct {
		name   string
		status *status.Status
		want   [4]string // headline, data, clients, next
	}{
		{"healthy", cluster(), [4]string{"All is well", "Safe", "Served", "Nothing to do"}},
		{
			"a pool grows", cluster(moving, resizing(status.Resize{PGNum: 128, PGPNum: 71})),
			[4]string{"Pool app is being resized", "Safe", "Served", "More PGs move to their own OSDs"},
		},
		{
			"a pool is kept from growing", cluster(resizing(status.Resize{PGNum: 64, PGPNum: 32, Next: "zeph pool set POOL nopgchange false"})),
			[4]string{"Pool app is being resized", "Safe", "Served", "Needs your action"},
		},
		{
			"one OSD is down", cluster(down(3), degraded, states(status.StateCount{State: "active+undersized+degraded", Count: 10}, status.StateCount{State: "active+clean", Count: 22})),
			[4]string{"osd.3 is down", "Safe, with fewer copies", "Served", "Recovery starts in 23 s"},
		},
		{
			"clients wait", cluster(down(3, 4), states(status.StateCount{State: "peering", Count: 8}, status.StateCount{State: "active+clean", Count: 24})),
			[4]string{"osd.3 and osd.4 are down", "Safe, with fewer copies", "Blocked in 8 of 32 PGs", "Recovery starts in 23 s"},
		},
		{
			"an OSD has just started", cluster(recently, peering, notServing), [4]string{"PGs are peering", "Safe", "Blocked in 17 of 32 PGs", "Nothing to do"},
		},
		{
			"PGs agree for too long", cluster(peering, notServing, func(s *status.Status) { s.TimeMS, s.Changed = 100_000, 80_000 }),
			[4]string{"17 PGs not serving", "Safe", "Blocked in 17 of 32 PGs", "Needs your action"},
		},
		{
			"one PG has too few copies", cluster(recently, notServing, states(status.StateCount{State: "peering", Count: 16}, status.StateCount{State: "peered", Count: 1}, status.StateCount{State: "active+clean", Count: 15})),
			[4]string{"17 PGs not serving", "Too few copies in 1 of 32 PGs", "Blocked in 17 of 32 PGs", "Needs your action"},
		},
		{"the check is older than the states", cluster(notServing), [4]string{"All is well", "Safe", "Served", "Nothing to do"}},
		{
			"a lease has ended", cluster(states(status.StateCount{State: "active+laggy", Count: 2}, status.StateCount{State: "active+clean", Count: 30})),
			[4]string{"Clients blocked in 2 of 32 PGs", "Safe", "Blocked in 2 of 32 PGs", "Not known yet"},
		},
		{
			"a host is down", cluster(down(2, 3), hostDown("h2", 2, 3)),
			[4]string{"Host h2 is down", "Safe", "Served", "Recovery starts in 23 s"},
		},
		{
			"nothing is copied before the OSD is out", cluster(down(3), degraded, func(s *status.Status) { s.Moving = []status.Moving{{LeftBytes: 3 << 30, ETASeconds: -1}} }),
			[4]string{"osd.3 is down", "Safe, with fewer copies", "Served", "Recovery starts in 23 s"},
		},
		{"many are down", cluster(down(1, 2, 3, 4, 5)), [4]string{"5 OSDs are down", "Safe", "Served", "Recovery starts in 23 s"}},
		{
			"maintenance", cluster(down(3), func(s *status.Status) { s.OSDs.Down[0].OutSeconds, s.OSDs.Down[0].Held = -1, "noout is set" }),
			[4]string{"osd.3 is down", "Safe", "Served", "Needs your action"},
		},
		{
			"too few hosts are left for new copies", cluster(down(2), degraded, func(s *status.Status) { s.OSDs.NoPlace = true }),
			[4]string{"osd.2 is down", "Safe, with fewer copies", "Served", "Needs your action"},
		},
		{"recovery", cluster(moving, degraded), [4]string{"Data is being recovered", "Safe, with fewer copies", "Served", "Whole again in 25 s"}},
		{
			"recovery is held back", cluster(moving, degraded, func(s *status.Status) {
				s.Moving[0].ETASeconds, s.Moving[0].Stalled, s.Moving[0].Next = -1, "the flag norecover is set", "unset it"
			}),
			[4]string{"Data movement is blocked", "Safe, with fewer copies", "Served", "Needs your action"},
		},
		{
			"backfill has no space", cluster(moving, checks(status.Check{
				Code: "PG_BACKFILL_FULL", Severity: status.Warn, Summary: "backfill has stopped", Next: []string{"zeph osd df", "make space"},
			})),
			[4]string{"Backfill has stopped", "Safe", "Served", "Needs your action"},
		},
		{
			"an OSD rejects writes", cluster(moving, checks(status.Check{
				Code: "OSD_WRITEFULL", Severity: status.Err, Summary: "osd.1 is too full", Next: []string{"zeph osd df", "make space"},
			})),
			[4]string{"osd.1 is too full", "Safe", "Some writes are rejected", "Needs your action"},
		},
		{
			"planned movement", cluster(moving, func(s *status.Status) { s.PGs.Misplaced = 20 }),
			[4]string{"Data is being moved", "Safe", "Served", "Movement ends in 25 s"},
		},
		{
			"nowhere to copy to", cluster(down(3), degraded, func(s *status.Status) {
				s.Moving = []status.Moving{{Cause: "osd.3 down", LeftBytes: 17 << 20, ETASeconds: -1}}
			}),
			[4]string{"osd.3 is down", "Safe, with fewer copies", "Served", "Recovery starts in 23 s"},
		},
		{
			"an OSD is down and out", cluster(down(3), firstIsOut),
			[4]string{"osd.3 is still down, but the data is safe", "Safe", "Served", "Needs your action"},
		},
		{
			"an OSD is joining", cluster(func(s *status.Status) { s.OSDs.Joining = append(s.OSDs.Joining, 6) }),
			[4]string{"osd.6 is joining", "Safe", "Served", "Nothing to do"},
		},
		{
			"a new OSD does not arrive", cluster(down(3), firstIsOut, func(s *status.Status) { s.OSDs.Down[0].NeverUp = true }),
			[4]string{"osd.3 is not joining as expected", "Safe", "Served", "Needs your action"},
		},
		{
			"a second OSD is down", cluster(down(3, 4), firstIsOut, degraded),
			[4]string{"osd.4 is down and osd.3 is still down, but the data is safe", "Safe, with fewer copies", "Served", "Recovery starts in 23 s"},
		},
		{
			"a second OSD is down, and data is at risk", cluster(down(3, 4), firstIsOut, func(s *status.Status) { s.PGs.LastCopy = 8 }),
			[4]string{"osd.4 is down and osd.3 is still down", "Only one copy left in 8 of 32 PGs", "Served", "Recovery starts in 23 s"},
		},
		{
			"the data of an out OSD is being recovered", cluster(down(3), firstIsOut, moving, degraded),
			[4]string{"Data is being recovered", "Safe, with fewer copies", "Served", "Whole again in 25 s"},
		},
		{
			"one copy is left", cluster(down(3, 4), degraded, states(status.StateCount{State: "peered+undersized+degraded", Count: 32}), func(s *status.Status) { s.PGs.LastCopy = 8 }),
			[4]string{"osd.3 and osd.4 are down", "Only one copy left in 8 of 32 PGs", "Blocked in 32 of 32 PGs", "Recovery starts in 23 s"},
		},
		{
			"fewer than min_size copies", cluster(down(3, 4), degraded, states(status.StateCount{State: "peered+undersized+degraded", Count: 32})),
			[4]string{"osd.3 and osd.4 are down", "Too few copies in 32 of 32 PGs", "Blocked in 32 of 32 PGs", "Recovery starts in 23 s"},
		},
		{
			"no copy is left", cluster(down(3, 4), states(status.StateCount{State: "stale+peered", Count: 32})),
			[4]string{"osd.3 and osd.4 are down", "Unavailable in 32 of 32 PGs", "Blocked in 32 of 32 PGs", "Recovery starts in 23 s"},
		},
		{
			"data is out of reach", cluster(down(3, 4), states(status.StateCount{State: "down", Count: 1}, status.StateCount{State: "active+clean", Count: 31})),
			[4]string{"osd.3 and osd.4 are down", "Unavailable in 1 of 32 PGs", "Blocked in 1 of 32 PGs", "Recovery starts in 23 s"},
		},
		{"unfound", cluster(func(s *status.Status) { s.PGs.Unfound = 2 }), [4]string{"2 objects cannot be found", "2 objects cannot be found", "Some operations are blocked", "Needs your action"}},
		{
			"a full primary is missing objects", cluster(degraded, func(s *status.Status) { s.PGs.PrimaryFull = 2 }, checks(status.Check{
				Code: "PG_RECOVERY_FULL", Severity: status.Err, Summary: "recovery has stopped", Next: []string{"zeph osd df", "make space"},
			})),
			[4]string{"Recovery has stopped", "Safe, with fewer copies", "Listings are blocked in 2 of 32 PGs", "Needs your action"},
		},
		{
			"full", cluster(checks(status.Check{Code: "OSD_FULL", Severity: status.Err, Summary: "1 osd full: osd.1", Next: []string{"add OSDs"}}),
				func(s *status.Status) { s.Flags = []string{"full"} }),
			[4]string{"1 osd full: osd.1", "Safe", "Can read but not write", "Needs your action"},
		},
		{
			"a few operations wait", cluster(checks(status.Check{Code: "SLOW_OPS", Severity: status.Warn, Summary: "2 slow operations on osd.1", Next: []string{"zeph pg ls"}})),
			[4]string{"2 slow operations on osd.1", "Safe", "Some operations are slow", "Needs your action"},
		},
		{
			"paused", cluster(func(s *status.Status) { s.Flags = []string{"pauserd", "pausewr"} }, checks(status.Check{Summary: "flags are set", Next: []string{"zeph flag unset pause"}})),
			[4]string{"Flags are set", "Safe", "Blocked: the cluster is paused", "Needs your action"},
		},
		{
			"a new leader", cluster(func(s *status.Status) { s.Known = false }, states(status.StateCount{State: "unknown", Count: 32})),
			[4]string{"The monitors are collecting reports", "Not known yet", "Not known yet", "Not known yet"},
		},
		{
			"a muted problem", cluster(down(3), degraded, checks(status.Check{Code: "OSD_DOWN", Summary: "1 osd down", Next: []string{"start it"}, Muted: true})),
			[4]string{"Nothing else is wrong", "Safe, with fewer copies", "Served", "Recovery starts in 23 s"},
		},
		{
			"a muted danger to data", cluster(down(3), func(s *status.Status) { s.PGs.LastCopy, s.OSDs.Down[0].OutSeconds = 4, -1 }, checks(status.Check{Code: "OSD_DOWN", Muted: true})),
			[4]string{"Only one copy left in 4 of 32 PGs", "Only one copy left in 4 of 32 PGs", "Served", "Nothing to do"},
		},
	} {
		v := Judge(c.status)
		if got := [4]string{v.Headline, v.Data.Text, v.Clients.Text, v.Next.Text}; got != c.want {
			t.Errorf("%s:\ngot  %q\nwant %q", c.name, got, c.want)
		}
	}
	if v := NoLeader("timed out"); v.Level != Bad || v.Headline != "No monitor quorum" || v.Detail != "timed out" {
		t.Errorf("without a leader: %+v", v)
	}
}

func TestEachDownOSDIsNamedOnce(t *testing.T) {
	t.Parallel()
	h1 := hostDown("h1", 0, 1)
	secondIsOut := func(s *status.Status) { s.OSDs.Down[1].In = false }
	for want, s := range map[string]*status.Status{
		"Host h1 is down":                                               cluster(down(0, 1), h1, firstIsOut),
		"Host h1 and osd.4 are down":                                    cluster(down(0, 1, 4), h1),
		"Host h1 is still down, but the data is safe":                   cluster(down(0, 1), h1, firstIsOut, secondIsOut),
		"osd.4 is down and host h1 is still down, but the data is safe": cluster(down(0, 1, 4), h1, firstIsOut, secondIsOut),
	} {
		if got := Judge(s).Headline; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDetailNamesHostAndReporters(t *testing.T) {
	s := cluster()
	s.OSDs.Down = []status.Going{{OSD: 3, Host: "h2", In: true, Seconds: 7, Why: "reported by osd.0 (host h1, connection refused), osd.5 (host h3, connection refused)"}}
	if got, want := Judge(s).Detail, "on host h2, for 7 s: reported by osd.0, osd.5"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s.OSDs.HostsDown = []string{"h2"}
	if got, want := Judge(s).Detail, "for 7 s: reported by osd.0, osd.5"; got != want {
		t.Errorf("the headline names the host: got %q, want %q", got, want)
	}
	s.OSDs.Down = append(s.OSDs.Down, status.Going{OSD: 1, Host: "h1", In: true, Seconds: 1, Why: "it shut down"})
	if got, want := Judge(s).Detail, "osd.3 for 7 s: reported by osd.0, osd.5"; got != want {
		t.Errorf("another OSD failed later: got %q, want %q", got, want)
	}
}

func TestSlowOperationIsNamedOnce(t *testing.T) {
	t.Parallel()
	slow := checks(status.Check{Code: "SLOW_OPS", Severity: status.Warn, Summary: "osd.1: write demo/a waits 2 s for its own disk"})
	if v := Judge(cluster(slow)); v.Headline != "osd.1: write demo/a waits 2 s for its own disk" || v.Clients.Detail != "" {
		t.Errorf("headline %q, clients %q", v.Headline, v.Clients.Detail)
	}
	if v := Judge(cluster(down(3), slow)); v.Clients.Detail != "osd.1: write demo/a waits 2 s for its own disk" {
		t.Errorf("headline %q, clients %q", v.Headline, v.Clients.Detail)
	}
}

func TestNextTellsWhatHelps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		change func(*status.Status)
		want   string
	}{
		{"it is marked out soon", func(*status.Status) {}, "osd.2 will then be marked out"},
		{"there is no place", func(s *status.Status) { s.OSDs.NoPlace = true }, "start osd.2 (if running, check the network): CRUSH finds no other OSDs for their copies"},
		{
			"it stays in", func(s *status.Status) { s.OSDs.Down[0].OutSeconds, s.OSDs.Down[0].Held = -1, "the noout flag is set" },
			"start osd.2 (if running, check the network): recovery waits because the noout flag is set (override: zeph osd out 2)",
		},
		{"it is out", firstIsOut, "start osd.2 (if running, check the network); if permanently lost: zeph osd purge 2"},
		{
			"it may be paused", func(s *status.Status) { firstIsOut(s); s.OSDs.Down[0].Silent = true },
			"resume osd.2 if paused, otherwise check the network or restart; if permanently lost: zeph osd purge 2",
		},
		{
			"it runs already", func(s *status.Status) { s.OSDs.NoPlace, s.OSDs.Down[0].Waits = true, "its clock is wrong" },
			"it is running but waiting: its clock is wrong",
		},
	} {
		if got := Judge(cluster(down(2), c.change)).Next.Detail; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestServedOnlyIfClientsAreServed(t *testing.T) {
	t.Parallel()
	some := func(state string) func(*status.Status) {
		return states(status.StateCount{State: "active+clean", Count: 30}, status.StateCount{State: state, Count: 2})
	}
	for _, c := range []struct {
		change func(*status.Status)
		want   string
	}{
		{some("stale+active+clean"), "Blocked in 2 of 32 PGs"},
		{some("active+laggy+wait"), "Blocked in 2 of 32 PGs"},
		{func(s *status.Status) { s.PGs.Unjoined = 1 }, "Blocked in 1 of 32 PGs"},
		{some("active+recovery_toofull+degraded"), "Some writes are blocked in 2 of 32 PGs"},
		{checks(status.Check{Code: "OSD_UNREACHABLE"}), "Some operations are blocked"},
		{checks(status.Check{Code: "OSD_SILENT"}), "Some operations may be blocked"},
		{checks(status.Check{Code: "OSD_HEARTBEAT", Muted: true}), "Some operations may be blocked"},
		{some("active+backfill_toofull+remapped"), "Served"},
	} {
		if s := cluster(c.change); Judge(s).Clients.Text != c.want {
			t.Errorf("%v, %v: %q, want %q", s.PGs.States, s.Health.Checks, Judge(s).Clients.Text, c.want)
		}
	}
}

// Waiting for the OSD to be marked out would not help, so the verdict gives the advice that health gives.
func TestNextForAnOSDThatPGsNeed(t *testing.T) {
	t.Parallel()
	s := cluster(down(3), states(status.StateCount{State: "down", Count: 32}))
	s.OSDs.Down[0].IfFailed = "if its disk has failed: zeph osd lost 3 --yes"
	if got, want := Judge(s).Next.Detail, "start osd.3 (if running, check the network); if its disk has failed: zeph osd lost 3 --yes"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// When all OSDs die, the last ones to do so stay marked up, because none is left to report them.
func TestHeadlineIncludesSilentOSDs(t *testing.T) {
	t.Parallel()
	const silent = "5 OSDs are sending no beacons but are still marked up"
	v := Judge(cluster(down(3), checks(status.Check{Code: "OSD_SILENT", Severity: status.Warn, Summary: silent})))
	if v.Headline != "osd.3 is down, and others may be too" || v.Detail != silent {
		t.Errorf("%s: %s", v.Headline, v.Detail)
	}
}
