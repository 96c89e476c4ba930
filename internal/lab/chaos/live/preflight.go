package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// snapshot is the cluster's state as the monitors report it.
type snapshot struct {
	m    *osdmap.Map
	mons *status.MonList
	pgs  *status.PGList
	use  *status.OSDDF
}

func (c *Cluster) snapshot(ctx context.Context) (*snapshot, error) {
	s := &snapshot{}
	var err error
	if s.m, err = c.leadersMap(ctx); err != nil {
		return nil, err
	}
	if s.mons, err = targets.Query[status.MonList](ctx, c.admin, "mon ls", nil); err != nil {
		return nil, err
	}
	if s.pgs, err = targets.Query[status.PGList](ctx, c.admin, "pg ls", nil); err != nil {
		return nil, err
	}
	s.use, err = targets.Query[status.OSDDF](ctx, c.admin, "osd df", nil)
	return s, err
}

// leadersMap returns an osdmap with every change that was committed before the call. A follower's may lack the latest.
func (c *Cluster) leadersMap(ctx context.Context) (*osdmap.Map, error) {
	if _, err := c.freshMap(ctx); err != nil {
		return nil, err
	}
	leader, err := targets.Query[status.Status](ctx, c.admin, "status", nil)
	if err != nil {
		return nil, err
	}
	m, err := c.admin.Map(ctx, client.MapOptions{AtLeast: leader.Epoch})
	if err != nil {
		return nil, err
	}
	return m, c.checkIdentity(m)
}

// A cluster that has just started, or has just got a pool, has settleTime to activate its PGs.
const (
	settleTime     = 30 * time.Second
	settleInterval = 200 * time.Millisecond
)

// preflight returns the cluster's state if the scenario may run on it.
func (c *Cluster) preflight(ctx context.Context) (*snapshot, error) {
	for end := time.Now().Add(settleTime); ; {
		s, err := c.snapshot(ctx)
		if err != nil {
			return nil, err
		}
		if err := checkOnlyRun(s.m, c.PoolIDs()); err != nil {
			return nil, err
		}
		err = s.checkHealth()
		if err == nil {
			return s, errors.Join(s.checkRoom(c.workloadBytes()), s.checkRedundancy(c.PoolIDs()))
		}
		if !s.isSettling() || time.Now().After(end) {
			return nil, fmt.Errorf("%w; a run needs a healthy cluster: see zeph health detail", err)
		}
		if err := lab.Sleep(ctx, settleInterval); err != nil {
			return nil, err
		}
	}
}

// obstructingFlags keep a cluster from serving clients, from noticing a fault or from recovering.
const obstructingFlags = osdmap.FlagPause | osdmap.FlagNoUp | osdmap.FlagNoDown | osdmap.FlagNoIn |
	osdmap.FlagNoBackfill | osdmap.FlagNoRecover | osdmap.FlagFull | osdmap.FlagNearFull

func (s *snapshot) checkHealth() error {
	for _, mon := range s.mons.Mons {
		if !isInQuorum(&mon) {
			return cause.Errorf(record.NoReply, "mon.%s is not in the quorum", mon.Name)
		}
	}
	if flags := s.m.Flags() & obstructingFlags; flags != 0 {
		return fmt.Errorf("the cluster has the flag %v", flags)
	}
	for id := range s.m.OSDs() {
		if s.m.IsIn(id) && s.m.IsDown(id) {
			return cause.Errorf(record.NoReply, "%v is down", id)
		}
	}
	if _, size := poolShape(s.m); size == 0 {
		return errors.New("no CRUSH rule can place a replica on an OSD")
	}
	for i := range s.pgs.PGs {
		if pg := &s.pgs.PGs[i]; !isClean(pg) {
			return fmt.Errorf("pg %s of pool %s is %s", pg.PG, pg.Pool, pg.State)
		}
	}
	if !s.pgs.Known {
		return errors.New("some OSDs have not reported to the monitors")
	}
	return nil
}

func isInQuorum(mon *status.Mon) bool { return mon.Leader || (mon.Heard && mon.Voter) }

func isIntact(pg *status.PG) bool {
	return !scenario.HasWord(pg.State, "inconsistent") && pg.Damaged+pg.Unfound+pg.InDoubt == 0
}

func isClean(pg *status.PG) bool {
	has := func(word string) bool { return scenario.HasWord(pg.State, word) }
	isCurrent := pg.Epoch >= pg.Interval
	return has("active") && has("clean") && isIntact(pg) && isCurrent
}

// A run waits for a PG that is in one of startingStates, or has been in its state for less than briefState.
var startingStates = []string{"unknown", "peering", "activating"}

const briefState = 5 * time.Second

// isSettling reports whether the cluster may be about to become healthy without the user's help.
func (s *snapshot) isSettling() bool {
	for id := range s.m.OSDs() {
		if s.m.IsIn(id) && s.m.IsDown(id) {
			return false
		}
	}
	return !s.pgs.Known || slices.ContainsFunc(s.pgs.PGs, func(pg status.PG) bool {
		isStarting := slices.ContainsFunc(startingStates, func(word string) bool { return scenario.HasWord(pg.State, word) })
		isNew := time.Duration(pg.Seconds)*time.Second < briefState
		return !isClean(&pg) && (isStarting || isNew)
	})
}

// checkRedundancy rejects a cluster in which one OSD holds the only copy of some of the user's data.
func (s *snapshot) checkRedundancy(own []osdmap.PoolID) error {
	for p := range s.m.Pools() {
		hasData := slices.ContainsFunc(s.pgs.PGs, func(pg status.PG) bool { return pg.Pool == p.Name && pg.Objects > 0 })
		if p.Size <= p.ReadsNeed() && hasData && !slices.Contains(own, p.ID) {
			return fmt.Errorf("pool %s has no redundancy, so a fault would hit the only copy of its objects; "+
				"to add a replica: zeph pool set %s size 2", p.Name, shell.Quote(p.Name))
		}
	}
	return nil
}

// warnings describes the pools that a single OSD's fault affects more than users may expect.
func (s *snapshot) warnings() (lines []string) {
	for p := range s.m.Pools() {
		switch {
		case p.MinSize >= p.Size:
			lines = append(lines, fmt.Sprintf("pool %s has min_size %d of %d, so it blocks while an OSD is down",
				p.Name, p.MinSize, p.Size))
		case p.MinSize <= p.ReadsNeed():
			lines = append(lines, fmt.Sprintf("pool %s has min_size %d, so writes during a fault may have no redundancy",
				p.Name, p.MinSize))
		}
	}
	return lines
}

// checkSteps returns an error if a step names something that the cluster does not have or that is not the run's, or if
// it relies on another topology.
func (c *Cluster) checkSteps(s *snapshot) error {
	layout := &scenario.Layout{}
	for _, d := range c.daemons {
		if d.IsOSD() {
			layout.OSDs = append(layout.OSDs, scenario.OSD{Name: d.Name, Location: d.Location})
		}
	}
	for i := range c.scenario.Steps {
		step := &c.scenario.Steps[i]
		if err := c.checkStep(s.m, layout, step); err != nil {
			return fmt.Errorf("scenario %s: step %d, %v: %w", c.scenario.Name, i+1, step, err)
		}
	}
	f, err := newForecast(s.m, layout, c.scenario)
	if err != nil {
		return err
	}
	if err := f.checkConditions(c.scenario); err != nil {
		return err
	}
	return checkSpares(s.m, layout, c.scenario)
}

// namingSelectors lists the kinds of selectors whose daemons are known before the run.
var namingSelectors = []scenario.SelectorKind{scenario.OneOSD, scenario.OneMon, scenario.Host, scenario.Rack}

func (c *Cluster) checkStep(m *osdmap.Map, layout *scenario.Layout, step *scenario.Step) error {
	selectors := slices.Concat(step.Selectors(), step.From)
	for _, cond := range []*scenario.Condition{step.When, step.Until, step.That} {
		if cond != nil && cond.Of == "osd" {
			selectors = append(selectors, scenario.Selector{Kind: scenario.OneOSD, N: cond.OSD})
		}
	}
	for _, selector := range selectors {
		if !slices.Contains(namingSelectors, selector.Kind) {
			continue
		}
		names := layout.Select(selector)
		if len(names) == 0 || c.members[names[0]].store == "" {
			return cannot("the cluster has no running %v; it has %s; zeph osd tree shows the hosts and racks",
				selector, strings.Join(c.members.names(), ", "))
		}
		for id := range m.OSDs() {
			setsWeight := step.Do == "in" || step.Do == "reweight"
			if setsWeight && m.IsOut(id) && slices.Contains(names, id.String()) {
				return cannot("%v was marked out before the run, and stays out", id)
			}
		}
	}
	if step.Do != "pool" {
		return nil
	}
	if _, exists := m.PoolNamed(step.Pool); exists {
		return cannot("a run does not change your pools; omit the key pool to change the workload's")
	}
	if _, size := poolShape(m); max(step.Size, step.Min) > size {
		return cannot("the workload's pool has size %d on this cluster", size)
	}
	return nil
}
