package sim

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
	"zeph/pkg/objecter"
	"zeph/pkg/status"
)

// finalChecker checks a run after its faults have ended. Unlike the other checkers, it makes the clients and the
// operator send requests, and it advances the simulation.
type finalChecker struct {
	*findings
	ledger   *ledger
	clients  *clientSet
	operator *operator
	mappings *mappingChecker
}

const firstFinalValue = 1_000_000_000

// checkResponseTimes writes and reads every object once more, after the faults have ended and all PGs are clean. It
// reports any operation that takes too long, along with the PG that it is waiting for.
func (ck *finalChecker) checkResponseTimes() {
	began, from := ck.c.w.now, len(ck.ledger.history)
	timeout := ck.responseTimeout()
	for i, object := range ck.c.names { // Use only a few clients per object, which keeps the linearizability check fast.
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
	}
	ck.c.runUntil(timeout, func() bool { return !ck.clients.hasOperations() })
	for _, cl := range ck.clients.all {
		if ops := cl.operations(); len(ops) > 0 {
			op := ops[0]
			ck.violation("an operation is stuck (I7)", fmt.Sprintf("%s %s of %s has no reply %v after the last fault; %s",
				cl.n.name, op.Kind, op.Object, ck.c.w.now-max(began, op.Begin), ck.c.describePG(op.Object)), ck.c.objectSubject(op.Object))
			return
		}
	}
	for i := range ck.ledger.history[from:] {
		if op := &ck.ledger.history[from+i]; op.Begin >= began && op.Outcome == history.Unknown {
			ck.violation("an operation has no answer (I7)", fmt.Sprintf("%s %s of %s has an unknown outcome, although there was no fault; %s", op.Client, op.Kind, op.Object, ck.c.describePG(op.Object)), ck.c.objectSubject(op.Object))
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
	for _, object := range ck.c.names {
		cl.begin(history.Read, object, false, timeout)
	}
	before := len(ck.ledger.history)
	ck.c.runUntil(timeout+time.Second, func() bool { return len(cl.open) == 0 })
	for _, object := range ck.c.names {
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
		if ck.budget.forgetRepaired(); len(ck.budget.corrupted) == 0 {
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
			ck.violation("damage is not repaired (I8)", fmt.Sprintf("%v on %s", d.key, d.n.name), ck.c.objectSubject(d.object))
		}
	}
}

// awaitTargets checks that every pool reaches its target pg_num and pgp_num after the fault phase (I7).
func (ck *finalChecker) awaitTargets() {
	if len(ck.c.resizingPools()) == 0 {
		return
	}
	isDone := func() bool { return len(ck.c.resizingPools()) == 0 && ck.c.allClean() }
	if !ck.c.runUntil(time.Duration(ck.c.cfg.Heal)*time.Second, isDone) {
		ck.violation("the target is not reached (I7)", strings.Join(append(ck.c.resizingPools(), ck.c.uncleanPGs()), "; "))
	}
}

// awaitRest checks that the balancer converges after the fault phase and makes no further changes.
func (ck *finalChecker) awaitRest() {
	const quiet = 3 * time.Second // long enough for several balancer rounds
	var b status.Balancer
	for end := ck.c.w.now + time.Duration(ck.c.cfg.Heal)*time.Second + quiet; ck.c.w.now < end; {
		ck.operator.command(func(d objecter.Done) {
			if b = (status.Balancer{}); d.Err == nil {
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
	}
	// If some PG is not clean, the balancer is expected to wait, and another checker reports the unclean PG.
	if ck.c.allClean() {
		ck.violation(doesNotRest, fmt.Sprintf("after %d s it is %s: %s", ck.c.cfg.Heal, b.State, b.Reason))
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
	for _, snap := range s.existing() {
		for _, object := range ck.c.names {
			s.read(snap, object, func(err error) { s.changed(snap, object, "it cannot be read: "+err.Error()) })
		}
	}
	ck.c.runUntil(30*time.Second, s.isIdle)
	s.checkReadings()
	for end := ck.c.w.now + time.Minute; len(s.existing()) > 0 && ck.c.w.now < end; {
		ck.operator.runCommand("snap rm", "name", ck.c.pools[0].Name, "snap", s.existing()[0].Name)
	}
	s.awaitTrim()
}
