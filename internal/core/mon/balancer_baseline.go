package mon

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	// patienceRounds is how many times balancer_interval an imbalance must last, if nothing makes it urgent. Dormant
	// upmaps pin their PGs for as long.
	patienceRounds = 30

	// longestRest is the maximum delay before the balancer retries an overfull OSD from which it was unable to move
	// data.
	longestRest = 10 * time.Minute
)

func (s *State) patience() time.Duration { return patienceRounds * s.duration("balancer_interval") }

// baseline is how the balancer left the cluster when it last finished. Comparing the cluster with it keeps the balancer
// from chasing the sizes of PGs while objects come and go (protocol 22.7). With the zero value, it acts on any imbalance.
type baseline struct {
	settled *osdmap.Map // the map for which it finished; nil while it has to catch up with a change

	// Each OSD's deviation at the end of the last search. Without it, an OSD that cannot be brought within the tolerance
	// would make the balancer keep swapping PGs of almost equal size as they grow.
	deviations map[osdmap.OSDID]balance.Deviation
	obstacle   string
	epoch      osdmap.Epoch  // newest epoch for which the deviations are known to be valid
	until      time.Duration // when they expire
	wasPinned  bool          // that search had to leave alone the PGs with dormant upmaps

	// The OSDs that were down during that search, so that it could neither fill nor relieve them (protocol 22.10).
	awaited []osdmap.OSDID

	overSince map[osdmap.OSDID]time.Duration // since when each OSD has been too far from its share
}

// baselineAfter returns the baseline after a round whose plan is part of epoch e.
func baselineAfter(r *balanceRound, e osdmap.Epoch, now time.Duration) *baseline {
	plan := r.result
	b := &baseline{
		settled: r.table.Map(), deviations: make(map[osdmap.OSDID]balance.Deviation), epoch: e, until: now + longestRest,
		wasPinned: plan.Pinned > 0,
	}
	for _, o := range plan.After.OSDs {
		b.deviations[o.ID] = o.Deviation
		if b.settled.IsDown(o.ID) {
			b.awaited = append(b.awaited, o.ID)
		}
	}
	if len(plan.Obstacles) > 0 {
		b.obstacle = plan.Obstacles[0].Reason
	}
	return b
}

// inheritBaseline returns a new leader's baseline, which is the zero value if its predecessor may have left work.
func inheritBaseline(st *State, v *softstate.View) *baseline {
	for range v.Map.AllPGTemps() {
		return new(baseline)
	}
	since := v.Now.Wall - osdmap.UnixMilli(st.patience().Milliseconds())
	for e := st.Epoch(); e > 0; e-- {
		b, _ := st.Change(e)
		change, err := osdmap.DecodeChange(b)
		if err != nil || change.Modified < since {
			break
		}
		if changesShares(change) {
			return new(baseline)
		}
	}
	return &baseline{settled: v.Map}
}

// observe compares the cluster with the baseline, after dropping what is no longer valid of that.
func (b *baseline) observe(st *State, v *softstate.View, in balance.Input, report *balance.Report, opt balance.Options) situation {
	if b.wasPinned && opt.DropDormant {
		*b = baseline{}
	}
	if b.deviations != nil && (v.Now.Mono >= b.until || st.checkPlanEpoch(b.epoch) != nil) {
		b.deviations, b.obstacle = nil, ""
	}
	b.epoch = v.Epoch()
	if hasChaosPool(v.Map) {
		b.overSince = nil // its data will go, however long the run takes
	}
	tolerance := balance.Deviation(opt.Tolerance)
	return situation{
		owes:         st.balancerOwes(),
		isUneven:     slices.ContainsFunc(report.OSDs, func(o balance.OSD) bool { return b.isExceeded(o, tolerance) }),
		hasLasted:    b.noteOverfull(v.Now.Mono, report, tolerance) >= st.patience(),
		isSettled:    b.isSettled(v.Map),
		hasAmpleRoom: hasAmpleRoom(in, report),
		hasNewPools:  b.hasNewPools(v.Map),
	}
}

func (b *baseline) isExceeded(o balance.OSD, tolerance balance.Deviation) bool {
	return o.IsWorse(b.deviations[o.ID], tolerance)
}

// noteOverfull notes which OSDs are too full or starved, and returns for how long the first of them has been. An
// overfull OSD stays on the list until it is within the tolerance.
func (b *baseline) noteOverfull(now time.Duration, report *balance.Report, tolerance balance.Deviation) time.Duration {
	before := b.overSince
	b.overSince = make(map[osdmap.OSDID]time.Duration)
	var longest time.Duration
	for _, o := range report.OSDs {
		since, wasOver := before[o.ID]
		if !wasOver {
			since = now
		}
		if b.isExceeded(o, tolerance) || (wasOver && o.Deviation > max(b.deviations[o.ID], tolerance)) {
			b.overSince[o.ID] = since
			longest = max(longest, now-since)
		}
	}
	return longest
}

// isSettled reports whether a map has the weights and rules for which the balancer last finished. That is true again
// after a reboot, unless the balancer has adapted to the host's absence.
func (b *baseline) isSettled(m *osdmap.Map) bool {
	if b.settled == nil || b.settled.Crush() != m.Crush() || !slices.Equal(b.settled.Weights(), m.Weights()) {
		return false
	}
	for p := range m.Pools() {
		was, existed := b.settled.Pool(p.ID)
		if existed && (was.Rule != p.Rule || was.Size != p.Size || was.PGPNum != p.PGPNum) {
			return false
		}
	}
	return true
}

// oldPools returns the pools of a map that the balancer has finished with.
func (b *baseline) oldPools(m *osdmap.Map) (ids []osdmap.PoolID) {
	for p := range m.Pools() {
		if b.settled == nil {
			break
		}
		if _, isOld := b.settled.Pool(p.ID); isOld {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func (b *baseline) hasNewPools(m *osdmap.Map) bool {
	return len(b.oldPools(m)) < len(slices.Collect(m.Pools()))
}

func (b *baseline) describe(report *balance.Report) string {
	if b.obstacle != "" {
		return fmt.Sprintf("no further move helps (%s): %s", report.Measure, b.obstacle)
	}
	return fmt.Sprintf("the OSDs are balanced (%s); the fullest is at %v", report.Measure, report.Fullest())
}

// hasAmpleRoom reports whether all OSDs are known to stay below two thirds of their limit for recovery.
func hasAmpleRoom(in balance.Input, report *balance.Report) bool {
	return !slices.ContainsFunc(report.OSDs, func(o balance.OSD) bool {
		disk := in.Disks[o.ID]
		return max(disk.Used, o.Load) >= disk.Limit/3*2
	})
}

func hasChaosPool(m *osdmap.Map) bool {
	for p := range m.Pools() {
		if p.Application == status.ChaosApplication {
			return true
		}
	}
	return false
}
