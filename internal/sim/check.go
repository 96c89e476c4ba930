package sim

import (
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// pollInterval is how often the checkers look at the cluster.
const pollInterval = 50 * time.Millisecond

// checker is embedded in each of the checkers that watch a run. It is all they have of the other parts.
type checker struct {
	reporter
	c      *Cluster
	ledger *ledger
	budget allowance
}

// checkers lists the checkers that watch a run. The clients that list, watch or take snapshots check their own
// results, and finalChecker runs at the end.
type checkers struct {
	primaries  *primaryChecker
	replicas   *replicaChecker
	redundancy *redundancyChecker
	durability *durabilityChecker
	contents   *contentChecker
	erasure    *erasureChecker
	needs      *needChecker
	mons       *monChecker
	mappings   *mappingChecker
	limits     *limitChecker
	removals   *removalChecker
	claims     *claimChecker
	once       *onceChecker
}

func newCheckers(base checker, clients removals) *checkers {
	ck := &checkers{
		primaries:  &primaryChecker{checker: base},
		redundancy: &redundancyChecker{checker: base},
		durability: &durabilityChecker{base},
		erasure:    &erasureChecker{base, clients, map[checkedShard]bool{}},
		once:       &onceChecker{base, map[*wire.Step]*watchedWrite{}},
		needs:      &needChecker{base},
		removals:   newRemovalChecker(base),
		mappings:   &mappingChecker{checker: base},
		limits:     &limitChecker{base, map[osdmap.PGID]wire.PGVersion{}},
	}
	ck.contents = &contentChecker{base, ck.erasure, make([][]content, len(base.c.names))}
	ck.replicas = &replicaChecker{checker: base, contents: ck.contents, redundancy: ck.redundancy, maps: map[osdmap.Epoch]*osdmap.Map{}}
	ck.claims = newClaimChecker(base, ck.needs)
	ck.mons = &monChecker{checker: base, mappings: ck.mappings, done: map[wire.Asker]uint64{}}
	return ck
}

// poll checks the invariants, and reports whether every PG is active.
func (ck *checkers) poll() (allActive bool) {
	ck.erasure.checkDecodable()
	allActive = ck.primaries.checkMapsAndPrimaries()
	ck.redundancy.trackCalm()
	ck.replicas.checkReplicas()
	ck.mons.checkCommands()
	ck.removals.checkIDs()
	ck.claims.poll()
	return allActive
}

// findings collects the violations, except those that the fault budget excuses.
type findings struct {
	c          *Cluster
	budget     *budget
	violations []Violation
}

// Violation is a broken invariant or an unmet expectation.
type Violation struct {
	At   time.Duration `json:"at"` // virtual time
	Kind ViolationKind `json:"kind,omitempty"`
	What string        `json:"what"`
	Text string        `json:"text"`

	PG     string `json:"pg,omitempty"` // the affected placement group, if any
	Object string `json:"object,omitempty"`

	Claim    scenario.ClaimKind `json:"claim,omitempty"`     // the kind of expectation that was not met, if any
	LateStep bool               `json:"late_step,omitempty"` // a step's condition did not hold in time
}

// ViolationKind says what a violation means for the verdict of its run.
type ViolationKind string

// The kinds of violations.
const (
	WrongData  ViolationKind = "wrong_data"  // something was lost, corrupted or read incorrectly
	BrokenRule ViolationKind = "broken_rule" // a daemon, the run or another invariant has failed
	Unexpected ViolationKind = "unexpected"  // the cluster did not do what the scenario predicts
	Undecided  ViolationKind = "undecided"   // a history was too hard to check
)

// unexpected records that the cluster did not behave as the scenario predicts.
func (f *findings) unexpected(v Violation) {
	if f.violationOf(Unexpected, "not as expected", v.Text) {
		last := &f.violations[len(f.violations)-1]
		last.Claim, last.LateStep = v.Claim, v.LateStep
	}
}

// violation records a broken rule that does not by itself show wrong data.
func (f *findings) violation(what, text string, about ...subject) (counts bool) {
	return f.violationOf(BrokenRule, what, text, about...)
}

// wrongData records that something was lost, corrupted or read incorrectly.
func (f *findings) wrongData(what, text string, about ...subject) (counts bool) {
	return f.violationOf(WrongData, what, text, about...)
}

// violationOf records a violation and, optionally, the affected placement group or object.
func (f *findings) violationOf(kind ViolationKind, what, text string, about ...subject) (counts bool) {
	var on subject
	if len(about) > 0 {
		on = about[0]
	}
	if f.budget.followsFromExcess(what, on) {
		if on.object != "" && (what == unreadable || cites(what, "I1", "I2", "I12")) {
			f.budget.noteLoss(on.object, f.c.w.now)
		}
		return false
	}
	f.c.w.Note("judge", "VIOLATION", what+": "+text)
	f.violations = append(f.violations, newViolation(kind, f.c.w.now, what, text, about...))
	return true
}

func newViolation(kind ViolationKind, at time.Duration, what, text string, about ...subject) Violation {
	v := Violation{At: at, Kind: kind, What: what, Text: text}
	for _, a := range about {
		v.PG, v.Object = a.pg.String(), a.object
	}
	return v
}
