package pg

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

var thePG, theChild = osdmap.PGID{Pool: 1}, osdmap.PGID{Pool: 1, Seed: 1}

// world is a simulated cluster with one PG, controlled by a script. Events happen in the order in which they were
// caused.
type world struct {
	t      *testing.T
	set    Settings
	k      int    // number of data shards; 0 for a replicated pool
	gather uint64 // shard memory limit in bytes, for reads and writes each; see NewShardMemory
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

// testOSD is one simulated OSD. It always has a store, and has a PG instance only while it is running.
type testOSD struct {
	id                osdmap.OSDID
	store             *mem.Store
	marked            *mem.Store // the store as it was at "disk N mark"
	uncleanStops      uint64
	uuid              osdmap.UUID
	gid               wire.GID
	pg                *PG
	running           bool
	paused            bool
	older             bool         // its peering messages are like those of release 0.2
	rejects           bool         // its store rejects the next transaction
	hold              bool         // its disk makes nothing durable
	noMaps            bool         // the OSD receives no new maps
	epoch             osdmap.Epoch // newest epoch that the OSD has received
	printed           string       // last state printed
	queue             []any        // events
	reqs              map[core.Request]*message
	rate              int64
	missed            time.Duration // how long its monotonic clock was stopped
	spare             uint64        // reported as store.Stats.Spare
	used              uint64        // reported bytes used, out of 1,000,000; 0 means nearly empty
	ownReservation    bool          // local recovery reservation, held as primary
	remoteReservation bool          // remote recovery reservation, held as a replica
	scrubs            [2]bool       // local and remote scrub reservations
	noScrub           bool          // the OSD grants no scrub reservations
	wantScrub         []ReservationGranted
}

func (w *world) printf(format string, args ...any) {
	w.out = append(w.out, fmt.Sprintf(format, args...))
}

// begin creates the cluster of a script.
func (w *world) begin(args []string) {
	n, _ := strconv.Atoi(args[0])
	size, minSize, lease := 3, 2, time.Duration(0)
	w.set = Settings{MinLog: 1000, MinDups: 3000}
	w.raw = []osdmap.OSDID{0, 1, 2}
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
		case "k":
			w.k = number
		case "raw":
			w.raw = w.ids(value)
		case "log":
			w.set.MinLog, w.set.DegradedLog = number, number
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

func scriptCrush(n int) *crush.Map {
	m := &crush.Map{
		Tunables: crush.DefaultTunables(),
		Types:    []crush.Type{{ID: 0, Name: "osd"}, {ID: 1, Name: "root"}},
		Buckets:  []crush.Bucket{{ID: -1, Name: "default", Type: 1, Alg: crush.Straw2}},
		Rules: []crush.Rule{{ID: 0, Name: "replicated", Type: crush.Replicated, MinSize: 1, MaxSize: 10, Steps: []crush.Step{
			{Op: crush.OpTake, Arg1: -1}, {Op: crush.OpChooseleafFirstn, Arg2: 0}, {Op: crush.OpEmit}}}},
	}
	indep := []crush.Step{{Op: crush.OpTake, Arg1: -1}, {Op: crush.OpChooseleafIndep}, {Op: crush.OpEmit}}
	m.Rules = append(m.Rules, crush.Rule{ID: 1, Name: "erasure", Type: crush.Erasure, MaxSize: 10, Steps: indep})
	for i := range n {
		m.Devices = append(m.Devices, crush.Device{ID: crush.ItemID(i), Name: fmt.Sprintf("osd.%d", i)})
		m.Buckets[0].Items = append(m.Buckets[0].Items, crush.Item{ID: crush.ItemID(i), Weight: crush.One})
	}
	return m
}

func (w *world) newest() *osdmap.Map { return w.maps[len(w.maps)-1] }

// commit applies a change to the map, and passes the new epoch to the OSDs.
func (w *world) commit(c *osdmap.Change) {
	m, err := w.newest().Apply(c)
	if err != nil {
		w.t.Fatalf("map: %v", err)
	}
	w.maps = append(w.maps, m)
	w.raws[m.Epoch()] = w.raw
	pg := New(Config{PG: thePG})
	if last := w.maps[len(w.maps)-2]; m.HasPG(thePG) {
		a, b := pg.intervalOf(w.view(m.Epoch())), wire.PGInterval{}
		if last.HasPG(thePG) {
			b = pg.intervalOf(w.view(last.Epoch()))
		}
		if !sameInterval(&a, &b) || m.HasPG(theChild) != last.HasPG(theChild) {
			w.first = m.Epoch()
		}
	}
	for _, o := range w.osds {
		w.giveMaps(o)
	}
}

// view returns the PG's mapping in an epoch. The script determines the raw mapping, and the map determines the rest.
func (w *world) view(e osdmap.Epoch) View {
	m := w.maps[e]
	v := View{Map: m, Mapping: placement.Mapping{Raw: w.raws[e], UpPrimary: osdmap.NoOSD, ActingPrimary: osdmap.NoOSD}}
	if !m.HasPG(thePG) {
		return View{Map: m}
	}
	pool, _ := m.Pool(1)
	live := func(ids []osdmap.OSDID) []osdmap.OSDID {
		var up []osdmap.OSDID
		for _, id := range ids {
			if m.IsUp(id) && len(up) < int(pool.Size) {
				up = append(up, id)
			}
		}
		return up
	}
	v.Mapping.Up = live(w.raws[e])
	v.Mapping.Acting = v.Mapping.Up
	if temp, ok := m.PGTemp(thePG); ok && len(live(temp)) > 0 {
		v.Mapping.Acting = live(temp)
	}
	if len(v.Mapping.Up) > 0 {
		v.Mapping.UpPrimary = v.Mapping.Up[0]
	}
	if len(v.Mapping.Acting) > 0 {
		v.Mapping.ActingPrimary = v.Mapping.Acting[0]
	}
	return v
}

// giveMaps passes new maps to an OSD, and creates the PG there at the first epoch that maps the PG to that OSD.
func (w *world) giveMaps(o *testOSD) {
	if !o.running || o.noMaps {
		return
	}
	for o.epoch < w.newest().Epoch() {
		o.epoch++
		v := w.view(o.epoch)
		if o.pg != nil {
			// When the PG splits, the script tracks only the parent, which keeps the PG's id.
			if before, _ := w.maps[o.epoch-1].Pool(1); before.PGNum == 1 && v.Map.HasPG(theChild) {
				o.queue = append(o.queue, Split{Child: New(Config{PG: theChild})})
			}
			o.queue = append(o.queue, NewMap{v})
			continue
		}
		if slices.Contains(v.Mapping.Up, o.id) || slices.Contains(v.Mapping.Acting, o.id) {
			pool, _ := v.Map.Pool(1)
			var views []View
			for e := pool.Created; e <= o.epoch; e++ {
				views = append(views, w.view(e))
			}
			w.makePG(o)
			o.queue = append(o.queue, Create{Views: views})
		}
	}
}

func (w *world) makePG(o *testOSD) { o.pg = New(w.config(o)) }

func (w *world) config(o *testOSD) Config {
	return Config{
		PG: thePG, OSD: o.id, GID: o.gid, Store: o.uuid, UncleanStops: o.uncleanStops,
		Shards: NewShardMemory(2 * w.gather), Settings: w.set,
	}
}

// start starts a new incarnation of an OSD, which reads the store and then receives the later maps.
func (w *world) start(o *testOSD) {
	w.gids++
	last := o.epoch
	o.running, o.gid, o.pg, o.queue, o.epoch, o.printed = true, wire.GID(1000*uint64(o.id+1)+w.gids), nil, nil, 0, ""
	o.reqs = map[core.Request]*message{}
	if ids, _ := o.store.PGs(); len(ids) > 0 {
		img := ReadImage(o.store, thePG)
		if img.Unfinished != nil {
			w.printf("osd.%d finishes a staged change", o.id)
			mustStore(w.t, o.store, img.Unfinished...)
			img = ReadImage(o.store, thePG)
		}
		w.makePG(o)
		if img.Err != nil {
			w.startDamaged(o, last)
			return
		}
		o.epoch = img.Info.Epoch
		o.queue = append(o.queue, Open{Image: img, Base: w.view(img.Info.Epoch)})
	}
	if len(w.maps) > 0 {
		w.giveMaps(o)
	}
}

// startDamaged starts an incarnation with an unreadable PG. last is the newest map that the OSD has.
func (w *world) startDamaged(o *testOSD, last osdmap.Epoch) {
	pool, _ := w.view(last).Map.Pool(1)
	var views []View
	for e := pool.Created; e <= last; e++ {
		views = append(views, w.view(e))
	}
	o.epoch = last
	o.queue = append(o.queue, Create{Views: views, Damaged: true})
	w.giveMaps(o)
}

func (w *world) crash(o *testOSD, keep int) {
	o.store.Crash(keep)
	o.uncleanStops++
	o.running, o.pg, o.queue, o.paused = false, nil, nil, false
	o.ownReservation, o.remoteReservation = false, false
	o.scrubs, o.wantScrub = [2]bool{}, nil
	w.net.lose(o.id)
}

// ---- running

func (w *world) time(o *testOSD) core.Time {
	return core.Time{Mono: w.now - o.missed + (w.now-time.Hour)*time.Duration(o.rate)/1_000_000, Wall: osdmap.UnixMilli(w.now / time.Millisecond)}
}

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

func (w *world) step(o *testOSD, ev any) {
	if o.pg == nil {
		if r, ok := ev.(core.Received); ok && o.running {
			w.carryOut(o, AnswerWithoutCopy(w.config(o), w.view(o.epoch), r))
		}
		return
	}
	now := w.time(o)
	_, tick := ev.(Tick)
	early := tick && !now.After(o.pg.Due())
	effects := o.pg.Step(now, ev)
	// A real OSD delivers a tick only when it is due, so an early tick must have no effects.
	if early && len(effects) > 0 {
		w.t.Fatalf("osd.%d: a tick that was not due had effects: %+v", o.id, effects)
	}
	w.carryOut(o, effects)
}

func (w *world) carryOut(o *testOSD, effects []core.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case core.Submit:
			pg := o.pg
			if n := historyRows(e.Txn); n > pg.settings.TxnRows {
				w.printf("osd.%d: a transaction has %d rows", o.id, n)
			}
			if o.rejects {
				o.rejects = false
				e.Txn.SetInfo(osdmap.PGID{Pool: 9}, nil) // there is no such pool
			}
			done := func(err error) {
				if o.pg == pg {
					o.queue = append(o.queue, core.Durable{Token: e.Token, Err: err})
				}
			}
			err := o.store.Submit(e.Txn, done)
			if errors.Is(err, store.ErrBusy) && !o.hold { // wait for the disk, as a real world does
				o.store.Commit(o.store.Pending())
				err = o.store.Submit(e.Txn, done)
			}
			if err != nil {
				w.t.Fatalf("osd.%d: submit: %v", o.id, err)
			}
		case core.Read:
			o.queue = append(o.queue, core.ReadDone{Token: e.Token, Result: e.Do(o.store)})
		case core.Continue:
			o.queue = append(o.queue, e)
		case core.Send:
			w.net.send(o, e, nil)
		case core.Call:
			w.net.send(o, e.Send, &e)
		case SendLease:
			w.net.send(o, core.Send{To: e.To, Class: wire.Control, Type: wire.TypePGLeases, Epoch: o.epoch,
				Body: &wire.PGLeases{To: e.To.GID, Leases: []wire.PGLease{e.Lease}}}, nil)
		case core.Reply:
			w.answer(o, e.To, e.Body, e.Bulk, nil)
		case core.Fail:
			w.answer(o, e.To, nil, nil, e.Err)
		case core.Drop:
			delete(o.reqs, e.To)
		case core.Log:
			if e.Level >= core.Warn || w.verbose && e.Level >= core.Info {
				w.printf("osd.%d: %s %v", o.id, e.Message, e.Args[4:])
			}
		case RequestReservation:
			switch {
			case e.Scrub && o.noScrub:
				o.wantScrub = append(o.wantScrub, ReservationGranted{e.Remote, true})
			default:
				o.setReservation(e.Remote, e.Scrub, true)
				o.queue = append(o.queue, ReservationGranted{e.Remote, e.Scrub})
			}
		case WantUpThru, WantTemp:
			w.asks = append(w.asks, askOf{o, e})
		case Removed:
			o.pg = nil
			w.printf("osd.%d: removed", o.id)
		case core.Exit:
			w.printf("osd.%d: exits: %v", o.id, e.Err)
			w.crash(o, 0)
			return
		case ReleaseReservation:
			o.setReservation(e.Remote, e.Scrub, false)
			o.wantScrub = slices.DeleteFunc(o.wantScrub, func(s ReservationGranted) bool { return s == ReservationGranted{e.Remote, e.Scrub} })
		case core.Recycle:
			for i := range e.Bulk { // poison the buffer to expose any use after recycling
				e.Bulk[i] = '!'
			}
		case core.SetTimer, core.Measure, Changed:
		default:
			w.t.Fatalf("osd.%d: effect %T", o.id, e)
		}
	}
}

func (o *testOSD) setReservation(remote, scrub, has bool) {
	if scrub {
		o.scrubs[btoi(remote)] = has
		return
	}
	if remote {
		o.remoteReservation = has
	} else {
		o.ownReservation = has
	}
}

type askOf struct {
	by  *testOSD
	ask any
}

// monitor executes the primaries' requests, as the monitor leader would.
func (w *world) monitor() bool {
	asks := w.asks
	w.asks = nil
	for _, a := range asks {
		me, _ := w.newest().OSD(a.by.id)
		if !me.Up || wire.GID(me.GID) != a.by.gid {
			continue
		}
		c := w.newest().Next(0)
		switch ask := a.ask.(type) {
		case WantUpThru:
			if w.noUpThru || me.UpThru >= ask.Epoch {
				continue
			}
			c.OSDs[a.by.id] = osdmap.OSDChange{UpThru: ask.Epoch}
			w.printf("epoch %d: osd.%d has up_thru %d", c.Epoch(), a.by.id, ask.Epoch)
		case WantTemp:
			had, _ := w.newest().PGTemp(thePG)
			if w.noTemp || ask.Interval != w.first || slices.Equal(had, ask.OSDs) {
				continue
			}
			c.PGTemp[thePG] = ask.OSDs
			w.printf("epoch %d: pg_temp %v, requested by osd.%d", c.Epoch(), ask.OSDs, a.by.id)
		}
		w.commit(c)
		return true
	}
	return len(asks) > 0
}

// wait advances virtual time by d.
func (w *world) wait(d time.Duration) {
	for end := w.now + d; w.now < end; {
		w.now += min(50*time.Millisecond, end-w.now)
		w.net.expire()
		for _, o := range w.osds {
			if o.pg != nil {
				st := o.store.Stats()
				st.Size = 1_000_000
				st.Used, st.Spare = max(o.used, 1000), o.spare
				o.queue = append(o.queue, core.StoreStats{Stats: st}, Tick{})
				for _, other := range w.osds { // an OSD shares its usage with its peers
					if other != o && other.pg != nil {
						other.pg.space.SetPeer(o.id, o.gid, o.pg.ownSpace())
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
