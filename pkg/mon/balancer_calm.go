package mon

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/balance"
	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// patienceRounds is how many times balancer_interval an imbalance must last, if nothing makes it urgent.
const patienceRounds = 30

// calm keeps the balancer from chasing the sizes of PGs while objects come and go (protocol 22.7).
type calm struct {
	isKnown bool        // false until a new leader has looked at its predecessor's last epochs
	settled *osdmap.Map // the map for which the balancer last finished; nil while it has to catch up with a change

	overSince map[osdmap.OSDID]time.Duration // since when each OSD has been too far above its share
}

// unsettle makes the balancer act on any imbalance, until it has finished.
func (c *calm) unsettle() { c.isKnown, c.settled = true, nil }

// inherit decides whether a new leader has work to finish.
func (c *calm) inherit(st *State, v *soft.View) {
	c.isKnown = true
	for range v.Map.AllPGTemps() {
		return
	}
	since := v.Now.Wall - osdmap.UnixMilli(st.patience().Milliseconds())
	for e := st.Epoch(); e > 0; e-- {
		b, _ := st.Change(e)
		change, err := osdmap.DecodeChange(b)
		if err != nil || change.Modified < since {
			break
		}
		if changesShares(change) {
			return
		}
	}
	c.settled = v.Map
}

func (s *State) patience() time.Duration { return patienceRounds * s.duration("balancer_interval") }

// isSettled reports whether a map has the weights and rules for which the balancer last finished. That is true again
// after a reboot, unless the balancer has adapted to the host's absence.
func (c *calm) isSettled(m *osdmap.Map) bool {
	if c.settled == nil || c.settled.Crush() != m.Crush() || !slices.Equal(c.settled.Weights(), m.Weights()) {
		return false
	}
	for p := range m.Pools() {
		was, existed := c.settled.Pool(p.ID)
		if existed && (was.Rule != p.Rule || was.Size != p.Size || was.PGPNum != p.PGPNum) {
			return false
		}
	}
	return true
}

// observe notes which OSDs are too full, and returns for how long the first of them has been. An OSD stays on the list
// until it is within the tolerance.
func (c *calm) observe(v *soft.View, report *balance.Report, r *rest, tolerance balance.Deviation) time.Duration {
	before := c.overSince
	c.overSince = make(map[osdmap.OSDID]time.Duration)
	var longest time.Duration
	for _, o := range report.OSDs {
		since, wasOver := before[o.ID]
		if !wasOver {
			since = v.Now.Mono
		}
		if r.isExceeded(o, tolerance) || (wasOver && o.Deviation > max(r.deviations[o.ID], tolerance)) {
			c.overSince[o.ID] = since
			longest = max(longest, v.Now.Mono-since)
		}
	}
	return longest
}

// hasAmpleRoom reports whether all OSDs are known to stay below two thirds of their limit for recovery.
func hasAmpleRoom(in balance.Input, report *balance.Report) bool {
	return !slices.ContainsFunc(report.OSDs, func(o balance.OSD) bool {
		disk := in.Disks[o.ID]
		return max(disk.Used, o.Load) >= disk.Limit/3*2
	})
}

// restrain limits a round to what cannot wait. That may be nothing, or only new pools, whose PGs are cheapest to move
// while they are empty.
func (b *balancer) restrain(st *State, v *soft.View, r *balanceRound, in balance.Input, report *balance.Report) {
	c := &b.calm
	if hasChaosPool(v.Map) {
		c.overSince = nil // its data will go, however long the run takes
	}
	lasted := c.observe(v, report, &b.rest, balance.Deviation(r.opt.Tolerance))
	r.hasAmpleRoom = hasAmpleRoom(in, report)
	if !b.working {
		c.settled = v.Map
		return
	}
	if !r.hasAmpleRoom || !c.isSettled(v.Map) || lasted >= st.patience() {
		return
	}
	for p := range v.Map.Pools() {
		if _, isOld := c.settled.Pool(p.ID); isOld {
			r.opt.SkipPools = append(r.opt.SkipPools, p.ID)
		} else {
			r.isForNewPools = true
		}
	}
	if !r.isForNewPools {
		b.working, r.opt.SkipPools = false, nil // primaries may still be balanced
		b.report(status.BalancerResting, fmt.Sprintf(
			"the fullest OSD is at %v %s; there is ample room, so data moves only if that lasts for %v",
			report.Fullest(), report.Measure, st.patience()))
	}
}

func hasChaosPool(m *osdmap.Map) bool {
	for p := range m.Pools() {
		if p.Application == status.ChaosApplication {
			return true
		}
	}
	return false
}

// isFinal reports whether the balancer may rest after this round's moves. Another search could find only what has
// changed since, and would find something every time while clients write.
func (r *balanceRound) isFinal() bool {
	isComplete := r.result.Stop == balance.Done || r.result.Stop == balance.Blocked
	return r.hasAmpleRoom && isComplete && !r.result.Redirects && !r.opt.KeepData && r.moving == 0
}
