package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/balance"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/realmap"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// realMap is the state of a run whose scenario has a map.
type realMap struct {
	*realmap.Cluster
	follower *realmap.Follower
	first    *placement.Table // the placement before the first step
	before   *measure.Load    // the workload before the first change
	changes  int              // number of change steps so far

	stopped      []bool // by id, the OSDs that the map or a change has down
	shortAtStart []measure.Shortfall
	dataSets     map[osdmap.PGID]dataSets // never iterated
	down         []osdmap.OSDID           // the OSDs that are down in the map downIn
	downIn       *osdmap.Map
}

// checkMap returns an error if the options cannot be combined with the scenario's map.
func (o *Options) checkMap(s *settings) error {
	switch {
	case s.Map == nil:
		return nil
	case s.Map.Cluster == nil:
		return errors.New("map: its files cannot be read here; use zeph sim run or zeph experiment")
	case o.OSDs != 0 || o.PGs != 0 || o.Objects != 0 || len(o.Strikes) > 0:
		return errors.New("a map cannot be combined with strikes, or with other numbers of OSDs, PGs or objects")
	}
	return nil
}

// useMap prepares a cluster whose nodes exist for the scenario's map, if it has one.
func (c *Cluster) useMap() {
	if c.cfg.Map == nil || c.cfg.Map.Cluster == nil {
		return
	}
	c.real = &realMap{Cluster: c.cfg.Map.Cluster, follower: c.cfg.Map.Cluster.Follow()}
	c.real.dataSets = make(map[osdmap.PGID]dataSets)
	for id, o := range c.real.OSDs {
		c.gone[id] = !o.Runs
	}
	c.real.stopped = slices.Clone(c.gone)
}

// isAbsent reports whether an id has no OSD in a run with a map.
func (c *Cluster) isAbsent(id int) bool { return c.real != nil && c.gone[id] }

// hostName returns the name of a host in results.
func (c *Cluster) hostName(host int) string {
	if c.real != nil {
		return c.real.Hosts[host].Name
	}
	return fmt.Sprint("h", host)
}

// commit makes a change the monitors' next epoch. It bypasses their commands, which can neither choose the ids of pools
// nor make several edits at once.
func (c *Cluster) commit(change *osdmap.Change) error {
	if c.log.servingLeader() == nil {
		return errors.New("the monitors have no quorum")
	}
	entry, err := c.state().EntryFor(change)
	if err != nil {
		return err
	}
	c.log.append(&proposal{command: entry})
	for _, m := range c.log.members {
		m.catchUp()
	}
	return nil
}

// installMap gives a cluster without pools the scenario's map, and reports whether it succeeded.
func (op *operator) installMap() bool {
	c := op.c
	if err := c.commit(c.real.Install(c.state().Map(), uint32(c.cfg.Lease.Milliseconds()))); err != nil {
		op.violation("the cluster does not start", "its map was not installed: "+err.Error())
		return false
	}
	for i := range c.pools {
		c.pools[i].id = c.real.Pools[i].ID
	}
	c.real.first = c.table()
	for _, id := range c.allPGs() {
		c.real.dataSets[id] = dataSets{complete: c.mapping(id).Acting, serving: c.mapping(id).Acting}
	}
	c.log.Tune(func(l *LogConfig) { l.Commit = max(l.Commit, c.epochTime()) })
	return true
}

// finishInstall completes the map once the data has been written, and reports whether it succeeded.
func (op *operator) finishInstall() bool {
	c := op.c
	if c.real == nil {
		return true
	}
	if change := c.real.RestoreMinSizes(c.state().Map()); change != nil {
		if err := c.commit(change); err != nil {
			op.violation("the cluster does not start", "its pools did not get their min_size: "+err.Error())
			return false
		}
		if !c.runUntil(time.Minute, c.allSettled) {
			op.violation("the cluster does not start", "its PGs have not settled after a minute: "+c.uncleanPGs())
			return false
		}
	}
	c.real.shortAtStart = c.shortfalls()
	return true
}

// epochTime returns how long the monitors take to commit an epoch in a run with a map. Every epoch costs the simulator
// time for every PG, and scaled-down PGs finish moving in quick succession, so a large cluster has to batch them. The
// limit is the interval in which Ceph's monitors do that.
func (c *Cluster) epochTime() time.Duration {
	const perPG = 50 * time.Microsecond
	return min(time.Second, perPG*time.Duration(c.real.WhatIf.PGs))
}

// starting is the phase in Progress before Preloading. Only runs with a map report it.
const starting = "starting"

// reportStart reports progress until the preload starts, because a real cluster takes long to boot.
func (r *Running) reportStart() {
	if r.c.real != nil && r.clients.load == nil && !r.c.w.halted {
		r.reportProgress(Progress{Phase: starting, Time: r.c.w.now})
		r.c.w.After(pollInterval, r.reportStart)
	}
}

// change executes a change step.
func (st *stepRun) change(s *scenario.Step) {
	if err := st.applyPlan(s.To); err != nil {
		st.violationOf(Unexpected, "not as expected", fmt.Sprintf("step %s: %v", s, err))
	}
}

func (st *stepRun) applyPlan(plan string) error {
	c := st.c
	if c.real == nil {
		return errors.New("it requires a scenario with a map")
	}
	if c.real.changes == 0 {
		if load := st.gauge.recorder.Change(st.gauge.now()); load.Duration > 0 {
			c.real.before = &load
		}
	}
	c.real.changes++
	change, stop, err := c.real.follower.Next(c.state().Map(), plan)
	if err != nil {
		return err
	}
	for _, id := range stop {
		c.gone[id], c.real.stopped[id] = true, true
		c.osds[id].Crash(false)
	}
	for _, p := range change.Pools {
		edit := scenario.Step{Pool: p.Name, Size: int(p.Size), Min: int(p.MinSize)}
		if p.TargetPGNum() > p.PGNum {
			edit.PGs = int(p.TargetPGNum())
		}
		st.recordPoolChange(&edit)
	}
	if err := c.commit(change); err != nil {
		return err
	}
	// The plan knows nothing of the upmaps that were made during the run.
	moves, m := balance.Review(c.table()), c.state().Map()
	if len(moves) == 0 {
		return nil
	}
	change = m.Next(m.Modified())
	balance.AddTo(change, moves)
	return c.commit(change)
}

// isFollowingMap reports whether a run with a map still has PGs to move or split, even if they hold no data. It gives
// up once the map has not changed for the given time.
func (g *gauge) isFollowingMap(within time.Duration) bool {
	c := g.c
	if c.real == nil || c.w.now >= g.watchUntil+within {
		return false
	}
	return g.unclean > 0 || len(c.resizingPools()) > 0
}

// measureMap completes the result of a run with a map.
func (g *gauge) measureMap() {
	c, r := g.c, g.result
	if c.real == nil {
		return
	}
	given := c.cfg.Map
	r.Map = &measure.Map{
		Bytes: c.real.DataBytes, Scale: given.Scale, Objects: c.cfg.Data.Objects,
		ObjectSize: c.real.MeanSize(given.Scale), Coarse: c.real.IsCoarse(given.Scale),
		Rebuilt: placement.CompareTables(c.real.first, c.table(), nil).Copies,
		Before:  c.real.before, After: g.recorder.SinceChange(g.now()),
		ShortAtStart: c.real.shortAtStart, ShortAtEnd: c.shortfalls(),
	}
	for i, pool := range c.real.Pools {
		if c.real.BytesIn(i) > 0 {
			r.Map.Pools = append(r.Map.Pools, measure.PoolData{
				Name: pool.Name, Objects: c.real.CountIn(i, given.Scale), ObjectSize: c.real.ObjectSize(i),
			})
		}
	}
	if c.real.Space != nil {
		r.Map.Space = c.real.Space(c.state().Map())
	}
	r.Map.Moved.PGs, r.Map.Moved.Copies = c.real.Moved(c.real.first, c.table())
	if len(c.real.Stages) > 1 {
		w := c.real.WhatIf
		r.Map.WhatIf = &measure.Movement{PGs: w.Remapped, Copies: w.Copies, Bytes: w.Bytes}
		r.Map.Differs = c.real.Differences(c.table())
	}
	if r.Recovery != nil && !r.IsRecoveryCut() && len(c.resizingPools()) == 0 {
		r.Map.FullSeconds = new((r.Recovery.Milliseconds()*int64(given.Scale) + 999) / 1000)
	}
	r.Notes = slices.Concat(c.real.Notes, r.Notes)
	if r.RecoveryLoad != nil && given.Scale > 1 {
		const pauses = "a PG pauses when it moves, while the monitors take %v or more for an epoch; " +
			"scaling makes such pauses more frequent, so it overstates unavailability and tail latencies"
		r.Notes = append(r.Notes, fmt.Sprintf(pauses, max(time.Millisecond, c.epochTime().Round(time.Millisecond))))
	}
	for i := range r.Resources {
		var rack int
		owner, kind, _ := strings.Cut(r.Resources[i].Name, " ")
		if _, err := fmt.Sscanf(owner, "r%d", &rack); err == nil && strings.HasPrefix(kind, "uplink") {
			r.Resources[i].Name = c.real.Racks[rack] + " " + kind
		}
	}
}
