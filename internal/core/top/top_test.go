package top

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/caps"
	"zeph/internal/core/mon/softstate/softtest"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

var oneRead = wire.Load{Reads: 1, ReadBytes: 100, Latency: 250}

func entity(name string) *wire.Entity {
	e, err := wire.ParseEntity(name)
	if err != nil {
		panic(err)
	}
	return &e
}

// An object and a client that account for 1% of the operations are detected as heavy hitters, even among far more
// objects and clients than the sketches can hold.
func TestHeavyHitterInCrowd(t *testing.T) {
	var r Recorder
	rng, hits := rand.New(rand.NewPCG(1, 2)), uint64(0)
	const n = 50_000
	for i := range n {
		pg, client, name := wire.PG{Pool: 1, Seed: rng.Uint32N(1000)}, fmt.Sprint("client.", rng.IntN(5000)), fmt.Sprint("cold", i)
		if rng.IntN(100) == 0 {
			pg.Seed, client, name = 7, "client.hammer", "hot"
			hits++
		}
		r.Record(pg, entity(client), &wire.Target{Object: name}, &oneRead)
	}
	got := r.Take()
	if got.Total.Reads != n || got.Pools[0].Load != got.Total || got.PGs[0].PG.Seed != 7 || !withinLimits(&wire.Top{Interval: 1, PGs: got.PGs, Clients: got.Clients, Objects: got.Objects}) {
		t.Errorf("total %+v, pools %+v, hottest PG %+v", got.Total, got.Pools, got.PGs[0])
	}
	o, c := got.Objects[0], got.Clients[0]
	if o.Name != "hot" || o.Client != "client.hammer" || o.PG.Seed != 7 || o.Load.Reads > hits || o.Load.Reads < hits*9/10 {
		t.Errorf("the hottest object is %+v, want %d reads of hot", o, hits)
	}
	if c.Client != "client.hammer" || c.Load.Reads > hits || c.Load.Reads < hits*9/10 {
		t.Errorf("the busiest client is %+v, want %d reads by client.hammer", c, hits)
	}
	if again := r.Take(); again != nil {
		t.Errorf("an idle interval has the summary %+v", again)
	}
}

func TestLargestReportFits(t *testing.T) {
	var r Recorder
	huge := wire.Load{Reads: 1 << 40, Writes: 1 << 40, ReadBytes: 1 << 40, WriteBytes: 1 << 40, Latency: 1 << 40}
	for i := range 2000 {
		on := &wire.Target{Namespace: strings.Repeat("n", store.MaxNamespace), Object: fmt.Sprintf("%0*d", store.MaxName+i%2, i)}
		r.Record(wire.PG{Pool: 1<<33 + osdmap.PoolID(i), Seed: math.MaxUint32}, entity(fmt.Sprintf("client.%025d", i)), on, &huge)
	}
	got := r.Take()
	got.Clock, got.Interval = math.MaxUint64, 1000
	if len(got.Pools) != maxPools || len(got.PGs) != maxPGs || len(got.Clients) != maxClients || len(got.Objects) != maxObjects || !withinLimits(got) {
		t.Fatalf("%d pools, %d PGs, %d clients, %d objects", len(got.Pools), len(got.PGs), len(got.Clients), len(got.Objects))
	}
	if size := wire.HeaderSize + len(wire.AppendBody(nil, got)) + wire.TagSize; size > wire.MaxHintFrame {
		t.Errorf("the report has %d bytes", size)
	}
}

// workload returns a function that records operation i of 16 clients on 100 PGs and the given number of objects.
func workload(r *Recorder, objects int) func(i int) {
	targets, clients := make([]wire.Target, objects), make([]*wire.Entity, 16)
	for i := range targets {
		targets[i] = wire.Target{PG: wire.PG{Pool: 1, Seed: uint32(i % 100)}, Object: fmt.Sprintf("photos/2026/%08d.jpg", i)}
	}
	for i := range clients {
		clients[i] = entity(fmt.Sprint("client.app", i))
	}
	return func(i int) {
		on := &targets[i&(objects-1)]
		r.Record(on.PG, clients[i%16], on, &oneRead)
	}
}

func TestRecordDoesNotAllocate(t *testing.T) {
	var r Recorder
	record := workload(&r, 1024)
	interval := func() {
		for i := range 2048 {
			record(i)
		}
	}
	interval()
	r.Take()
	if n := testing.AllocsPerRun(3, interval); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// BenchmarkRecord measures the overhead that recording statistics adds to each client operation.
func BenchmarkRecord(b *testing.B) {
	for _, objects := range []int{1, 1 << 14} {
		b.Run(fmt.Sprint("objects=", objects), func(b *testing.B) {
			record := workload(new(Recorder), objects)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				record(i)
			}
		})
	}
}

// BenchmarkReport measures the work that a busy OSD does once a second, plus the operations that fill its sketches.
func BenchmarkReport(b *testing.B) {
	var r Recorder
	record := workload(&r, 512)
	for b.Loop() {
		for i := range 512 {
			record(i)
		}
		wire.AppendBody(nil, r.Take())
	}
}

// leader is a test fixture: a Board for a cluster in which every OSD's beacon has announced that reporting is enabled.
type leader struct {
	Board
	Query
	pool osdmap.Pool
}

const start = time.Hour

func newLeader() *leader {
	l := &leader{Query: Query{Map: softtest.New().View().Map, Limit: 10, Caps: caps.Admin(), Addr: "tcp://mon:1"}}
	l.pool = slices.Collect(l.Map.Pools())[0]
	for id := range l.Map.OSDs() {
		l.Beacon(start, id, softtest.GID(id), wire.Reporting{Enabled: true})
	}
	return l
}

// report returns an OSD's summary for the 500 ms ending at start, during which a client read each object n times.
func (l *leader) report(client string, n int, objects ...wire.Target) *wire.Top {
	var r Recorder
	for i := range n * len(objects) {
		r.Record(wire.PG{Pool: l.pool.ID, Seed: 1}, entity(client), &objects[i%len(objects)], &oneRead)
	}
	t := r.Take()
	t.Clock, t.Interval = uint64(start.Milliseconds()), 500
	return t
}

func (l *leader) top(after time.Duration) *status.Top { return l.Top(start+after, &l.Query) }

func TestChunksCountTowardTheirObject(t *testing.T) {
	l := newLeader()
	chunk := func(i uint64) wire.Target {
		return wire.Target{Namespace: wire.PiecesNamespace + "/ns", Object: wire.PieceName(strings.Repeat("0", 32), i, "big")}
	}
	l.Add(start, 0, softtest.GID(0), l.report("client.a", 1, chunk(0)))
	l.Add(start, 1, softtest.GID(1), l.report("client.b", 2, chunk(1), chunk(2)))
	want := status.TopObject{
		Pool: l.pool.Name, Namespace: "ns", Name: "big", Client: "client.b",
		PG:      placement.Object{Name: "big", Namespace: "ns"}.PG(&l.pool).String(),
		TopLoad: status.TopLoad{Ops: 10, ReadOps: 10, ReadBytes: 1000, LatencyUS: 250},
	}
	if got := l.top(time.Second); len(got.Objects) != 1 || got.Objects[0] != want || got.Total != want.TopLoad {
		t.Errorf("got %+v, want only %+v", got, want)
	}
	if got := l.top(shownFor + 1); got.Total.Ops != 0 || len(got.Objects)+len(got.Missing) != 0 {
		t.Errorf("after the OSDs became idle: %+v", got)
	}
}

func TestRejectedReports(t *testing.T) {
	for name, change := range map[string]func(*wire.Top, *wire.GID){
		"delayed":             func(t *wire.Top, _ *wire.GID) { t.Clock -= 3001 },
		"from the future":     func(t *wire.Top, _ *wire.GID) { t.Clock += 3001 },
		"earlier incarnation": func(_ *wire.Top, gid *wire.GID) { *gid = 1 },
		"no interval":         func(t *wire.Top, _ *wire.GID) { t.Interval = 0 },
		"too many PGs":        func(t *wire.Top, _ *wire.GID) { t.PGs = make([]wire.TopPG, maxPGs+1) },
		"name too long":       func(t *wire.Top, _ *wire.GID) { t.Objects[0].Name = strings.Repeat("x", store.MaxName+1) },
	} {
		l := newLeader()
		report, gid := l.report("client.a", 1, wire.Target{Object: "x"}), softtest.GID(0)
		change(report, &gid)
		if l.Add(start, 0, gid, report); l.top(0).Total.Ops != 0 {
			t.Errorf("%s: the report is shown", name)
		}
	}
}

func TestCapsHideNames(t *testing.T) {
	l := newLeader()
	l.Add(start, 0, softtest.GID(0), l.report("client.a", 2, wire.Target{Namespace: "a", Object: "mine"}))
	l.Add(start, 1, softtest.GID(1), l.report("client.b", 1, wire.Target{Object: "theirs"}))
	l.Caller = "client.a"
	for text, want := range map[string]string{
		"allow r pool=" + l.pool.Name: "client.a client.b mine theirs",
		"allow rw namespace=a":        "client.a mine",
		"allow r pool=other":          "client.a",
		"allow w":                     "client.a",
		"allow r object_prefix mi":    "client.a",
	} {
		var err error
		if l.Caps, err = caps.Parse(caps.OSD, text); err != nil {
			t.Fatal(err)
		}
		got := l.top(0)
		var names []string
		for _, c := range got.Clients {
			names = append(names, c.Client)
		}
		for _, o := range got.Objects {
			names = append(names, o.Name)
		}
		if strings.Join(names, " ") != want || got.Hidden != 4-len(names) || got.Total.Ops != 6 {
			t.Errorf("%s: shows %q and hides %d of %d op/s, want %s", text, names, got.Hidden, got.Total.Ops, want)
		}
	}
}

func TestMissingOSDsAreExplained(t *testing.T) {
	l := newLeader()
	delete(l.osds, 2)
	for i := range time.Duration(4) {
		now := start + i*time.Second
		l.Beacon(now, 0, softtest.GID(0), wire.Reporting{})
		l.Beacon(now, 1, softtest.GID(1), wire.Reporting{Enabled: true, Active: true})
		l.Beacon(now, 3, softtest.GID(3), wire.Reporting{Enabled: true, Active: true})
		l.Add(now, 3, softtest.GID(3), l.report("client.a", 1, wire.Target{Object: "x"}))
	}
	got := l.top(3 * time.Second).Missing
	want := []string{"no data from osd.1: reports to tcp://mon:1", "no data from osd.0, osd.2: the leader"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want %q", got, want)
	}
}
