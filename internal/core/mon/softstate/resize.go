package softstate

import (
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"time"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Step is the next step in resizing a pool (protocol 14.19). It changes either pg_num or pgp_num, or neither if Waits
// is set.
type Step struct {
	PGNum, PGPNum uint32
	Waits         string // what the resize is waiting for, such as "for 3 PGs to become active"
	Unblock       string // command that unblocks the resize, if an operator blocked it
}

// maxSplitWork limits the splitWork that one step may cause on any OSD, because all writes on that OSD wait during a
// split. One unit of work takes about a microsecond.
const maxSplitWork = 20_000

// splitWork estimates the cost of splitting a PG replica, where one unit is the cost of counting one object. A split
// counts every object, and rewrites the stored results of recent requests that belong to the child PG, which is about
// half of them. Writing a result costs about four units, so each stored result adds two units on average.
func splitWork(objects, writes uint64) uint64 {
	const maxResults = 10_000 // maximum number of request results that a PG stores (protocol 9.1)
	return objects + 2*min(writes, maxResults)
}

// NextStep returns the next step of a pool that is resizing. It depends only on the map and the reports, so a new
// leader continues where the last one stopped.
func (v *View) NextStep(pool *osdmap.Pool) Step {
	step := Step{PGNum: pool.PGNum, PGPNum: pool.PGPNum}
	if pool.Flags&osdmap.PoolNoPGChange != 0 {
		step.Waits = "while the pool has the flag nopgchange"
		step.Unblock = "zeph pool set POOL nopgchange false"
		return step
	}
	inactive := 0
	for seed := range pool.PGNum {
		if !v.isActive(osdmap.PGID{Pool: pool.ID, Seed: seed}) {
			inactive++
		}
	}
	if inactive > 0 {
		step.Waits = "for " + units.CountText(inactive, "PG") + " to become active"
		return step
	}
	goal := min(pool.TargetPGPNum(), pool.PGNum)
	if step.PGNum = v.nextPGNum(pool, pool.PGPNum == goal); step.PGNum > pool.PGNum {
		return step
	}
	for _, f := range []osdmap.Flags{osdmap.FlagNoRebalance, osdmap.FlagNoBackfill} {
		if v.Map.Has(f) {
			step.Waits, step.Unblock = fmt.Sprintf("while the flag %v is set", f), fmt.Sprintf("zeph flag unset %v", f)
			return step
		}
	}
	moving, budget := v.MoveBudget()
	if step.PGPNum = v.nextPGPNum(pool, goal, moving, budget); step.PGPNum == pool.PGPNum {
		step.Waits = fmt.Sprintf("for %s to move", units.SizeText(moving))
	}
	return step
}

// isActive reports whether a PG's primary has reported it active in the current interval.
func (v *View) isActive(pg osdmap.PGID) bool {
	state := v.PGState(pg)
	return status.HasState(state, "active") && !status.HasState(state, "stale")
}

// nextPGNum returns the highest pg_num that the pool can reach in one step. It is at most the next power of two, so
// that no PG splits twice in a step.
//
// Child PGs start on their parents' OSDs, so the step stops when one of those OSDs reaches mon_max_pg_per_osd.
// Splitting resumes once raising pgp_num has spread the children out. If pgp_num has already caught up with pg_num, the
// limit is relaxed slightly. Otherwise the resize could stall, because the command that requested it only checked the
// average PG count per OSD, and CRUSH always leaves some OSDs above the average.
func (v *View) nextPGNum(pool *osdmap.Pool, caughtUp bool) uint32 {
	goal := min(pool.TargetPGNum(), 1<<bits.Len32(pool.PGNum))
	if goal == pool.PGNum {
		return goal
	}
	replicas := make(map[osdmap.OSDID]int)
	for p := range v.Map.Pools() {
		for _, mapping := range v.Mappings.Table.Pool(p.ID) {
			for _, id := range holders(&mapping) {
				replicas[id]++
			}
		}
	}
	limit := v.Settings.MaxPGsPerOSD
	if caughtUp && len(replicas) > 0 {
		limit = max(limit, slices.Max(slices.Collect(maps.Values(replicas)))+limit/10+1)
	}
	work := make(map[osdmap.OSDID]uint64)
	n := pool.PGNum
	for ; n < goal; n++ {
		parent := pool.PGOf(n)
		mapping, _ := v.Mappings.Table.PG(parent)
		for _, id := range holders(&mapping) {
			replicas[id]++
			work[id] += splitWork(v.PGs[parent].Objects, v.PGs[parent].Version.Seq)
			if replicas[id] > limit || (work[id] > maxSplitWork && n > pool.PGNum) {
				return n
			}
		}
	}
	return n
}

// holders returns the OSDs that are in a PG's up set or acting set.
func holders(m *placement.Mapping) []osdmap.OSDID {
	all := slices.Concat(m.Up, m.Acting)
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(id osdmap.OSDID) bool { return id == osdmap.NoOSD })
}

// MoveBudget returns the number of bytes waiting to be copied across the cluster, and the limit on that number:
// target_max_misplaced_ratio times the total size of all replicas.
func (v *View) MoveBudget() (moving, budget uint64) {
	var all uint64
	for pool := range v.Map.Pools() {
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			p := v.PGs[pg]
			if p == nil {
				continue
			}
			all += p.shardBytes(&pool) * uint64(pool.Size)
			holding := mapping.Acting
			if !v.isActive(pg) {
				holding = p.Acting // the PG may have been remapped since its last report and have no pg_temp yet
			}
			moving += max(p.spaceToRecover(), p.shardBytes(&pool)*v.newcomers(mapping.Up, holding))
		}
	}
	hi, lo := bits.Mul64(all, uint64(v.Settings.MaxMisplaced))
	budget, _ = bits.Div64(hi, lo, uint64(osdmap.Whole))
	return moving, budget
}

// newcomers counts the OSDs in want that are up and not in have.
func (v *View) newcomers(want, have []osdmap.OSDID) uint64 {
	n := uint64(0)
	for _, id := range want {
		if v.Map.IsUp(id) && !slices.Contains(have, id) {
			n++
		}
	}
	return n
}

// nextPGPNum returns the value closest to goal that pgp_num can take without the bytes to be copied exceeding the
// budget. If nothing is being copied, it remaps at least one PG, regardless of that PG's size.
func (v *View) nextPGPNum(pool *osdmap.Pool, goal uint32, moving, budget uint64) uint32 {
	trial := *pool
	var scratch placement.Scratch
	costs := make(map[uint32]uint64) // by seed; a large step can remap a PG more than once
	for trial.PGPNum != goal {
		reached, before := trial.PGPNum, moving
		if goal > reached {
			trial.PGPNum++
		} else {
			trial.PGPNum--
		}
		// Changing pgp_num by one changes the placement seed of the PG at the pgp_num boundary, and of all PGs that
		// were split from that PG.
		first := min(reached, trial.PGPNum)
		for seed := first; seed < pool.PGNum; seed += 1 << bits.Len32(first) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: seed}
			if size := v.PGs[pg].shardBytes(pool); size > 0 {
				now, _ := v.Mappings.Table.PG(pg)
				cost := size * v.newcomers(v.Mappings.Table.Mapper().Map(&scratch, &trial, pg).Raw, now.Acting)
				moving, costs[seed] = moving-costs[seed]+cost, cost
			}
		}
		if moving > max(budget, before) && before > 0 {
			return reached
		}
	}
	return goal
}

// Resizes returns the progress of the pools that are resizing.
func (v *View) Resizes() []status.Resize {
	var list []status.Resize
	for p := range v.Map.Pools() {
		if !p.Resizing() {
			continue
		}
		step := v.NextStep(&p)
		list = append(list, status.Resize{
			Pool: p.Name, PoolID: p.ID,
			PGNum: p.PGNum, PGNumTarget: p.TargetPGNum(), PGPNum: p.PGPNum, PGPNumTarget: p.TargetPGPNum(),
			Waits: step.Waits, Next: step.Unblock,
			Seconds: int64((v.Now.Mono - max(v.Since, v.resizedAt[p.ID])) / time.Second),
		})
	}
	return list
}

// noteResizes records which pools have advanced their resize since the previous map.
func (s *State) noteResizes(m *osdmap.Map, now time.Duration) {
	maps.DeleteFunc(s.resizedAt, func(id osdmap.PoolID, _ time.Duration) bool {
		p, _ := m.Pool(id)
		return !p.Resizing()
	})
	for pool := range m.Pools() {
		was, known := s.updated.Pool(pool.ID)
		if !known {
			continue
		}
		if pool.Resizing() && (!was.Resizing() || pool.PGNum != was.PGNum || pool.PGPNum != was.PGPNum) {
			s.resizedAt[pool.ID] = now
		}
		s.splitPGs(&was, &pool, s.updated.Epoch()+1)
	}
}

// splitPGs divides the statistics of each PG that has split between the parent and its children, as an estimate until
// their primaries report. Without the estimate, the pool's usage would briefly be wrong and could appear to exceed its
// quota.
func (s *State) splitPGs(was, pool *osdmap.Pool, earliest osdmap.Epoch) {
	parts := make(map[osdmap.PGID][]uint32)
	for seed := was.PGNum; seed < pool.PGNum; seed++ {
		parts[was.PGOf(seed)] = append(parts[was.PGOf(seed)], seed)
	}
	for parent, children := range parts {
		whole := s.PGs[parent]
		if whole == nil {
			continue
		}
		for i, seed := range append(children, parent.Seed) {
			part := *whole
			part.PG.Seed, part.splitAt = seed, earliest
			if seed != parent.Seed {
				part.IO = status.IOTotal{}
			}
			for _, n := range []*uint64{
				&part.Objects, &part.Bytes, &part.OmapBytes, &part.Degraded, &part.Misplaced,
				&part.Unfound, &part.Damaged, &part.ToRecover, &part.Clones, &part.CloneBytes, &part.CloneOmapBytes,
				&part.Unreadable.Corrupt, &part.Footprint,
			} {
				// adding i spreads the remainder, so the shares sum to the original count
				*n = (*n + uint64(i)) / uint64(len(children)+1)
			}
			pg := osdmap.PGID(part.PG)
			s.cleanEpochs.replace(s.PGs[pg], &part)
			s.PGs[pg] = &part
		}
	}
}
