package softstate_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

type cluster = softtest.Cluster

const mib, gib = softtest.MiB, softtest.GiB

// row is a test case: a cluster and the expected result of a query.
type row[T any] struct {
	name  string
	setup func(*cluster)
	want  T
}

func run[T any](t *testing.T, ask func(*softstate.View) T, rows []row[T]) {
	t.Helper()
	t.Parallel()
	for _, r := range rows {
		c := softtest.New()
		r.setup(c)
		if got := ask(c.View()); !reflect.DeepEqual(got, r.want) {
			t.Errorf("%s:\n got %+v\nwant %+v", r.name, got, r.want)
		}
	}
}

func healthy(*cluster) {}

// mute delivers one last beacon from each OSD, and then stops all beacons.
func mute(c *cluster) { c.Pass(0); clear(c.Beacons) }

func TestPGState(t *testing.T) {
	run(t, func(v *softstate.View) string { return v.PGState(osdmap.PGID{Pool: 1}) }, []row[string]{
		{"reported", healthy, "active+clean"},
		{"not reported", func(c *cluster) { delete(c.Beacons, 0) }, "unknown"},
		{"not reported, no OSD", func(c *cluster) { c.Down(0, 1, 2) }, "stale+unknown"},
		{"no OSD left", func(c *cluster) { mute(c); c.Down(0, 1, 2) }, "stale+active+clean"},
		{"new primary", func(c *cluster) { mute(c); c.Down(0) }, "peering"},
		{"new interval", func(c *cluster) { mute(c); c.Down(2) }, "peering"},
		{"new epoch, same interval", func(c *cluster) { mute(c); c.Down(3) }, "active+clean"},
	})
}

func TestOSDCounts(t *testing.T) {
	down := func(g status.Going) status.OSDCounts {
		return status.OSDCounts{Total: 4, Up: 3, In: 4, Down: []status.Going{g}}
	}
	run(t, (*softstate.View).OSDCounts, []row[status.OSDCounts]{
		{"healthy", healthy, status.OSDCounts{Total: 4, Up: 4, In: 4, Down: []status.Going{}}},
		{"down", func(c *cluster) { c.Down(3); c.Pass(1500 * time.Millisecond) }, down(status.Going{OSD: 3, Host: "h3", In: true, Seconds: 1, OutSeconds: 59})},
		{"the leader has paused", func(c *cluster) { c.Down(3); c.Pass(time.Minute); c.State.Resume(c.Now.Mono) },
			down(status.Going{OSD: 3, Host: "h3", In: true, Seconds: 60, OutSeconds: 10, Silent: true})},
		{"noout", func(c *cluster) { c.Down(3); c.SetFlags(osdmap.FlagNoOut) }, down(status.Going{OSD: 3, Host: "h3", In: true, OutSeconds: -1, Held: "the noout flag is set"})},
		{"whole bucket", func(c *cluster) { c.Down(3); c.Settings.SubtreeLimit = "host" },
			down(status.Going{OSD: 3, Host: "h3", In: true, OutSeconds: -1, Held: "all OSDs in host h3 are down (mon_osd_down_out_subtree_limit)"})},
		{"the earlier one uses up the limit", func(c *cluster) { c.Down(3); c.Pass(5 * time.Second); c.Down(0) }, status.OSDCounts{Total: 4, Up: 2, In: 4, NoPlace: true, Down: []status.Going{
			{OSD: 0, Host: "h0", In: true, OutSeconds: -1, Held: "mon_osd_max_auto_out_ratio allows 1 of 4 OSDs out"},
			{OSD: 3, Host: "h3", In: true, Seconds: 5, OutSeconds: 55},
		}}},
		{"no other OSD", func(c *cluster) { c.EditPool(func(p *osdmap.Pool) { p.Size = 4 }); c.Down(3); c.Out(3) },
			status.OSDCounts{Total: 4, Up: 3, In: 3, NoPlace: true, Down: []status.Going{{OSD: 3, Host: "h3", OutSeconds: -1}}}},
	})
}

func TestPGCounts(t *testing.T) {
	clean := []status.StateCount{{State: "active+clean", Count: 2}}
	run(t, (*softstate.View).PGCounts, []row[status.PGCounts]{
		{"healthy", healthy, status.PGCounts{Total: 2, States: clean, Copies: 60}},
		{"sums", func(c *cluster) {
			c.PGs[0].Degraded, c.PGs[1].Degraded, c.PGs[0].Misplaced, c.PGs[1].Unfound, c.PGs[1].Damaged = 1, 2, 4, 5, 6
		},
			status.PGCounts{Total: 2, States: clean, Copies: 60, Degraded: 3, Misplaced: 4, Unfound: 5, Damaged: 6}},
		{"a full primary and a full replica", func(c *cluster) {
			c.PGs[0].TooFull, c.PGs[1].TooFull = []osdmap.OSDID{0}, []osdmap.OSDID{2}
		}, status.PGCounts{Total: 2, States: clean, Copies: 60, PrimaryFull: 1}},
		{"last copy", func(c *cluster) { c.Down(0, 1) }, status.PGCounts{Total: 2, States: clean, Copies: 60, LastCopy: 1}},
		{"a PG that peers keeps its numbers", func(c *cluster) {
			c.PGs[0].Degraded = 3
			c.Pass(0)
			c.PGs[0] = wire.PGStat{PG: c.PGs[0].PG, State: "peering"}
		}, status.PGCounts{Total: 2, States: []status.StateCount{{State: "active+clean", Count: 1}, {State: "peering", Count: 1}}, Copies: 60, Degraded: 3}},
	})
}

func TestData(t *testing.T) {
	space := func(size, used uint64) status.Data {
		return status.Data{Pools: 1, Objects: 20, StoredBytes: 20 * mib, SizeBytes: size * gib, UsedBytes: used * gib, AvailBytes: (size - used) * gib}
	}
	run(t, (*softstate.View).Data, []row[status.Data]{
		{"healthy", healthy, space(400, 40)},
		{"an OSD that is down has no space", func(c *cluster) { c.Pass(0); c.Down(3) }, space(300, 30)},
		{"more used than there is", func(c *cluster) { c.Beacons[0].Used = 200 * gib }, space(400, 130)},
	})
}

func TestClientIO(t *testing.T) {
	work := func(c *cluster) {
		for range 8 {
			c.Pass(time.Second)
			p := &c.PGs[0]
			p.ReadOps, p.ReadBytes, p.WriteOps, p.WriteBytes = p.ReadOps+1, p.ReadBytes+20, p.WriteOps+3, p.WriteBytes+40
		}
	}
	run(t, (*softstate.View).ClientIO, []row[status.IO]{
		{"steady", work, status.IO{ReadOps: 1, ReadBytes: 20, WriteOps: 3, WriteBytes: 40}},
		{"over", func(c *cluster) { work(c); c.Pass(6 * time.Second) }, status.IO{}},
		{"a new primary has counters of its own", func(c *cluster) { c.Pass(time.Second); c.Down(0); c.PGs[0].ReadOps = 500; c.Pass(time.Second) }, status.IO{}},
	})
}

func TestMoving(t *testing.T) {
	moved := func(seconds int) func(*cluster) {
		return func(c *cluster) {
			c.Out(3)
			p := &c.PGs[1]
			p.Cause, p.ToRecover = "epoch 2: up [1 2 0]", 10*mib
			for range seconds {
				c.Pass(time.Second)
				p.ToRecover, p.Recovered = p.ToRecover-mib, p.Recovered+mib
			}
		}
	}
	const cause = "osd.3 out (epoch 2)"
	run(t, (*softstate.View).Moving, []row[[]status.Moving]{
		{"nothing", healthy, []status.Moving{}},
		{"too early for an estimate", moved(2), []status.Moving{{Cause: cause, PGs: 1, DoneBytes: 2 * mib, LeftBytes: 8 * mib, Rate: mib, ETASeconds: -1}}},
		{"estimate", moved(4), []status.Moving{{Cause: cause, PGs: 1, DoneBytes: 4 * mib, LeftBytes: 6 * mib, Rate: mib, ETASeconds: 6}}},
		{"one of two PGs is done", func(c *cluster) { c.PGs[0].Cause, c.PGs[0].ToRecover = "epoch 2", 1; moved(10)(c) },
			[]status.Moving{{Cause: cause, PGs: 1, DoneBytes: 10 * mib, LeftBytes: 1, Rate: mib, ETASeconds: 1}}},
		{"the rest cannot move", func(c *cluster) { moved(4)(c); c.PGs[1].State = "active+remapped" },
			[]status.Moving{{Cause: cause, PGs: 1, DoneBytes: 4 * mib, LeftBytes: 6 * mib, ETASeconds: -1}}},
		{"done", moved(10), []status.Moving{}},
		{"the largest first", func(c *cluster) { c.PGs[0].ToRecover, c.PGs[0].Cause, c.PGs[1].ToRecover = 1, "epoch 99", 2 },
			[]status.Moving{{Cause: "unknown", PGs: 1, LeftBytes: 2, ETASeconds: -1}, {Cause: "epoch 99", PGs: 1, LeftBytes: 1, ETASeconds: -1}}},
	})
}

// TestMovingStalls checks that a data movement has no ETA while any of its PGs is stuck.
func TestMovingStalls(t *testing.T) {
	type result struct {
		ETA     bool
		Stalled string
	}
	// beside returns a setup in which PG 1.0 is in the given state while PG 1.1 recovers steadily for four seconds.
	beside := func(state string, then func(*cluster)) func(*cluster) {
		return func(c *cluster) {
			c.PGs[0].State, c.PGs[0].ToRecover, c.PGs[1].State, c.PGs[1].ToRecover = state, mib, "active+recovering", 10*mib
			for range 4 {
				c.Pass(time.Second)
				c.PGs[1].Recovered += mib
			}
			then(c)
		}
	}
	flag := func(f osdmap.Flags) func(*cluster) { return func(c *cluster) { c.SetFlags(f) } }
	silence := func(c *cluster) { c.Pass(31 * time.Second) }
	run(t, func(v *softstate.View) result { m := v.Moving()[0]; return result{m.ETASeconds >= 0, m.Stalled} }, []row[result]{
		{"waits for its turn", beside("active+backfill_wait", healthy), result{ETA: true}},
		{"no space", beside("active+backfill_toofull", func(c *cluster) { c.PGs[0].TooFull = []osdmap.OSDID{2} }), result{Stalled: "osd.2 is too full"}},
		{"unfound", beside("active+recovering", func(c *cluster) { c.PGs[0].Unfound = 1 }), result{Stalled: "pg 1.0 has unfound objects"}},
		{"norecover", beside("active+recovery_wait", flag(osdmap.FlagNoRecover)), result{Stalled: "the flag norecover is set"}},
		{"nobackfill", beside("active+backfill_wait", flag(osdmap.FlagNoBackfill)), result{Stalled: "the flag nobackfill is set"}},
		{"nobackfill lets recovery run", beside("active+recovery_wait", flag(osdmap.FlagNoBackfill)), result{ETA: true}},
		{"norebalance", beside("active+backfill_wait", flag(osdmap.FlagNoRebalance)), result{Stalled: "the flag norebalance is set"}},
		{"nowhere to copy to", beside("active+undersized+degraded", healthy), result{}},
		{"nowhere to move to", beside("active+remapped", healthy), result{}},
		{"stuck peer", beside("active+backfilling", silence), result{Stalled: "nothing has been copied for 31 s"}},
		{"just resumed", beside("active+backfill_wait", func(c *cluster) { silence(c); c.SetFlags(osdmap.FlagNoOut) }), result{}},
	})
}

// An unsure primary backfills only after it has been compared with its former members, however long they stay down.
func TestBackfillThatAwaitsADownOSDIsStalled(t *testing.T) {
	awaiting := func(down ...osdmap.OSDID) func(*cluster) {
		return func(c *cluster) {
			c.Down(down...)
			c.PGs[0].State, c.PGs[0].Blocked = "active+undersized+degraded+backfill_wait", []osdmap.OSDID{2}
		}
	}
	run(t, func(v *softstate.View) softstate.Stall { return v.Stall(osdmap.PGID{Pool: 1}) }, []row[softstate.Stall]{
		{"the OSD is up", awaiting(), softstate.Stall{}},
		{"the OSD is down", awaiting(2), softstate.Stall{
			Why:     "pg 1.0 may have lost objects, and must first be compared with osd.2",
			Next:    "start osd.2; if the disk of osd.2 has failed, give up the writes that only it has: zeph osd lost 2 --yes",
			Command: "zeph osd lost 2 --yes",
		}},
	})
}

func TestMovingLimit(t *testing.T) {
	type result struct {
		Limit   string
		Waiting int
	}
	// moving returns a setup in which PG 1.0 recovers, and PG 1.1 has the given state and limit.
	moving := func(state, limit string) func(*cluster) {
		return func(c *cluster) {
			c.PGs[0].State, c.PGs[0].ToRecover = "active+recovering", mib
			c.PGs[1].State, c.PGs[1].ToRecover, c.PGs[1].Limit = state, mib, limit
		}
	}
	paused := func(c *cluster) { moving("active+recovery_wait", "")(c); c.SetFlags(osdmap.FlagNoRecover) }
	run(t, func(v *softstate.View) result { m := v.Moving()[0]; return result{m.Limit, m.Waiting} }, []row[result]{
		{"full speed", moving("active+backfill_wait", ""), result{"hardware", 1}},
		{"clients", moving("active+backfilling", "clients"), result{"clients", 0}},
		{"a setting", moving("active+recovering", "osd_recovery_max_ops"), result{"osd_recovery_max_ops", 0}},
		{"a flag", paused, result{}},
	})
}

func TestGrace(t *testing.T) {
	flaps := func(n int, ago time.Duration) func(*cluster) {
		return func(c *cluster) { c.State.OSD(0).Flaps = slices.Repeat([]time.Duration{c.Now.Mono - ago}, n) }
	}
	run(t, func(v *softstate.View) time.Duration { return v.Grace(v.OSD(0)) }, []row[time.Duration]{
		{"two flaps", flaps(2, 0), 2 * time.Second},
		{"three flaps", flaps(3, 0), 3 * time.Second},
		{"many flaps", flaps(50, 0), 10 * time.Second},
		{"old flaps", flaps(50, 10*time.Minute), 2 * time.Second},
		{"switched off", func(c *cluster) { flaps(50, 0)(c); c.Settings.AdjustGrace = false }, 2 * time.Second},
	})
}
