package mon

// phase is the state of the automatic balancer. The balancer plans from where the data is: a change that anyone else
// makes to the placement is held back in its own epoch (see balance.PlanFirst), and moves only as planned.
//
// These are all of its transitions, as phase.after makes them. A test compares the two.
//
//	resting, watching ─────────────────────── sawChange ────▶ checking
//	evening ───────────────────────────────── sawChange ────▶ adapting
//	any ───────────────────────────────────── isOwed ───────▶ planning
//	any ───────────────────────────────────── isEven ───────▶ resting
//	any ───────────────────────────────────── mayPass ──────▶ watching
//	checking, planning ────────────────────── isUneven ─────▶ adapting
//	resting, watching ─────────────────────── isUneven ─────▶ evening
//	any ───────────────────────────────────── doneForNow ───▶ checking
//	any ───────────────────────────────────── foundNoMove ──▶ resting
//
// So a join typically passes through checking, planning, adapting and resting, and an imbalance that writes cause through
// watching, evening, checking and resting. A balancer that is turned off, or that has a new leader, starts over. In every
// phase, rescue rounds also redirect the replicas that do not fit (protocol 22.6).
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

	isUneven     bool // an OSD is too far from its share
	hasLasted    bool // for long enough that the writes which caused it will not undo it (22.7)
	isSettled    bool // the weights and rules are the ones for which the balancer last finished
	hasAmpleRoom bool // no disk is filling up
	hasNewPools  bool // since it last finished; their PGs are cheapest to move while they are empty
}

func (s situation) isDueToWrites() bool { return s.isSettled && s.hasAmpleRoom && !s.hasLasted }

// movesOnlyNewPools reports whether a round in a phase must leave the older pools alone.
func (s situation) movesOnlyNewPools(p phase) bool {
	return phases[p].works && !s.owes && s.isDueToWrites()
}

// balancerEvent is what makes the balancer change its phase.
type balancerEvent uint8

const (
	sawChange balancerEvent = iota // the placement has changed, or an OSD has come up that the last search had to leave out

	// What a round finds when it starts.
	isOwed   // see situation.owes
	isEven   // there is nothing to do
	mayPass  // writes have made the OSDs uneven, and may undo that
	isUneven // it must search for moves, or has not finished searching

	// How its work ends.
	doneForNow  // it has made its last moves, or has finished with the new pools
	foundNoMove // a search of all pools has found nothing
)

// finding returns the event with which a round starts.
func (s situation) finding(p phase) balancerEvent {
	switch {
	case s.owes:
		return isOwed
	case !s.isUneven && !phases[p].works:
		return isEven
	case s.isDueToWrites() && !s.hasNewPools:
		return mayPass
	}
	return isUneven
}

// after returns the phase that follows an event.
func (p phase) after(e balancerEvent) phase {
	switch {
	case e == isOwed:
		return planning
	case e == isEven, e == foundNoMove:
		return resting
	case e == mayPass:
		return watching
	case e == isUneven && phases[p].hurries:
		return adapting
	case e == isUneven:
		return evening
	case e == sawChange && phases[p].works:
		return max(p, adapting)
	}
	return checking
}

// advance is the only way in which the balancer's phase changes.
func (b *balancer) advance(e balancerEvent) { b.phase = b.phase.after(e) }
