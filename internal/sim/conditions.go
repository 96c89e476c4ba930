package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// conditions evaluates a scenario's conditions against the current state of the cluster. It implements scenario.State.
type conditions struct {
	c     *Cluster
	story *story
	admin *client

	pending  bool     // a health request is in flight
	codes    []string // of the last health reply; nil if there was no reply
	known    bool
	claimMet map[int]bool // for each expectation, whether its health code was reported at the expected time
}

// holds reports whether a condition holds now.
func (s *conditions) holds(cond *scenario.Condition) bool { return cond.Holds(s) }

func (s *conditions) PGState(pg string) string {
	if id, ok := s.c.parsePG(pg); ok {
		return s.c.pgState(id)
	}
	return ""
}

func (s *conditions) PGStates() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, id := range s.c.allPGs() {
			if !yield(s.c.pgState(id)) {
				return
			}
		}
	}
}

func (s *conditions) IsUp(osd int) bool { return s.c.state().Map().IsUp(osdmap.OSDID(osd)) }

func (s *conditions) IsIn(osd int) bool { return s.c.state().Map().IsIn(osdmap.OSDID(osd)) }

func (s *conditions) HealthCodes() (codes []string, known bool) { return s.codes, s.known }

func (s *conditions) AllResized() bool { return len(s.c.resizingPools()) == 0 }

func (s *conditions) BalancerState() string { return s.balancerStatus().State }

// balancerStatus returns the status of the leader's balancer. The state is empty if there is no leader.
func (s *conditions) balancerStatus() *status.Balancer {
	if leader := s.c.log.servingLeader(); leader != nil {
		if b, err := leader.Core().(*mon.Core).Look("balancer status"); err == nil {
			return b.(*status.Balancer)
		}
	}
	return &status.Balancer{Reason: "no monitor leads"}
}

// describeState describes the current state of whatever the condition refers to.
func (s *conditions) describeState(cond *scenario.Condition) string {
	switch cond.Of {
	case "pg":
		id, _ := s.c.parsePG(cond.PG)
		return "it is " + s.c.pgState(id)
	case "pgs":
		if text := s.c.uncleanPGs(); text != "" {
			return text
		}
		return "all are active+clean"
	case "pools":
		return cmp.Or(strings.Join(s.c.resizingPools(), "; "), "all are resized")
	case "balancer":
		b := s.balancerStatus()
		return "it is " + cmp.Or(b.State, "unknown") + ": " + b.Reason
	case "osd":
		o, _ := s.c.state().Map().OSD(osdmap.OSDID(cond.OSD))
		return fmt.Sprintf("up %v, weight %v", o.Up, o.Weight)
	}
	return fmt.Sprintf("health says %v", s.codes)
}

// checkExpectations checks the scenario's expectations against the run.
func (r *Running) checkExpectations() {
	w := &r.availability
	share := scenario.Percent(100_00)
	if w.polls > 0 {
		share = scenario.Percent(100_00 * w.activePolls / w.polls)
	}
	for i := range r.c.cfg.Expect {
		e := &r.c.cfg.Expect[i]
		o := scenario.Outcome{Healing: r.healing, Active: share, Gap: w.gap}
		was := "every PG was active for " + share.String() + " of the fault phase"
		switch e.Kind {
		case scenario.Healthy:
			was = "every PG was clean " + r.healing.Round(time.Millisecond).String() + " after the faults"
			if !r.isHealed {
				o.Healing, was = -1, "some PG did not become clean"
			}
		case scenario.NoGapOver, scenario.GapOver:
			was = "the longest gap was " + w.gap.Round(time.Millisecond).String()
		case scenario.HealthSays:
			o.Warned, was = r.conditions.claimMet[i], "health did not report that code at that time"
		}
		if !e.Holds(o) {
			r.findings.unexpected(Violation{Claim: e.Kind, Text: e.String() + ": " + was})
		}
	}
}

// askHealth polls the monitors for the cluster's health twice a second.
func (s *conditions) askHealth() {
	if s.c.faultsEnded {
		return
	}
	every := 500 * time.Millisecond
	if s.c.cfg.IsExperiment() { // the health of thousands of PGs takes long to compute
		every = max(every, 5*s.c.slowPollInterval())
	}
	s.c.w.After(every, s.askHealth)
	if s.pending {
		return
	}
	s.pending = true
	s.admin.command(func(d objecter.Done) {
		s.pending = false
		var reply status.Health
		_, isReply := d.Body.(*wire.CommandReply)
		if d.Err != nil || !isReply || json.Unmarshal(d.Bulk, &reply) != nil || reply.Status == status.Unknown {
			s.noteHealth(nil, false)
			return
		}
		var codes []string
		for i := range reply.Checks {
			codes = append(codes, reply.Checks[i].Code)
		}
		slices.Sort(codes)
		s.noteHealth(codes, true)
	}, "health")
}

// noteHealth records a health reply. known is false if there was no reply or the monitors do not know the health.
func (s *conditions) noteHealth(codes []string, known bool) {
	if known != s.known || !slices.Equal(codes, s.codes) {
		switch {
		case !known:
			s.story.narrate("health", "unknown")
		case len(codes) == 0:
			s.story.narrate("health", "HEALTH_OK")
		default:
			s.story.narrate("health", strings.Join(codes, " "))
		}
	}
	s.codes, s.known = codes, known
	for i := range s.c.cfg.Expect {
		if e := &s.c.cfg.Expect[i]; e.Kind == scenario.HealthSays && slices.Contains(codes, e.Code) && s.holds(&e.While) {
			s.claimMet[i] = true
		}
	}
}
