package mon

// phase is the state of the automatic balancer. The balancer plans from where the data is: a change that anyone else
// makes to the placement is held back in its own epoch (see firstPlan), and moves only as planned.
//
//	      a change is held back                   a plan is complete
//	any ─────────────────────────▶ planning ──────────────────────────▶ adapting ──┐
//	                                                                         ▲      │ a round finds
//	      another change                      an OSD is too full             │      │ no move
//	any ─────────────────────────▶ checking ─────────────────────────────────┘      │
//	                                  │ none is                                     │
//	                                  ▼                                             │
//	      ┌─────────────────────── resting ◀────────────────────────────────────────┤
//	      │ writes make an OSD too full                                             │
//	      ▼                             that lasts, or room is short                │
//	  watching ────────────────────────────────────────────────────────▶ evening ───┘
//
// If the last round has made moves, the balancer passes through checking, to report its rest once the PGs have peered.
// In every phase, rescue rounds also redirect the replicas that do not fit (protocol 22.6).
type phase uint8

const (
	resting  phase = iota // the OSDs are even, or no move helps; a new leader starts here
	checking              // it has yet to look at the OSDs since a change
	watching              // writes have made them uneven, which may pass
	evening               // it evens them out, at the pace of balancer_interval
	adapting              // it evens them out after a change, round after round
	planning              // it owes the moves for a change that it has held back
)

// phases has the properties of each phase.
var phases = [...]struct {
	works   bool // it searches for moves until a round finds none
	hurries bool // the next round does not wait for balancer_interval
	// Its moves take the place of CRUSH's, so they wait for no flag, drain, degraded PG or budget, come in one round,
	// and replace any backfill that is not nearly done.
	standsIn bool
}{
	resting:  {},
	checking: {hurries: true},
	watching: {},
	evening:  {works: true},
	adapting: {works: true, hurries: true},
	planning: {works: true, hurries: true, standsIn: true},
}

// situation is all that the balancer's next phase depends on.
type situation struct {
	owes bool // a change has been held back, and its plan is not complete

	isUneven     bool // an OSD is too far above its share
	hasLasted    bool // for long enough that the writes which caused it will not undo it (22.7)
	isSettled    bool // the weights and rules are the ones for which the balancer last finished
	hasAmpleRoom bool // no disk is filling up
	hasNewPools  bool // since it last finished; their PGs are cheapest to move while they are empty
}

// decide returns the balancer's next phase, and whether a round in it may move only the PGs of new pools.
func decide(was phase, s situation) (next phase, onlyNewPools bool) {
	isDueToWrites := s.isSettled && s.hasAmpleRoom && !s.hasLasted
	switch {
	case s.owes:
		return planning, false
	case !s.isUneven && !phases[was].works:
		return resting, false
	case isDueToWrites && !s.hasNewPools:
		return watching, false
	case phases[was].hurries:
		return adapting, isDueToWrites
	}
	return evening, isDueToWrites
}

// afterChange returns the phase that follows a change to the placement.
func (p phase) afterChange() phase {
	if phases[p].works {
		return max(p, adapting)
	}
	return checking
}
