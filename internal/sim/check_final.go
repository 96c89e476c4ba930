package sim

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// finalChecker checks a run after its faults have ended. Unlike the other checkers, it makes the clients and the
// operator send requests, and it advances the simulation.
type finalChecker struct {
	*findings
	ledger   *ledger
	clients  *clientSet
	operator *operator
	mappings *mappingChecker

	limit     time.Duration // how long the cluster may take to heal
	unchecked []osdmap.PGID // the PGs that stayed down beyond the fault budget
}

// requireClean reports the PGs that have not settled, except those that the fault budget excuses. It reports whether
// there are none.
func (ck *finalChecker) requireClean(when string) bool {
	var all []string
	for _, id := range ck.c.allPGs() {
		if !ck.isHealed(id) {
			all = append(all, ck.c.describeState(id))
		}
	}
	if all != nil {
		ck.violation("not clean after the faults (I7)", fmt.Sprintf("within %.0f s%s: %s", ck.limit.Seconds(), when, strings.Join(all, "; ")))
	}
	return all == nil
}

// isHealed reports whether a PG has settled, or does not have to.
func (ck *finalChecker) isHealed(id osdmap.PGID) bool {
	return ck.c.isSettled(id) || ck.budget.mayStayDown(id)
}

// awaitClean waits until the PGs have settled again, and returns those whose acting OSDs must have identical replicas.
// It returns false after a violation.
func (ck *finalChecker) awaitClean(when string) (clean []osdmap.PGID, ok bool) {
	const grace = 10 * time.Second // for the PGs that do not have to become clean
	// A PG stays clean until the primary learns that a repair has taken a replica's object away, to be recovered.
	isRepairing := func(id osdmap.PGID) bool { return status.HasState(ck.c.pgState(id), "repair") }
	if slices.ContainsFunc(ck.c.allPGs(), isRepairing) {
		ck.c.runUntil(grace, func() bool { return !slices.ContainsFunc(ck.c.allPGs(), isRepairing) })
	}
	if !ck.c.runUntil(min(grace, ck.limit), ck.c.allSettled) {
		ck.c.runUntil(ck.limit-grace, func() bool { return ck.c.everyPG(ck.isHealed) })
	}
	if !ck.requireClean(when) {
		return nil, false
	}
	for _, id := range ck.c.allPGs() {
		switch s := ck.c.standingOf(id); {
		case s.hasAllObjects():
			clean = append(clean, id)
		case s == unsettled && !slices.Contains(ck.unchecked, id):
			ck.unchecked = append(ck.unchecked, id)
		}
	}
	return clean, true
}

// servedObjects returns the names of the workload's objects, except those in PGs that a real map keeps from serving.
func (ck *finalChecker) servedObjects() []string {
	return slices.DeleteFunc(slices.Clone(ck.c.names), func(name string) bool {
		return ck.c.standingOf(ck.c.pgOf(name)).deniesService()
	})
}

const (
	firstFinalValue = 1_000_000_000

	noAnswer = "an operation has no answer (I7)"
)

// checkResponseTimes writes and reads every object once more, after the faults have ended and all PGs are clean. It
// reports any operation that takes too long, along with the PG that it is waiting for.
func (ck *finalChecker) checkResponseTimes() {
	// The loss of all monitors is not over until each client has noticed that its connection to the old ones is dead.
	if noticed := ck.c.recoveredAt + 2*wire.StallTimeout; ck.c.recoveries > 0 && ck.c.w.now < noticed {
		ck.c.w.Run(noticed)
	}
	began, from := ck.c.w.now, len(ck.ledger.history)
	timeout := ck.responseTimeout()
	var started []history.Operation
	for i, object := range ck.servedObjects() { // Few clients per object keep the linearizability check fast.
		kind := history.Write
		if strings.HasPrefix(object, "log.") {
			if ck.c.cfg.SetsZero("workload.append") {
				continue // the workload has not used this object
			}
			kind = history.Append
		}
		writer, reader := ck.clients.all[i%max(1, ck.c.cfg.Workload.Writers)], ck.clients.all[len(ck.clients.all)-1-i%len(ck.clients.all)]
		writer.valueNumber = firstFinalValue + i // higher than any value number used so far
		writer.begin(kind, object, false, 2*timeout)
		reader.begin(history.Read, object, false, 2*timeout)
		started = append(started, history.Operation{Client: writer.n.name, Object: object, Kind: kind},
			history.Operation{Client: reader.n.name, Object: object, Kind: history.Read})
	}
	ck.c.runUntil(timeout, func() bool { return !ck.clients.hasOperations() })
	for _, cl := range ck.clients.all {
		for _, op := range cl.operations() {
			text := fmt.Sprintf("%s %s of %s has no reply %v after the last fault; %s",
				cl.n.name, op.Kind, op.Object, ck.c.w.now-max(began, op.Begin), ck.c.describePG(op.Object))
			if ck.violation("an operation is stuck (I7)", text, ck.c.objectSubject(op.Object)) {
				return
			}
		}
	}
	for _, op := range started { // an operation that has failed is not in the history
		isAnswer := func(h history.Operation) bool {
			return h.Client == op.Client && h.Object == op.Object && h.Kind == op.Kind && h.Begin >= began && h.Outcome != history.Unknown
		}
		if !slices.ContainsFunc(ck.ledger.history[from:], isAnswer) && ck.violation(noAnswer,
			fmt.Sprintf("%s %s of %s has failed or has an unknown outcome, although there was no fault; %s",
				op.Client, op.Kind, op.Object, ck.c.describePG(op.Object)), ck.c.objectSubject(op.Object)) {
			return
		}
	}
}

// responseTimeout returns how long an operation may take in the absence of faults: two lease durations plus time for a
// few retries.
func (ck *finalChecker) responseTimeout() time.Duration { return 3*time.Second + 2*ck.c.longestLease() }

// readBack reads every object once, through a new client.
func (ck *finalChecker) readBack(name string, timeout time.Duration) {
	cl := ck.clients.add(name, true)
	cl.n.Start()
	objects := ck.servedObjects()
	for _, object := range objects {
		cl.begin(history.Read, object, false, timeout)
	}
	before := len(ck.ledger.history)
	ck.c.runUntil(timeout+time.Second, func() bool { return len(cl.open) == 0 })
	for _, object := range objects {
		if !slices.ContainsFunc(ck.ledger.history[before:], func(op history.Operation) bool {
			return op.Client == cl.n.name && op.Object == object && op.Outcome != history.Unknown
		}) {
			ck.violation(unreadable, fmt.Sprintf("%s was not read back in %v; %s", object, timeout, ck.c.describePG(object)), ck.c.objectSubject(object))
		}
	}
}

// repairAll repairs all corrupt objects. Within the fault budget, each of them still has an intact replica to repair
// from.
func (ck *finalChecker) repairAll() {
	for range 6 {
		ck.budget.forgetRepaired()
		if len(ck.budget.corrupted) == 0 {
			return
		}
		for _, id := range ck.c.allPGs() {
			ck.operator.commandPG(id, "pg repair")
		}
		ck.c.runUntil(10*time.Second, func() bool {
			ck.budget.forgetRepaired()
			return len(ck.budget.corrupted) == 0
		})
	}
	for _, d := range ck.budget.corrupted {
		if !ck.budget.isBeyond(d.object) { // otherwise there may be no intact replica left to repair from
			ck.wrongData("damage is not repaired (I8)", fmt.Sprintf("%v on %s", d.key, d.n.name), ck.c.objectSubject(d.object))
		}
	}
}

// awaitTargets checks that every pool reaches its target pg_num and pgp_num after the fault phase (I7).
func (ck *finalChecker) awaitTargets() {
	if len(ck.c.resizingPools()) == 0 {
		return
	}
	isDone := func() bool { return len(ck.c.resizingPools()) == 0 && ck.c.allSettled() }
	if ck.c.runUntil(ck.limit, isDone) || !ck.requireClean(" of resizing") {
		return
	}
	for pool := range ck.c.state().Map().Pools() { // a pool grows only while its own PGs are clean
		waits := slices.ContainsFunc(ck.c.allPGs(), func(id osdmap.PGID) bool {
			return id.Pool == pool.ID && (ck.budget.staysDown(id) || ck.c.isSettledShort(id))
		})
		if pool.Resizing() && !waits {
			ck.violation("the target is not reached (I7)", strings.Join(ck.c.resizingPools(), "; "))
			return
		}
	}
}

// awaitRest checks that the balancer converges after the fault phase and makes no further changes.
func (ck *finalChecker) awaitRest() {
	const quiet = 3 * time.Second // long enough for several balancer rounds
	var b status.Balancer
	for end := ck.c.w.now + ck.limit + quiet; ck.c.w.now < end; {
		ck.operator.command(func(d objecter.Done) {
			b = (status.Balancer{})
			if d.Err == nil {
				d.Err = json.Unmarshal(d.Bulk, &b)
			}
			if d.Err != nil {
				b.Reason = d.Err.Error()
			}
		}, "balancer status")
		ck.c.w.Run(ck.c.w.now + time.Second)
		if b.State == status.BalancerResting && ck.c.w.now >= ck.mappings.lastRound+quiet && ck.c.allClean() {
			return
		}
		// The operator goes off call once the workload's PGs are clean, but the balancer also waits for other pools.
		if ck.c.lost >= 0 && !ck.operator.onCall.isActive {
			ck.operator.consultHealth(func() {})
		}
	}
	if !slices.ContainsFunc(ck.c.allPGs(), ck.budget.staysDown) { // the balancer waits until every PG is clean
		ck.violation(doesNotRest, fmt.Sprintf("after %.0f s it is %s: %s", ck.limit.Seconds(), b.State, b.Reason))
	}
}

// settleSnapshots stops the snapshot client and lets trimming finish, so that replicas can be compared.
func (ck *finalChecker) settleSnapshots() {
	if s := ck.clients.snaps; s != nil {
		s.stopped = true
		ck.c.runUntil(30*time.Second, s.isIdle)
		s.awaitTrim()
	}
}

// endSnapshots reads every snapshot once more, removes them all, and checks that their clones disappear.
func (ck *finalChecker) endSnapshots() {
	s := ck.clients.snaps
	if s == nil {
		return
	}
	var unread []snapReading
	for _, snap := range s.existing() {
		for _, object := range ck.c.names {
			if ck.c.poolOf(object).id == snap.Pool {
				r := snapReading{snap: snap, object: object}
				unread = append(unread, r)
				s.read(snap, object, func(err error) {
					unread = slices.DeleteFunc(unread, func(other snapReading) bool { return other == r })
					if err != nil {
						s.changed(snap, object, "it cannot be read: "+err.Error())
					}
				})
			}
		}
	}
	ck.c.runUntil(30*time.Second, s.isIdle)
	for _, r := range unread {
		s.changed(r.snap, r.object, "a read gets no reply")
	}
	s.checkReadings()
	for end := ck.c.w.now + time.Minute; len(s.existing()) > 0 && ck.c.w.now < end; {
		ck.operator.runCommand("snap rm", "name", ck.c.pools[0].Name, "snap", s.existing()[0].Name)
	}
	if left := s.existing(); len(left) > 0 {
		ck.violation("a snapshot cannot be removed (I7)", left[0].Name+": "+ck.operator.setback)
	}
	s.awaitTrim()
}
