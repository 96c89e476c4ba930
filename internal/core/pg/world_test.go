package pg

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

var thePG, theChild = osdmap.PGID{Pool: 1}, osdmap.PGID{Pool: 1, Seed: 1}

// world is a simulated cluster with one PG, controlled by a script. Events happen in the order in which they were
// caused.
type world struct {
	t      *testing.T
	set    Settings
	k      int    // number of data shards; 0 for a replicated pool
	gather uint64 // shard memory limit in bytes, for reads and writes each; see NewShardMemory
	size   uint64 // capacity that each store reports, in bytes
	now    time.Duration
	osds   []*testOSD
	maps   []*osdmap.Map // by epoch
	raws   map[osdmap.Epoch][]osdmap.OSDID
	raw    []osdmap.OSDID
	first  osdmap.Epoch // first epoch of the current interval, as the monitor sees it

	noUpThru, noTemp bool
	asks             []askOf // requests to the monitor

	net     network
	clients map[string]*testClient
	out     []string
	verbose bool
	gids    uint64
	steps   int
}

func (w *world) printf(format string, args ...any) {
	w.out = append(w.out, fmt.Sprintf(format, args...))
}

// begin creates the cluster of a script.
func (w *world) begin(args []string) {
	n, _ := strconv.Atoi(args[0])
	size, minSize, lease := 3, 2, time.Duration(0)
	w.set = Settings{MinLog: 1000, MinDups: 3000}
	w.raw, w.size = []osdmap.OSDID{0, 1, 2}, 1_000_000
	for _, a := range args[1:] {
		name, value, _ := strings.Cut(a, "=")
		number, _ := strconv.Atoi(value)
		switch name {
		case "size":
			size = number
		case "min":
			minSize = number
		case "gather":
			w.gather = uint64(number)
		case "capacity":
			w.size = uint64(number)
		case "k":
			w.k = number
		case "raw":
			w.raw = w.ids(value)
		case "log":
			w.set.MinLog, w.set.DegradedLog = number, number
		case "degraded":
			w.set.DegradedLog = number
		case "maxdups":
			w.set.MaxDups = number
		case "maxlog":
			w.set.MaxLog = number
		case "rows":
			w.set.TxnRows = number
		case "page":
			w.set.PageItems = number
		case "dups":
			w.set.MinDups, w.set.MaxDups = number, number
		case "lease":
			lease, _ = time.ParseDuration(value)
		case "batch":
			w.set.Batch = number
		case "push":
			w.set.PushBytes = number
		case "ops":
			w.set.RecoveryOps = number
		case "scheduled":
			w.set.IdleDepth = 512
		case "bundles":
			w.set.Bundles = true
		case "scrub":
			w.set.ScrubMin, _ = time.ParseDuration(value)
		case "deep":
			w.set.DeepScrub, _ = time.ParseDuration(value)
		}
	}
	w.raws = map[osdmap.Epoch][]osdmap.OSDID{}
	w.clients = map[string]*testClient{}
	w.net.w = w
	w.now = time.Hour
	for i := range n {
		o := &testOSD{id: osdmap.OSDID(i), store: mem.New(mem.Config{Stepped: true}), uuid: osdmap.UUID{15: byte(i + 1)}}
		w.osds = append(w.osds, o)
		w.start(o)
	}
	m := osdmap.New(osdmap.UUID{1}, 0)
	w.maps = []*osdmap.Map{m}
	c := m.Next(1)
	count := int32(n)
	c.Crush, c.MaxOSD = scriptCrush(n), &count
	for _, o := range w.osds {
		c.OSDs[o.id] = osdmap.OSDChange{Create: true}
	}
	w.commit(c)
	c = w.newest().Next(2)
	one := crush.One
	for _, o := range w.osds {
		c.OSDs[o.id] = osdmap.OSDChange{Up: &osdmap.Boot{GID: uint64(o.gid), Store: o.uuid}, Weight: &one}
	}
	w.commit(c)
	c = w.newest().Next(3)
	c.Pools = []osdmap.Pool{{
		ID: 1, Name: "p", Type: osdmap.Replicated, Size: uint32(size), MinSize: uint32(minSize), PGNum: 1, PGPNum: 1,
		ObjectHash: osdmap.HashRJenkins, ReadLeaseMS: uint32(lease.Milliseconds()),
	}}
	if w.isErasure() {
		c.Pools[0].Type, c.Pools[0].K, c.Pools[0].Profile, c.Pools[0].Rule = osdmap.Erasure, uint32(w.k), "code", 1
	}
	w.commit(c)
}

// ---- running

// settle processes events until the system is quiescent. No time passes.
func (w *world) settle() {
	first := w.newest().Epoch()
	for again := true; again; {
		again = false
		for _, o := range w.osds {
			for n := 0; len(o.queue) > 0 && !o.paused; n++ {
				if n > 10_000 {
					w.t.Fatal("an OSD keeps generating events for itself")
				}
				ev := o.queue[0]
				o.queue = o.queue[1:]
				w.step(o, ev)
				again = true
			}
			if !o.hold && o.store.Pending() > 0 {
				o.store.Commit(o.store.Pending())
				again = true
			}
		}
		again = w.net.deliver() || again
		again = w.monitor() || again
		if w.steps++; w.steps > 1_000_000 {
			w.t.Fatal("events do not end")
		}
		if w.newest().Epoch() > first+100 {
			w.t.Fatal("the acting set keeps changing")
		}
	}
}

// wait advances virtual time by d.
func (w *world) wait(d time.Duration) {
	for end := w.now + d; w.now < end; {
		w.now += min(50*time.Millisecond, end-w.now)
		w.net.expire()
		for _, o := range w.osds {
			if o.pg != nil {
				st := o.store.Stats()
				st.Size = w.size
				st.Used, st.Spare = max(o.used, 1000), o.spare
				o.queue = append(o.queue, core.StoreStats{Stats: st}, Tick{})
				for _, other := range w.osds { // an OSD shares its usage with its peers
					if other != o && other.pg != nil {
						other.pg.space.SetPeer(o.id, o.gid, o.pg.host.ownSpace())
					}
				}
			}
		}
		w.settle()
	}
}

// states prints the state of each replica whose state has changed.
func (w *world) states() {
	for _, o := range w.osds {
		s := "without a pg"
		switch {
		case !o.running:
			s = "not running"
		case o.pg != nil:
			s = o.pg.State()
		case o.printed == "":
			continue
		}
		if s != o.printed {
			o.printed = s
			w.printf("osd.%d is %s", o.id, s)
		}
	}
}

// primary returns the OSD that is the primary in the newest map.
func (w *world) primary() *testOSD {
	id := w.view(w.newest().Epoch()).Mapping.ActingPrimary
	if id == osdmap.NoOSD {
		return nil
	}
	return w.osds[id]
}

func (w *world) ids(s string) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, f := range strings.Split(s, ",") {
		n, err := strconv.Atoi(f)
		if err != nil {
			w.t.Fatalf("osd %q", f)
		}
		ids = append(ids, osdmap.OSDID(n))
	}
	return ids
}

func (w *world) osd(s string) *testOSD { return w.osds[w.ids(s)[0]] }

// compare checks that all replicas in the acting set hold the same objects.
func (w *world) compare() {
	var first string
	acting := w.view(w.newest().Epoch()).Mapping.Acting
	objects := 0
	for i, id := range acting {
		var b strings.Builder
		o := w.osds[id]
		items := w.objectsOn(o)
		for _, it := range items {
			v, err := o.store.Verify(it.Key)
			if err != nil || len(v.Damage) > 0 {
				w.printf("osd.%d: %v: damaged %v", id, it.Key, err)
			}
			if w.isErasure() {
				if _, err := w.decode(acting, it.Key); err != nil {
					w.printf("%v", err)
					return
				}
				it.Info.Shard, v.Data = 0, 0
			}
			fmt.Fprintf(&b, "%v %v %x %x %x\n", it.Key, it.Info, v.Data, v.Attrs, v.Omap)
		}
		log, _, _ := o.store.LogBefore(thePG, store.LastVersion, 1)
		if len(log) > 0 {
			fmt.Fprintf(&b, "head %v\n", log[0].Version)
		}
		if i == 0 {
			first, objects = b.String(), len(items)
		} else if b.String() != first {
			w.printf("osd.%d and osd.%d differ:\n%s\n%s", acting[0], id, first, b.String())
			return
		}
	}
	if w.isErasure() {
		w.printf("%d matching shards: %d objects", len(acting), objects)
		return
	}
	w.printf("%d equal copies: %d objects", len(acting), objects)
}
