package placement

import (
	"fmt"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Explanation describes how an object's OSDs were chosen.
type Explanation struct {
	Object  Object
	Hash    uint32 // see Object.Hash
	PG      osdmap.PGID
	Seed    uint32 // the CRUSH input; see the Seed function
	Rule    *crush.Rule
	Steps   []ExplainedStep
	Mapping Mapping
}

// ExplainedStep is one rule step and the events that it produced.
type ExplainedStep struct {
	Step   crush.Step
	Events []Event
}

// Event is either a CRUSH draw, or CRUSH's decision to accept or reject the item that the preceding draws chose.
// Exactly one of Draw and Decision is set.
type Event struct {
	Draw     *crush.Draw
	Decision *crush.Decision
}

// Why explains how an object's OSDs were chosen.
func (mp *Mapper) Why(pool *osdmap.Pool, o Object) (*Explanation, error) {
	if mp.crush == nil {
		return nil, errNoCrush
	}
	rule, ok := mp.osds.Crush().Rule(pool.Rule)
	if !ok {
		return nil, fmt.Errorf("pool %q: the CRUSH map has no rule %d", pool.Name, pool.Rule)
	}
	pg := o.PG(pool)
	e := &Explanation{Object: o, Hash: o.Hash(pool), PG: pg, Seed: Seed(pool, pg), Rule: rule}
	var s Scratch
	mp.crush.Map(nil, &s.crush, crush.Query{
		Rule:      pool.Rule,
		X:         e.Seed,
		Count:     int(pool.Size),
		Reweight:  mp.weights,
		WeightSet: mp.crush.WeightSet(int64(pool.ID)),
		Trace:     recorder{e},
	})
	e.Mapping = mp.Map(&s, pool, pg)
	return e, nil
}

// recorder adds the events of a crush.Mapper to an Explanation.
type recorder struct{ e *Explanation }

func (r recorder) Step(s crush.Step) {
	r.e.Steps = append(r.e.Steps, ExplainedStep{Step: s})
}

func (r recorder) Draw(d crush.Draw) { r.add(Event{Draw: &d}) }

func (r recorder) Decide(d crush.Decision) { r.add(Event{Decision: &d}) }

func (r recorder) add(ev Event) {
	last := &r.e.Steps[len(r.e.Steps)-1]
	last.Events = append(last.Events, ev)
}
