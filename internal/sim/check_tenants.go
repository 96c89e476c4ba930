package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/caps"
	"zeph/internal/sim/history"
	"zeph/pkg/wire"
)

// Limits on how long an OSD may keep honoring old caps. An OSD normally learns of changed caps when it sends its next
// beacon. If it is partitioned from the monitors, it keeps honoring the old caps until it is marked down and its lease
// expires.
const (
	capsDelay       = 3 * time.Second  // without faults
	capsDelayFaulty = 30 * time.Second // with faults
)

// checkAccess checks that a tenant's operation was allowed or denied in accordance with its caps. It reports whether
// the operation may have had an effect.
func (cs *clientSet) checkAccess(t *tenant, op *history.Operation, err error) bool {
	always, ever := t.permits(op)
	refused := errors.Is(err, wire.NoAccess)
	isUnanswered := !refused && (op.Outcome == 0 || op.Outcome == history.Unknown)
	mustAnswer := cs.lastCaps > 0 && op.Begin >= cs.lastCaps
	switch {
	case !ever && !refused && op.Outcome != 0 && op.Outcome != history.Unknown:
		cs.violation("a client did what its caps forbid (H38, H39)", fmt.Sprintf("%s: %s of %s ended with %v, its caps are %q",
			t.n.name, op.Kind, op.Object, op.Outcome, t.grants[len(t.grants)-1].String()), cs.c.objectSubject(op.Object))
	case isUnanswered && mustAnswer && op.Begin == cs.lastCaps && errors.Is(err, wire.Forgotten):
		// Renewing the ticket resets the session, and the PG may be unable to tell whether it has executed a resend
		// (protocol 9.3). A second attempt has no such excuse.
		t.forgotten = append(t.forgotten, *op)
	case isUnanswered && mustAnswer:
		cs.violation(noAnswer, fmt.Sprintf("%s: %s of %s after the faults: %v", t.n.name, op.Kind, op.Object, err), cs.c.objectSubject(op.Object))
	case always && refused:
		cs.violation("a client was refused what its caps permit (H38)", fmt.Sprintf("%s: %s of %s: %v", t.n.name, op.Kind, op.Object, err), cs.c.objectSubject(op.Object))
	}
	// A forbidden write is left out of the history. If it takes effect anyway, the history checker reports that a read
	// returned a value that was never written.
	return ever
}

// permits reports whether the tenant's caps allowed an operation for its whole duration (always) or at any point during
// it (ever). Once the caps have changed, always is false, because faults may keep the tenant from obtaining a ticket
// with the new caps.
func (t *tenant) permits(op *history.Operation) (always, ever bool) {
	need := caps.Write
	switch op.Kind {
	case history.Read:
		need = caps.Read
	case history.Swap, history.Remove: // conditional writes
		need = caps.Read | caps.Write
	}
	scope := caps.Scope{Pool: t.c.poolOf(op.Object).Name, Object: op.Object}
	candidates := 0
	for _, g := range t.grants {
		expiredBefore := g.ended != 0 && g.ended+t.set.capsDelay < op.Begin
		if g.begin > op.End || expiredBefore {
			continue
		}
		candidates++
		ever = ever || g.AllowsOSD(need, &scope)
	}
	return ever && candidates == 1, ever
}

// checkTenants changes every tenant's caps after the fault phase, and checks that the OSDs enforce the new caps
// promptly.
func (cs *clientSet) checkTenants() {
	if !cs.c.cfg.UsesKeys() {
		return
	}
	open := len(cs.tenants)
	for _, t := range cs.tenants {
		t.changeCaps(func() { open-- })
	}
	if !cs.c.runUntil(20*time.Second, func() bool { return open == 0 }) {
		cs.violation("caps cannot be changed (I7)", "20 s after the faults")
		return
	}
	cs.c.w.Run(cs.c.w.now + capsDelay)
	cs.capsDelay, cs.lastCaps = capsDelay, cs.c.w.now
	for i, t := range cs.tenants {
		for j, object := range cs.c.names {
			t.valueNumber = firstTenantValue + i*len(cs.c.names) + j
			kind := []history.Kind{history.Read, history.Swap}[(i+j)%2]
			if object[:4] == "log." && kind == history.Swap {
				kind = history.Append
			}
			t.begin(kind, object, false, 5*time.Second)
		}
	}
	cs.awaitTenants()
	value := firstTenantValue + len(cs.tenants)*len(cs.c.names)
	for _, t := range cs.tenants {
		for _, op := range t.forgotten {
			t.valueNumber = value
			value++
			t.begin(op.Kind, op.Object, false, 5*time.Second)
			cs.awaitTenants()
		}
	}
}

// awaitTenants checks that the tenants' operations end.
func (cs *clientSet) awaitTenants() {
	cs.c.runUntil(6*time.Second, func() bool {
		return !slices.ContainsFunc(cs.tenants, func(t *tenant) bool { return len(t.open) > 0 })
	})
	for _, t := range cs.tenants {
		for _, op := range t.operations() {
			cs.violation(noAnswer, fmt.Sprintf("%s: %s of %s after the faults", t.n.name, op.Kind, op.Object), cs.c.objectSubject(op.Object))
		}
	}
}

const firstTenantValue = 500_000_000
