package sim

import (
	"cmp"
	"fmt"
	"iter"
	"strings"
	"time"

	"zeph/pkg/mon"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/status"
)

// holds reports whether a condition holds now.
func (c *Cluster) holds(cond *scenario.Condition) bool { return cond.Holds(presentState{c}) }

// presentState adapts a cluster to scenario.State.
type presentState struct{ c *Cluster }

func (s presentState) PGState(pg string) string {
	if id, ok := s.c.parsePG(pg); ok {
		return s.c.pgState(id)
	}
	return ""
}

func (s presentState) PGStates() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, id := range s.c.allPGs() {
			if !yield(s.c.pgState(id)) {
				return
			}
		}
	}
}

func (s presentState) IsUp(osd int) bool { return s.c.state().Map().IsUp(osdmap.OSDID(osd)) }

func (s presentState) IsIn(osd int) bool { return s.c.state().Map().IsIn(osdmap.OSDID(osd)) }

func (s presentState) HealthCodes() (codes []string, known bool) {
	return s.c.story.health.codes, s.c.story.health.known
}

func (s presentState) AllResized() bool { return len(s.c.resizingPools()) == 0 }

func (s presentState) BalancerState() string { return s.c.balancerStatus().State }

// resizingPools describes the pools that have not yet reached their target pg_num and pgp_num.
func (c *Cluster) resizingPools() []string {
	var all []string
	for p := range c.state().Map().Pools() {
		if p.Resizing() {
			all = append(all, fmt.Sprintf("pool %s has pg_num %d of %d and pgp_num %d of %d",
				p.Name, p.PGNum, p.TargetPGNum(), p.PGPNum, p.TargetPGPNum()))
		}
	}
	return all
}

// balancerStatus returns the status of the leader's balancer. The state is empty if there is no leader.
func (c *Cluster) balancerStatus() *status.Balancer {
	if leader := c.log.servingLeader(); leader != nil {
		if b, err := leader.Core().(*mon.Core).Look("balancer status"); err == nil {
			return b.(*status.Balancer)
		}
	}
	return &status.Balancer{Reason: "no monitor leads"}
}

// describeState describes the current state of whatever the condition refers to.
func (c *Cluster) describeState(cond *scenario.Condition) string {
	switch cond.Of {
	case "pg":
		id, _ := c.parsePG(cond.PG)
		return "it is " + c.pgState(id)
	case "pgs":
		if text := c.uncleanPGs(); text != "" {
			return text
		}
		return "all are active+clean"
	case "pools":
		return cmp.Or(strings.Join(c.resizingPools(), "; "), "all are resized")
	case "balancer":
		b := c.balancerStatus()
		return "it is " + cmp.Or(b.State, "unknown") + ": " + b.Reason
	case "osd":
		o, _ := c.state().Map().OSD(osdmap.OSDID(cond.OSD))
		return fmt.Sprintf("up %v, weight %v", o.Up, o.Weight)
	}
	return fmt.Sprintf("health says %v", c.story.health.codes)
}

// judgeExpectations checks the scenario's expectations against the run.
func (c *Cluster) judgeExpectations() {
	w := &c.observed
	share := scenario.Percent(100_00)
	if w.lookCount > 0 {
		share = scenario.Percent(100_00 * w.activeLooks / w.lookCount)
	}
	for i := range c.cfg.Expect {
		e := &c.cfg.Expect[i]
		o := scenario.Outcome{Healing: c.healing, Active: share, Gap: w.gap}
		was := "every PG was active for " + share.String() + " of the fault phase"
		switch e.Kind {
		case scenario.Healthy:
			was = "every PG was clean " + c.healing.Round(time.Millisecond).String() + " after the faults"
		case scenario.NoGapOver, scenario.GapOver:
			was = "the longest gap was " + w.gap.Round(time.Millisecond).String()
		case scenario.HealthSays:
			o.Warned, was = c.story.health.claimMet[i], "health did not report that code at that time"
		}
		if !e.Holds(o) {
			c.violation("not as expected", e.String()+": "+was)
		}
	}
}
