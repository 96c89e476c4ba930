package query

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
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
	for _, r := range rows {
		c := softtest.New()
		r.setup(c)
		if got := ask(c.View()); !reflect.DeepEqual(got, r.want) {
			t.Errorf("%s:\n got %+v\nwant %+v", r.name, got, r.want)
		}
	}
}

func healthy(*cluster) {}

// unreported stops the beacons of osd.0, the primary of PG 1.0.
func unreported(c *cluster) { delete(c.Beacons, 0) }

const whyUnknown = "mon.a became the leader 0.0 s ago and is still waiting for a full report from osd.0"

// lines formats each element of list as one line.
func lines[T any](list []T, line func(T) string) (all []string) {
	for _, one := range list {
		all = append(all, line(one))
	}
	return all
}

func TestStatus(t *testing.T) {
	t.Parallel()
	run(t, func(v *softstate.View) string {
		s := Status(v, status.Health{Status: status.Warn}, "all")
		return fmt.Sprintf("e%d %s %s flags %v mons %v up %d objects %d known %v %v", s.Epoch, s.Health.Status, s.Auth, s.Flags, s.Mons, s.OSDs.Up, s.Data.Objects, s.Known, s.Waiting)
	}, []row[string]{
		{"healthy", healthy, "e1 HEALTH_WARN all flags [] mons {3 [a b c] [] a 7} up 4 objects 20 known true []"},
		{"unreported", unreported, "e1 HEALTH_WARN all flags [] mons {3 [a b c] [] a 7} up 4 objects 10 known false [osd.0]"},
		{"faults", func(c *cluster) {
			delete(c.Follows, "b")
			c.Down(3)
			c.SetFlags(osdmap.FlagNoOut)
			c.Pass(3 * time.Second)
		},
			"e3 HEALTH_WARN all flags [noout] mons {3 [a c] [b] a 7} up 3 objects 20 known true []"},
	})
}

// TestDF checks a pool's available space. OSDs are full at 95 GiB. osd.1 and osd.2 each store a replica of all the
// pool's data, and the other OSDs each store half of it.
func TestDF(t *testing.T) {
	t.Parallel()
	type use struct {
		stored, used, avail uint64
		known               bool
	}
	run(t, func(v *softstate.View) use {
		df := DF(v)
		p := df.Pools[0]
		return use{p.StoredBytes / mib, p.UsedBytes / mib, (p.MaxAvail + mib) / gib, df.Known}
	}, []row[use]{
		{"healthy", healthy, use{20, 60, 85, true}},
		{"a fuller OSD with all PGs", func(c *cluster) { c.Beacons[1].Used = 75 * gib }, use{20, 60, 20, true}},
		{"a fuller OSD with half of them", func(c *cluster) { c.Beacons[0].Used = 75 * gib }, use{20, 60, 40, true}},
		{"beyond full", func(c *cluster) { c.Beacons[0].Used = 99 * gib }, use{20, 60, 0, true}},
		{"unreported", unreported, use{10, 30, 85, false}},
		{"no beacon at all", func(c *cluster) { clear(c.Beacons) }, use{}},
	})
}

func TestOSDs(t *testing.T) {
	t.Parallel()
	run(t, func(v *softstate.View) string {
		o := OSDList(v).OSDs[3]
		return fmt.Sprintf("%v %s %v commit %d %q", o.ID, o.State, o.Location, o.CommitUS, o.Software)
	}, []row[string]{
		{"up", func(c *cluster) { c.Beacons[3].Commit, c.Beacons[3].Software = 250, "v2" }, `osd.3 up+in [host=h3 root=default] commit 250 "v2"`},
		{"down", func(c *cluster) { c.Beacons[3].Commit, c.Beacons[3].Software = 250, "v2"; c.Pass(0); c.Down(3) }, `osd.3 down+in [host=h3 root=default] commit 0 ""`},
		{"out", func(c *cluster) { c.Out(3) }, `osd.3 up+out [host=h3 root=default] commit 0 ""`},
		{"down and out", func(c *cluster) { c.Down(3); c.Out(3) }, `osd.3 down+out [host=h3 root=default] commit 0 ""`},
	})
	run(t, func(v *softstate.View) []string {
		df := OSDDF(v)
		return lines(append(df.OSDs, df.All), func(u status.OSDUse) string {
			return fmt.Sprintf("%s %d of %d free, %d PGs, %d primary, %v", u.Host, u.AvailBytes/gib, u.SizeBytes/gib, u.PGs, u.Primary, u.Known)
		})
	}, []row[[]string]{{"osd df", unreported, []string{
		"h0 0 of 0 free, 1 PGs, 1 primary, false", "h1 90 of 100 free, 2 PGs, 1 primary, true", "h2 90 of 100 free, 2 PGs, 0 primary, true",
		"h3 90 of 100 free, 1 PGs, 0 primary, true", " 270 of 300 free, 6 PGs, 2 primary, false",
	}}})
	run(t, func(v *softstate.View) string {
		tree := OSDTree(v)
		node := func(n status.TreeNode) string { return fmt.Sprintf("%d:%s:%s", n.Depth, n.Name, n.Status) }
		return fmt.Sprint(lines(tree.Nodes, node), lines(tree.Stray, node))
	}, []row[string]{{"osd tree", func(c *cluster) {
		c.Down(1)
		c.Edit(func(ch *osdmap.Change) { n := int32(5); ch.MaxOSD, ch.OSDs[4] = &n, osdmap.OSDChange{Create: true} })
	}, "[0:default: 1:h0: 2:osd.0:up 1:h1: 2:osd.1:down 1:h2: 2:osd.2:up 1:h3: 2:osd.3:up] [0:osd.4:down]"}})
}

func TestPGList(t *testing.T) {
	t.Parallel()
	c := softtest.New()
	c.Pass(5 * time.Second)
	c.PGs[1].State = "active+recovering"
	c.Pass(2 * time.Second)
	const first, second = "1.0 active+clean for 7 s on [osd.0 osd.1 osd.2]", "1.1 active+recovering for 2 s on [osd.1 osd.2 osd.3]"
	for _, tc := range []struct {
		filter PGFilter
		want   []string
	}{
		{PGFilter{}, []string{first, second}},
		{PGFilter{Pool: "data"}, []string{first, second}},
		{PGFilter{Pool: "other"}, nil},
		{PGFilter{OSDs: []osdmap.OSDID{3}}, []string{second}},
		{PGFilter{OSDs: []osdmap.OSDID{0, 3}}, []string{first, second}},
		{PGFilter{States: "down, recover"}, []string{second}},
		{PGFilter{OSDs: []osdmap.OSDID{3}, States: "clean"}, nil},
	} {
		got := lines(PGList(c.View(), tc.filter).PGs, func(p status.PG) string {
			return fmt.Sprintf("%s %s for %d s on %v", p.PG, p.State, p.Seconds, p.Acting)
		})
		if !slices.Equal(got, tc.want) {
			t.Errorf("%+v:\n got %q\nwant %q", tc.filter, got, tc.want)
		}
	}
}

func TestPGMap(t *testing.T) {
	t.Parallel()
	run(t, func(v *softstate.View) string {
		pool, _ := v.Map.Pool(1)
		r, err := PGMap(v, &pool, placement.Object{Name: "foo"}) // its hash is 7fc1f406, as in Ceph
		if err != nil {
			return err.Error()
		}
		return fmt.Sprint(r.PG, " ", r.Acting, " ", int32(r.Primary), " ", r.PrimaryAddr)
	}, []row[string]{
		{"healthy", healthy, "1.0 [osd.0 osd.1 osd.2] 0 map[public.data:tcp://h0:6800]"},
		{"primary down", func(c *cluster) { c.Down(0) }, "1.0 [osd.1 osd.2] 1 map[public.data:tcp://h1:6800]"},
		{"all down", func(c *cluster) { c.Down(0, 1, 2) }, "1.0 [] -1 map[]"},
	})
}

func TestMap(t *testing.T) {
	t.Parallel()
	c := softtest.New()
	c.Edit(func(ch *osdmap.Change) { ch.PGTemp[osdmap.PGID{Pool: 1, Seed: 1}] = []osdmap.OSDID{2, 3} })
	m, pool := Map(c.Map, 1), Pools(c.Map, "data").Pools[0]
	for _, tc := range [][2]string{
		{fmt.Sprint(m.Epoch, m.OldestEpoch, m.MaxOSD, len(m.OSDs), len(m.Pools)), "2 1 4 4 1"},
		{fmt.Sprint(m.NearFull, m.BackfillFull, m.Full), "0.85 0.9 0.95"},
		{fmt.Sprint(m.PGTemp, m.Upmap), "[{1.1 [osd.2 osd.3]}] [{1.0 [osd.0 osd.1 osd.2]} {1.1 [osd.1 osd.2 osd.3]}]"},
		{fmt.Sprintln(pool.Name, pool.Size, pool.MinSize, pool.PGNum, pool.Rule), "data 3 2 2 by_host\n"},
		{fmt.Sprint(Pools(c.Map, "other").Pools), "[]"},
		{fmt.Sprint(Rules(c.Map).Rules), "[{0 by_host replicated [take default chooseleaf firstn 0 type host emit] [data]}]"},
	} {
		if tc[0] != tc[1] {
			t.Errorf("got %q, want %q", tc[0], tc[1])
		}
	}
}

func TestHeartbeats(t *testing.T) {
	t.Parallel()
	hears := func(c *cluster) { c.Beacons[1].Hears = []wire.Heard{{OSD: 2, RTT: 300, Last: 400, Age: 100}} }
	run(t, func(v *softstate.View) []status.Heartbeat { return Heartbeats(v).OSDs }, []row[[]status.Heartbeat]{
		{"heard", hears, []status.Heartbeat{{OSD: 1, Peer: 2, Heard: true, RoundTripUS: 300, LastUS: 400, AgeMS: 100}}},
		{"lost since", func(c *cluster) {
			hears(c)
			c.Beacons[1].Unheard = []wire.Unheard{{OSD: 2, Reason: wire.Silent, For: 2000}}
		},
			[]status.Heartbeat{{OSD: 1, Peer: 2, AgeMS: 2000, Reason: "silent"}}},
		{"peer down since", func(c *cluster) { hears(c); c.Pass(0); c.Down(2) }, []status.Heartbeat{}},
	})
}

func TestMonList(t *testing.T) {
	t.Parallel()
	run(t, func(v *softstate.View) []string {
		return lines(MonList(v).Mons, func(m status.Mon) string {
			return fmt.Sprintf("%v leads %v, heard %v %d s ago, skew %d", m.Addrs, m.Leader, m.Heard, m.Seconds, m.SkewMS)
		})
	}, []row[[]string]{{"one is silent", func(c *cluster) { delete(c.Follows, "c"); c.Follows["b"].Clock = -20; c.Pass(3 * time.Second) }, []string{
		"map[control:tcp://a:7401] leads true, heard true 0 s ago, skew 0",
		"map[control:tcp://b:7401] leads false, heard true 0 s ago, skew -20",
		"map[control:tcp://c:7401] leads false, heard false -1 s ago, skew 0",
	}}})
}

func lacking(c *cluster, id osdmap.OSDID) {
	c.PGs[1].State, c.PGs[1].Lacking = "active+recovery_toofull", []osdmap.OSDID{id}
}

func TestOkToStop(t *testing.T) {
	t.Parallel()
	run(t, func(v *softstate.View) string {
		r := OkToStop(v, []osdmap.OSDID{3})
		return fmt.Sprintf("%v, %d of %d go on %v%s", r.OK, r.Degraded, r.PGs, r.Bad, r.Unknown)
	}, []row[string]{
		{"healthy", healthy, "true, 1 of 1 go on []"},
		{"below min_size", func(c *cluster) { c.Down(2) }, "false, 0 of 1 go on [{1.1 1 copy would be left, and pool data needs 2 to serve}]"},
		{"not active", func(c *cluster) { c.PGs[1].State = "peering" }, "false, 0 of 1 go on [{1.1 it is peering now}]"},
		{"degraded", func(c *cluster) { c.PGs[1].State = "active+degraded" }, "false, 0 of 1 go on [{1.1 it is active+degraded: the remaining replicas may be missing objects}]"},
		{"recovering", func(c *cluster) { c.PGs[1].State = "active+recovering" }, "false, 0 of 1 go on [{1.1 it is active+recovering: the remaining replicas may be missing objects}]"},
		{"too full to recover", func(c *cluster) { lacking(c, 2) }, "false, 0 of 1 go on [{1.1 it is active+recovery_toofull: the remaining replicas may be missing objects}]"},
		{"only it is missing objects", func(c *cluster) { lacking(c, 3) }, "true, 1 of 1 go on []"},
		{"inconsistent", func(c *cluster) { c.PGs[1].Damaged = 1 }, "false, 0 of 1 go on [{1.1 it is active+clean: the remaining replicas may be missing objects}]"},
		{"a state of a later release", func(c *cluster) { c.PGs[1].State = "active+merging" }, "false, 0 of 1 go on [{1.1 it is active+merging: the remaining replicas may be missing objects}]"},
		{"never reported", func(c *cluster) { c.PGs = c.PGs[:1] }, "false, 0 of 1 go on [{1.1 it is unknown now}]"},
		{"another PG is degraded", func(c *cluster) { c.PGs[0].State = "active+degraded" }, "true, 1 of 1 go on []"},
		{"unreported", unreported, "false, 1 of 1 go on []" + whyUnknown},
	})
}

// TestOkToStopPair checks that stopping one of two replicas is never OK, and is unavoidable only while the other one is
// complete.
func TestOkToStopPair(t *testing.T) {
	t.Parallel()
	pair := func(then func(*cluster)) func(*cluster) {
		return func(c *cluster) {
			c.EditPool(func(p *osdmap.Pool) { p.Size = 2 })
			c.Edit(func(ch *osdmap.Change) {
				ch.Upmap[osdmap.PGID{Pool: 1}] = []osdmap.OSDID{0, 1}
				ch.Upmap[osdmap.PGID{Pool: 1, Seed: 1}] = []osdmap.OSDID{2, 3}
			})
			then(c)
		}
	}
	leaving := func(c *cluster) {
		c.Edit(func(ch *osdmap.Change) {
			pg := osdmap.PGID{Pool: 1, Seed: 1}
			ch.Upmap[pg], ch.PGTemp[pg] = []osdmap.OSDID{2, 0}, []osdmap.OSDID{2, 3}
		})
		c.PGs[1].State = "active+remapped+backfilling"
	}
	run(t, func(v *softstate.View) bool {
		r := OkToStop(v, []osdmap.OSDID{3})
		if r.OK || len(r.Bad) != 1 || !strings.Contains(r.Bad[0].Why, "stopping one always blocks I/O") {
			t.Errorf("got %+v", r)
		}
		return r.Unavoidable
	}, []row[bool]{
		{"healthy", pair(healthy), true},
		{"the other one is down", pair(func(c *cluster) { c.Down(2); c.PGs[1].State = "undersized+peered" }), false},
		{"the other one is recovering", pair(func(c *cluster) { lacking(c, 2) }), false},
		{"the PG is moving away", pair(leaving), false},
		{"unreported", pair(unreported), false},
	})
}

func TestSafeToDestroy(t *testing.T) {
	t.Parallel()
	run(t, func(v *softstate.View) string {
		r := SafeToDestroy(v, []osdmap.OSDID{3})
		return fmt.Sprintf("%v %v%s", r.Safe, r.Bad, r.Unknown)
	}, []row[string]{
		{"in use", healthy, "false [{1.1 osd.3 serves it}]"},
		{"out, with copies", func(c *cluster) { c.Out(3); c.Beacons[3].Copies = 1 }, "false [{- osd.3 still holds replicas of 1 PG}]"},
		{"out and empty", func(c *cluster) { c.Out(3); c.PGs[0].State = "active+degraded" }, "true []"},
		{"down, all clean", func(c *cluster) { c.Down(3); c.Out(3) }, "true []"},
		{"down, one not clean", func(c *cluster) { c.Down(3); c.Out(3); c.PGs[0].State = "active+degraded" }, "false [{1.0 it is active+degraded, and may need this data}]"},
		{"down, one moving", func(c *cluster) { c.Down(3); c.Out(3); c.PGs[0].State = "active+remapped+backfilling" }, "true []"},
		{"down with all other replicas", func(c *cluster) { c.Pass(time.Second); c.Down(1, 2, 3); c.PGs[0].State = "active+clean" }, "false [{1.1 it is stale+active+clean, and may need this data}]"},
		{"unreported", func(c *cluster) { c.Out(3); unreported(c) }, "false []" + whyUnknown},
	})
}

func TestMonOkToStop(t *testing.T) {
	t.Parallel()
	turn := func(name string, ago time.Duration) func(*cluster) {
		return func(c *cluster) { c.State.StopTurn = softstate.StopTurn{Name: name, At: c.Now.Mono - ago} }
	}
	ok := status.MonOkToStop{OK: true, Mon: "b"}
	run(t, func(v *softstate.View) status.MonOkToStop { return *MonOkToStop(v, "b") }, []row[status.MonOkToStop]{
		{"healthy", healthy, ok},
		{"it is silent itself", func(c *cluster) { delete(c.Follows, "b") }, ok},
		{"another is silent", func(c *cluster) { delete(c.Follows, "c") }, status.MonOkToStop{Mon: "b", Why: "mon.c is not responding"}},
		{"turn of another", turn("c", 5*time.Second), status.MonOkToStop{Mon: "b", Why: "mon.c is about to stop"}},
		{"that turn is over", turn("c", 6*time.Second), ok},
		{"its own turn", turn("b", 0), ok},
	})
}

// Four empty OSDs of 100 GiB share a file system.
func TestDFOfSharedFileSystem(t *testing.T) {
	t.Parallel()
	const GiB = softtest.GiB
	for free, want := range map[uint64]uint64{100 * GiB: 100 * GiB, 900 * GiB: 400 * GiB} {
		c := softtest.New()
		for _, b := range c.Beacons {
			b.Used, b.Volume = 0, wire.Volume{ID: 7, Free: free}
		}
		df := DF(c.View())
		if fits := df.Pools[0].MaxAvail; df.AvailBytes != want || fits > want/3 || fits < want/5 {
			t.Errorf("with %d bytes free: %+v", free, df)
		}
	}
}
