package sim

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core/balance"
	"zeph/internal/sim/operations"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/store"
)

const (
	doesNotSettle = "the cluster does not settle"
	endsUneven    = "the cluster ends uneven"
	leavesLitter  = "something useless remains"

	roomyDisk   = 1 << 40
	settleLimit = time.Hour // for all movement, however slowly the scenario lets it go
	// A cluster has come to rest once it has made no epoch and copied nothing for this many rounds of the balancer. That
	// is too short for an imbalance that the balancer puts down to writes.
	quietRounds = 8
	// patientRounds is the same while an OSD is out and expected back, so that its upmaps pin PGs (protocol 22.8).
	patientRounds = 30 + quietRounds
	// throttlePause is added while a PG is copying, because osd_recovery_max_bytes can make it pause after a large batch.
	throttlePause = time.Minute
	mostAdvice    = 10 // commands that health may advise before the cluster has to be clean
)

// generateScenario gives the options the scenario that Operator asks for, unless they have one.
func (o *Options) generateScenario() {
	if o.Operator && o.Scenario == nil {
		o.Scenario = operatorScenario(o.Seed)
	}
}

// operatorScenario returns the scenario of Options.Operator.
func operatorScenario(seed uint64) *scenario.Scenario {
	s, err := scenario.Parse("the generated operator", operations.Scenario(seed))
	if err != nil {
		panic("sim: " + err.Error())
	}
	return s
}

// settling checks how a cluster comes to rest after a scenario's steps. It looks at the map, the disks and health, and
// never asks the balancer what it thinks. The methods of a nil value do nothing.
type settling struct {
	*findings
	operator *operator
	moved    movement
	usesPlan bool // a step has turned the balancer on, and none has turned it off
}

func (r *Running) startSettling() {
	if r.c.cfg.End == scenario.Settled {
		r.settling = &settling{findings: r.findings, operator: r.operator}
		r.settling.moved.start(r.c)
		r.settling.giveRoom()
	}
}

// giveRoom keeps giving a size to the disks that have none, because the balancer is patient only if it knows of ample room.
func (s *settling) giveRoom() {
	for _, o := range s.c.osds {
		if o.Store().Stats().Size == 0 {
			o.Store().SetSize(roomyDisk)
		}
	}
	s.c.w.After(pollInterval, s.giveRoom)
}

// noteStep is called before each step is taken.
func (s *settling) noteStep(step *scenario.Step) {
	if s == nil {
		return
	}
	if step.Do == "balancer" {
		s.usesPlan = step.To == "on" && step.For == 0 && step.Until == nil
	}
	s.moved.noteStep(step)
}

func (s *settling) check() {
	if s == nil || !s.awaitClean() {
		return
	}
	table, err := placement.NewTable(s.c.state().Map())
	if err != nil {
		panic("sim: " + err.Error())
	}
	s.checkLitter(table)
	if s.usesPlan {
		s.checkEven(table)
		s.checkEmptiest(table)
		s.checkHolds(table)
		s.moved.check(s.findings)
	}
}

// awaitClean waits until the cluster rests, and follows health's advice until it does so with all PGs clean.
func (s *settling) awaitClean() bool {
	var followed []string
	for len(followed) <= mostAdvice {
		if !s.awaitRest() {
			s.violation(doesNotSettle, fmt.Sprintf("it still makes epochs or copies data after %v", settleLimit))
			return false
		}
		if s.c.allClean() && len(s.c.resizingPools()) == 0 {
			return true
		}
		command := s.followAdvice(followed)
		if command == "" {
			break
		}
		followed = append(followed, command)
	}
	health, _ := lookAtLeader[*status.Status](s.c, "status")
	problems := append([]string{s.c.uncleanPGs()}, s.c.resizingPools()...)
	for _, check := range health.Health.Checks {
		problems = append(problems, "health says "+check.Summary)
	}
	for _, command := range followed {
		problems = append(problems, "it did not help to run "+command)
	}
	s.violation(doesNotSettle, strings.Join(problems, "; "))
	return false
}

// awaitRest runs the cluster until nothing has happened for a while.
func (s *settling) awaitRest() bool {
	c := s.c
	interval := c.cfg.BalancerInterval
	if interval == 0 {
		interval = 10 * time.Second
	}
	isCopying := func(id osdmap.PGID) bool {
		state := c.pgState(id)
		return scenario.HasWord(state, "backfilling") || scenario.HasWord(state, "recovering")
	}
	for end, since := c.w.now+settleLimit, c.w.now; c.w.now < end && !c.w.halted; {
		epoch, sent := c.state().Epoch(), maps.Clone(s.moved.sent)
		c.w.Run(c.w.now + time.Second)
		if c.state().Epoch() != epoch || !maps.Equal(s.moved.sent, sent) {
			since = c.w.now
		}
		quiet := quietRounds * interval
		if slices.ContainsFunc(c.osds, isDead) {
			quiet = patientRounds*interval + c.cfg.DownOut
		}
		if slices.ContainsFunc(c.allPGs(), isCopying) {
			quiet += throttlePause
		}
		if c.w.now-since >= quiet {
			return true
		}
	}
	return false
}

// followAdvice runs the first command that health advises and that the operator knows, and returns it. It returns "" if
// there is none that has not been tried.
func (s *settling) followAdvice(tried []string) string {
	health, err := lookAtLeader[*status.Status](s.c, "status")
	if err != nil {
		return ""
	}
	for _, check := range health.Health.Checks {
		for _, command := range check.Commands {
			if name, args := s.monitorCommand(strings.Fields(command.Text)); name != "" && !slices.Contains(tried, command.Text) {
				s.operator.story.narrate("sim", "as health advises, the operator runs "+command.Text)
				s.operator.runCommand(name, args...)
				return command.Text
			}
		}
	}
	return ""
}

// monitorCommand translates an advised command line. The name is empty if the command only looks at the cluster, or is
// not one that changes placement.
func (s *settling) monitorCommand(words []string) (name string, args []string) {
	if len(words) < 4 || words[0] != "zeph" {
		return "", nil
	}
	switch name = words[1] + " " + words[2]; name {
	case "crush move":
		// The operator knows where the host stands: hosts take turns in three racks, as the generated ones do.
		host, _ := strconv.Atoi(strings.TrimPrefix(words[3], "h"))
		location := strings.Replace(strings.Join(words[4:], " "), "NAME", fmt.Sprint("r", host%3), 1)
		return name, []string{"name", words[3], "location", location}
	case "crush tries":
		return name, []string{"tries", words[3]}
	case "flag unset":
		return name, []string{"flag", words[3]}
	case "osd out", "osd in":
		return name, []string{"ids", strings.Join(words[3:], ",")}
	}
	return "", nil
}

// checkLitter checks that no pg_temp, upmap or replica remains that serves no purpose.
func (s *settling) checkLitter(table *placement.Table) {
	m := table.Map()
	for pg, osds := range m.AllPGTemps() {
		s.violation(leavesLitter, fmt.Sprintf("pg %v has the pg_temp %v", pg, osds))
	}
	for pg, items := range m.AllUpmapItems() {
		at, _ := table.PG(pg)
		mapping := table.Mapper().Upmapped(pg, at.Raw)
		isIdle := func(item osdmap.UpmapItem) bool { return !slices.Contains(mapping, item.To) }
		if problem := ruleProblem(table, pg); problem != "" {
			s.violation(breaksItsRule, fmt.Sprintf("pg %v: %s", pg, problem))
		} else if slices.ContainsFunc(items, isIdle) && !slices.ContainsFunc(s.c.osds, isDead) { // otherwise it may be dormant
			s.violation(leavesLitter, fmt.Sprintf("pg %v on %v has the upmap %v, which has no effect", pg, mapping, items))
		}
	}
	for id, o := range s.c.osds {
		pgs, _ := o.Store().PGs()
		for _, pg := range pgs {
			at, exists := table.PG(pg)
			if o.Up() && exists && !slices.Contains(at.Up, osdmap.OSDID(id)) {
				s.violation(leavesLitter, fmt.Sprintf("%s has a stray replica of pg %v", o.name, pg))
			}
		}
	}
}

// checkEven checks that a new plan could not relieve the fullest OSD by more than the balancer's hysteresis (22.4).
func (s *settling) checkEven(table *placement.Table) {
	in := balance.Input{Table: table, Bytes: s.c.replicaBytes}
	plan := balance.NewSearch(in, balance.Options{}).Run(math.MaxInt)
	const tolerance = balance.Deviation(balance.DefaultTolerance)
	for i, before := range plan.Before.Groups {
		now, possible := before.Fullest.Deviation, plan.After.Groups[i].Fullest.Deviation
		if now > max(possible, tolerance)+tolerance {
			s.violation(endsUneven, fmt.Sprintf("%v rests at %v, but a new plan reaches %v", before.Fullest.ID, now, possible))
		}
	}
}

// checkEmptiest checks that a new plan could not fill the emptiest OSD from one that is much fuller (22.10).
func (s *settling) checkEmptiest(table *placement.Table) {
	in := balance.Input{Table: table, Bytes: s.c.replicaBytes}
	plan := balance.NewSearch(in, balance.Options{Tolerance: widestGap}).Run(math.MaxInt)
	for i, before := range plan.Before.Groups {
		now, possible := before.Emptiest.Deviation, plan.After.Groups[i].Emptiest.Deviation
		if now < possible-balance.Deviation(hysteresis) {
			s.violation(endsUneven, fmt.Sprintf("%v rests at %v, but a new plan reaches %v", before.Emptiest.ID, now, possible))
		}
	}
}

// replicaBytes returns the size of one replica or shard of a clean PG, as its primary stores it.
func (c *Cluster) replicaBytes(pg osdmap.PGID) uint64 {
	var state store.PGState
	if primary := c.mapping(pg).ActingPrimary; primary != osdmap.NoOSD {
		state, _ = c.osds[primary].Store().PG(pg)
	}
	pool, _ := c.state().Map().Pool(pg.Pool)
	return state.Stats.Bytes / uint64(max(pool.K, 1)) // a shard has the size of its whole object
}
