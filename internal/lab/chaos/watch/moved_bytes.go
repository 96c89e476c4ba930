package watch

import (
	"maps"
	"math/bits"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// movedBytes counts the bytes copied between OSDs, and the minimum that had to be copied. The minimum is updated
// whenever a PG becomes clean: an OSD that had no replica when the PG was last clean needed all objects, and an OSD
// that was down in between needed only the objects written while it was down.
type movedBytes struct {
	copied uint64
	pgs    map[string]*pgCopies
	// When each OSD went down. The time is taken from the osdmap, which reflects a failure sooner than PG states do.
	downSince map[osdmap.OSDID]time.Duration
	lastPoll  time.Duration
	absences  []absence

	initialPGs map[osdmap.PoolID]int // each pool's pg_num at the first poll
}

// pgCopies is the per-PG state of movedBytes.
type pgCopies struct {
	counters map[osdmap.OSDID]uint64 // each primary's recovered-bytes counter at the last poll
	holders  []osdmap.OSDID          // OSDs that had a replica when the PG was last clean
	// when each OSD in holders left the acting set; no entry if it has not left
	awaySince map[osdmap.OSDID]time.Duration
	// for each OSD that has joined or rejoined the up set since then, the last poll before it did
	joined map[osdmap.OSDID]time.Duration
}

// cleanCopies returns the state of a PG that is clean on the given OSDs.
func cleanCopies(counters map[osdmap.OSDID]uint64, holders []osdmap.OSDID) *pgCopies {
	return &pgCopies{counters, holders, map[osdmap.OSDID]time.Duration{}, map[osdmap.OSDID]time.Duration{}}
}

// absence is a period in which an OSD missed the writes to a PG. An OSD that had no replica missed every write, so its
// absence starts before the first one.
type absence struct {
	pg       string
	from, to time.Duration
}

// updateMap records which OSDs are down in a new map.
func (m *movedBytes) updateMap(now time.Duration, omap *osdmap.Map) {
	down := map[osdmap.OSDID]time.Duration{}
	for id := range omap.OSDs() {
		if omap.IsUp(id) {
			continue
		}
		since, was := m.downSince[id]
		if !was {
			since = now
		}
		down[id] = since
	}
	m.downSince = down
}

// diskEmptied records that an OSD has lost all its data.
func (m *movedBytes) diskEmptied(name string) {
	for _, pg := range m.pgs {
		pg.holders = slices.DeleteFunc(slices.Clone(pg.holders), func(id osdmap.OSDID) bool { return id.String() == name })
	}
}

// updatePGs updates the per-PG state from the PG status list that the monitors reported.
func (m *movedBytes) updatePGs(now time.Duration, list *status.PGList) {
	if m.pgs == nil {
		m.pgs, m.initialPGs = map[string]*pgCopies{}, map[osdmap.PoolID]int{}
		for i := range list.PGs {
			id, _ := osdmap.ParsePGID(list.PGs[i].PG)
			m.initialPGs[id.Pool]++
		}
	}
	for i := range list.PGs {
		m.inherit(list.PGs[i].PG)
	}
	for i := range list.PGs {
		if pg := &list.PGs[i]; pg.State != "unknown" {
			m.updatePG(now, pg)
		}
	}
	m.lastPoll = now
}

// inherit copies a parent PG's history to a child that was just split from it, because the child starts out on the same
// OSDs. PGs are listed in order, so the parent has already been processed.
func (m *movedBytes) inherit(name string) {
	id, err := osdmap.ParsePGID(name)
	if err != nil || id.Seed == 0 || m.pgs[name] != nil || int(id.Seed) < m.initialPGs[id.Pool] {
		return
	}
	id.Seed &^= 1 << (bits.Len32(id.Seed) - 1)
	parent := m.pgs[id.String()]
	if parent == nil {
		return
	}
	m.pgs[name] = &pgCopies{map[osdmap.OSDID]uint64{}, parent.holders, maps.Clone(parent.awaySince), maps.Clone(parent.joined)}
	for _, a := range m.absences {
		if a.pg == id.String() {
			a.pg = name
			m.absences = append(m.absences, a)
		}
	}
}

func (m *movedBytes) updatePG(now time.Duration, pg *status.PG) {
	was := m.pgs[pg.PG]
	// A state reported before the current interval began is stale.
	clean := scenario.HasWord(pg.State, "clean") && pg.Epoch >= pg.Interval
	if was == nil { // first poll: nothing has moved yet
		if clean {
			m.pgs[pg.PG] = cleanCopies(map[osdmap.OSDID]uint64{pg.Primary: pg.Recovered}, pg.Up)
		}
		return
	}
	before := was.counters[pg.Primary]
	if pg.Recovered < before { // the primary restarted, which reset its counter
		before = 0
	}
	m.copied += pg.Recovered - before
	was.counters[pg.Primary] = pg.Recovered
	for _, id := range was.holders {
		if _, noted := was.awaySince[id]; noted || slices.Contains(pg.Acting, id) {
			continue
		}
		was.awaySince[id] = now
		if since, ok := m.downSince[id]; ok {
			was.awaySince[id] = since
		}
	}
	maps.DeleteFunc(was.joined, func(id osdmap.OSDID, _ time.Duration) bool { return !slices.Contains(pg.Up, id) })
	for _, id := range pg.Up {
		from, missed := was.awaySince[id]
		if !slices.Contains(was.holders, id) {
			from, missed = -1, true
		}
		if _, noted := was.joined[id]; missed && !noted {
			was.joined[id] = m.lastPoll
		}
		if missed && clean {
			m.absences = append(m.absences, absence{pg.PG, from, was.joined[id]})
		}
	}
	if clean {
		m.pgs[pg.PG] = cleanCopies(was.counters, pg.Up)
	}
}

// least returns the minimum number of bytes that had to be copied: the writes that OSDs missed, plus the objects that a
// fault corrupted. It uses the current map to find each object's PG. In an erasure pool, an OSD needs only 1/k of each
// object.
func (m *movedBytes) least(omap *osdmap.Map, poolOf func(object string) string, ops []record.Op, marks []record.Mark) uint64 {
	n := uint64(0)
	groups := map[string]string{}
	dataShards := map[string]uint64{} // by PG; 0 in a replicated pool
	for i := range ops {
		object := ops[i].Object
		if pool, ok := omap.PoolNamed(poolOf(object)); ok && groups[object] == "" {
			groups[object] = placement.Object{Name: object}.PG(&pool).String()
			dataShards[groups[object]] = uint64(pool.K)
		}
	}
	for _, a := range m.absences {
		n += a.missedBytes(groups, ops) / max(1, dataShards[a.pg])
	}
	for _, mark := range marks {
		if mark.What == "do" && mark.Fault.Verb == "rot" && mark.Fault.Text != "" {
			value, _, _ := strings.Cut(mark.Fault.Text, ";")
			n += uint64(workload.BodySize(value + ";"))
		}
	}
	return n
}

// missedBytes returns the total size of the objects modified during the absence, as they were when it ended. Clients
// keep changing them while the OSD catches up, so the versions that are copied may be somewhat larger or smaller.
func (a *absence) missedBytes(groups map[string]string, ops []record.Op) uint64 {
	sizes, changed := map[string]int{}, map[string]bool{}
	for i := range ops {
		op := &ops[i]
		if !op.Changes() || op.Outcome != "done" || op.End >= a.to || groups[op.Object] != a.pg {
			continue
		}
		size := workload.BodySize(op.Value)
		switch op.Kind {
		case "append":
			size = sizes[op.Object] + len(op.Value)
		case "remove", "remove-if":
			size = 0
		}
		sizes[op.Object] = size
		changed[op.Object] = changed[op.Object] || op.Begin > a.from
	}
	n := 0
	for object := range changed {
		if changed[object] {
			n += sizes[object]
		}
	}
	return uint64(n)
}
