package softstate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// traffic derives client and recovery rates from the counters in PG reports.
type traffic struct {
	io           ioMeters
	ioByPool     map[osdmap.PoolID]*ioMeters
	recovered    average                 // bytes copied by recovery and backfill, for all causes
	movedByCause map[string]*movedData   // data moved so far, by cause
	causes       map[osdmap.Epoch]string // cause descriptions, by epoch
	progressAt   time.Duration           // when any PG last reported progress in recovery or backfill
}

func newTraffic() *traffic {
	return &traffic{
		ioByPool: make(map[osdmap.PoolID]*ioMeters), movedByCause: make(map[string]*movedData),
		causes: make(map[osdmap.Epoch]string),
	}
}

// ioMeters measures client I/O.
type ioMeters struct {
	readOps, readBytes, writeOps, writeBytes meter
	total                                    status.IOTotal
}

// growth returns how much a counter has increased, or 0 if it has been reset.
func growth(before, after uint64) uint64 { return max(before, after) - before }

// addIO adds the client I/O between two reports of a PG to a total.
func addIO(total *status.IOTotal, old, n *wire.PGStat) {
	total.ReadOps += growth(old.ReadOps, n.ReadOps)
	total.ReadBytes += growth(old.ReadBytes, n.ReadBytes)
	total.WriteOps += growth(old.WriteOps, n.WriteOps)
	total.WriteBytes += growth(old.WriteBytes, n.WriteBytes)
}

// add adds the client I/O between two reports of a PG.
func (io *ioMeters) add(now time.Duration, old, n *wire.PGStat) {
	before := io.total
	addIO(&io.total, old, n)
	io.readOps.add(now, io.total.ReadOps-before.ReadOps)
	io.readBytes.add(now, io.total.ReadBytes-before.ReadBytes)
	io.writeOps.add(now, io.total.WriteOps-before.WriteOps)
	io.writeBytes.add(now, io.total.WriteBytes-before.WriteBytes)
}

func (io *ioMeters) rates(now time.Duration) status.IO {
	return status.IO{
		ReadBytes: io.readBytes.rate(now, meterSpan), WriteBytes: io.writeBytes.rate(now, meterSpan),
		ReadOps: io.readOps.rate(now, meterSpan), WriteOps: io.writeOps.rate(now, meterSpan),
	}
}

// forgetPools drops the meters of pools that were removed.
func (t *traffic) forgetPools(m *osdmap.Map) {
	maps.DeleteFunc(t.ioByPool, func(id osdmap.PoolID, _ *ioMeters) bool { return !m.HasPG(osdmap.PGID{Pool: id}) })
}

// movedData is the data that has moved because of one cause.
type movedData struct {
	done  uint64
	meter meter
}

// measure adds the client and recovery activity between two reports of a PG to the rates. Both reports must come from
// the same incarnation, because counters restart at 0.
func (t *traffic) measure(h History, now time.Duration, old, n *wire.PGStat) {
	pool := osdmap.PGID(n.PG).Pool
	if t.ioByPool[pool] == nil {
		t.ioByPool[pool] = &ioMeters{}
	}
	t.io.add(now, old, n)
	t.ioByPool[pool].add(now, old, n)
	pushed := growth(old.Recovered, n.Recovered)
	t.recovered.add(now, pushed)
	if pushed > 0 || n.Degraded+n.Misplaced < old.Degraded+old.Misplaced {
		t.progressAt = now
	}
	cause := n.Cause
	if cause == "" {
		cause = old.Cause // the move has just finished, so only the previous report has its cause
	}
	cause = t.cause(h, cause)
	if pushed > 0 || n.ToRecover > 0 {
		mv := t.movedByCause[cause]
		if mv == nil {
			mv = &movedData{}
			t.movedByCause[cause] = mv
		}
		mv.done += pushed
		mv.meter.add(now, pushed)
	}
}

// ClientIO returns the client I/O rates.
func (v *View) ClientIO() status.IO { return v.traffic.io.rates(v.Now.Mono) }

// PoolsIO returns the client I/O of each pool.
func (v *View) PoolsIO() *status.PoolsIO {
	r := &status.PoolsIO{Pools: []status.PoolIO{}}
	for pool := range v.Map.Pools() {
		io := cmp.Or(v.traffic.ioByPool[pool.ID], &ioMeters{})
		r.Pools = append(r.Pools, status.PoolIO{ID: pool.ID, Rate: io.rates(v.Now.Mono), Total: io.total})
	}
	return r
}

// Moving returns why data is moving, how much of it has moved, and how long the rest will take.
func (v *View) Moving() []status.Moving {
	by := make(map[string]*status.Moving)
	pgs := make(map[string][]osdmap.PGID)
	for pg, p := range v.PGs {
		if p.ToRecover == 0 {
			continue
		}
		cause := v.traffic.cause(v.History, p.Cause)
		mv := by[cause]
		if mv == nil {
			mv = &status.Moving{Cause: cause}
			by[cause] = mv
		}
		pgs[cause] = append(pgs[cause], pg)
		mv.PGs++
		mv.LeftBytes += p.ToRecover
	}
	list := []status.Moving{}
	for cause, mv := range by {
		mv.ETASeconds = -1
		if known := v.traffic.movedByCause[cause]; known != nil {
			mv.DoneBytes, mv.Rate = known.done, known.meter.rate(v.Now.Mono, etaSpan)
		}
		if mv.Rate > 0 && v.traffic.movedByCause[cause].meter.isCredible(v.Now.Mono) {
			mv.ETASeconds = int64((mv.LeftBytes + mv.Rate - 1) / mv.Rate)
		}
		v.noteStalls(mv, pgs[cause])
		v.noteLimit(mv, pgs[cause])
		list = append(list, *mv)
	}
	slices.SortStableFunc(list, func(a, b status.Moving) int {
		return cmp.Or(cmp.Compare(b.LeftBytes, a.LeftBytes), cmp.Compare(a.Cause, b.Cause))
	})
	return list
}

// RecoveryRate returns the throughput of recovery and backfill while active, in bytes per second, or 0 if it is
// unknown.
func (v *View) RecoveryRate() uint64 { return v.traffic.recovered.rate() }
