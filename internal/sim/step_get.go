package sim

import (
	"cmp"
	"fmt"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/internal/view/pgview"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// get reads the object of a get step, and tells the result in the run's story.
func (st *stepRun) get(s *scenario.Step) {
	c, cl := st.c, st.operator.client
	if s.Selectors().Has(scenario.Clients) {
		cl = st.clients.all[0]
		if !cl.n.Up() {
			st.noEffect("nothing is read: " + cl.n.name + " is not running")
			return
		}
	}
	object := objecter.Object{Pool: objecter.Pool{Name: cmp.Or(s.Pool, c.pools[0].Name)}, Name: s.Object}
	began, end := c.w.now, st.beginOperation(cl, "read", object, nil)
	cl.submit(func(t core.Token) core.Event {
		return objecter.Read{Token: t, Object: object, Steps: []wire.Step{{Op: wire.StepRead}}, Expect: scenario.MaxPut}
	}, func(d objecter.Done) {
		end(d.Bulk, d.Err)
		op := &history.Operation{Kind: history.Read, Begin: began, Outcome: outcomeFor(d.Err)}
		st.gauge.countOp(op, outcomeOf(op))
		if d.Err != nil {
			st.story.narrate("sim", fmt.Sprintf("%v failed: %v", s, d.Err))
		} else {
			st.story.narrate("sim", fmt.Sprintf("%v returned %s", s, payloadText(d.Bulk)))
		}
	})
}

// payloadText returns a payload if it is a short text, and otherwise its size.
func payloadText(payload []byte) string {
	return cmp.Or(pgview.Text(payload), units.CountText(len(payload), "byte"))
}

// stepOperation is the read or write of a get or put step.
type stepOperation struct {
	pgview.Operation
	pg osdmap.PGID
}

// keptOperations is how many of the latest get and put steps the web UI can show.
const keptOperations = 8

// beginOperation records that a step starts to read or write an object. The result records how that ends.
func (st *stepRun) beginOperation(cl *client, verb string, object objecter.Object, written []byte) (end func(read []byte, err error)) {
	log := &st.clients.writes
	log.changes++
	op := &stepOperation{Operation: pgview.Operation{Number: int(log.changes), Client: cl.n.name, Verb: verb, Object: object.Name}}
	if pool, ok := st.c.state().Map().PoolNamed(object.Pool.Name); ok {
		op.pg = pool.PGOf(placement.Object{Name: object.Name}.Hash(&pool))
		op.PG = op.pg.String()
	}
	if verb == "write" {
		op.Value = payloadText(written)
	}
	log.recent = append(log.recent[max(0, len(log.recent)-keptOperations+1):], op)
	return func(read []byte, err error) {
		log.changes++
		op.Done, op.Error = true, errorText(err)
		if verb == "read" && err == nil {
			op.Value = payloadText(read)
		}
	}
}
