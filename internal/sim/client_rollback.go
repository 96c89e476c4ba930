package sim

import (
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/pkg/wire"
)

// The snapshot client also rolls objects back, while the other clients keep using them. A rollback enters the history as
// a write of the value that the snapshot is known to hold, so the usual checkers find a rollback that is partly visible,
// lost, or executed twice.

// rollBackOften keeps rolling random registers back to snapshots from which they have been read.
func (s *snapshots) rollBackOften(r *core.Rand) {
	s.c.w.After(randomDuration(r, 0, 300*time.Millisecond), func() {
		if s.stopped || slices.ContainsFunc(s.set.all, func(cl *client) bool { return cl.stopped }) {
			return // the workload is over, although snapshots are still being read
		}
		s.rollBackOften(r)
		existing := s.existing()
		known := slices.DeleteFunc(slices.Clone(s.readings), func(o snapReading) bool {
			return !o.hasValue || !strings.HasPrefix(o.object, "reg.") || !slices.Contains(existing, o.snap)
		})
		const maxOpen = 12
		if len(known) == 0 || len(s.open) >= maxOpen || s.set.idle {
			return
		}
		to := pick(r, known...)
		if s.set.useOmap && r.IntN(4) == 0 { // a rollback to a later snapshot then takes several slices
			s.padOmap(to.object)
		}
		s.rollBack(to)
	})
}

// rollBack rolls an object back on the condition that it still has another value than in the snapshot. Without that
// condition, the rollback might find nothing to do, and reply with the version of someone else's write.
func (s *snapshots) rollBack(to snapReading) {
	at := objecter.Object{Pool: objecter.Pool{ID: to.snap.Pool}, Name: to.object}
	s.submit(func(t core.Token) core.Event {
		return objecter.Read{Token: t, Object: at, Steps: []wire.Step{{Op: wire.StepGetXattr, Name: valueAttr}}}
	}, func(d objecter.Done) {
		reply, ok := d.Body.(*wire.ReadReply)
		if !ok || s.stopped || s.set.idle || string(d.Bulk) == to.value {
			return
		}
		op := history.Operation{Client: s.n.name, Object: to.object, Kind: history.Write, Value: to.value, Begin: s.c.w.Now()}
		steps := []wire.Step{{Op: wire.StepAbsent}}
		if !reply.Version.IsZero() {
			op.Kind, op.Expected = history.Swap, string(d.Bulk)
			steps = []wire.Step{{Op: wire.StepExists}, {Op: wire.StepIsXattr, Name: valueAttr, Length: uint64(len(op.Expected))}}
		}
		steps = append(steps, wire.Step{Op: wire.StepRollback, Offset: uint64(to.snap.ID)})
		s.next++
		s.open[s.next] = &request{op: op, cut: s.cutBefore()}
		s.c.w.trace.begin(s.c.w.now, s.n.name, "rollback").str("object", op.Object).str("value", op.Value).end(nil)
		s.put(objecter.Write{Token: core.Token{N: s.next}, Object: at, Steps: steps, Bulk: []byte(op.Expected)})
	})
}
