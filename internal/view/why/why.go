// Package why explains an object's placement in the form that zeph crush why prints and the web UI draws.
package why

import (
	"math"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Explanation describes a placement, with names in place of ids.
type Explanation struct {
	Object    string     `json:"object"`
	Namespace string     `json:"namespace,omitempty"`
	Key       string     `json:"key,omitempty"`
	Pool      string     `json:"pool"`
	Hash      uint32     `json:"hash"`
	PG        string     `json:"pg"`
	PGNum     uint32     `json:"pg_num"`
	Seed      uint32     `json:"seed"` // CRUSH's input value x for the PG
	Rule      string     `json:"rule"`
	Steps     []RuleStep `json:"steps"`
	Raw       OSDSet     `json:"raw"`
	Up        OSDSet     `json:"up"`
	Acting    OSDSet     `json:"acting"`
}

// RuleStep is a step of the CRUSH rule, with the events that it produced.
type RuleStep struct {
	Step   string      `json:"step"`
	Events []RuleEvent `json:"events,omitempty"`
}

// RuleEvent is one event in a placement: either a draw, with its bucket and winner, or the outcome for a chosen item.
type RuleEvent struct {
	Bucket  string  `json:"bucket,omitempty"`
	Attempt *uint32 `json:"attempt,omitempty"` // set for a draw, nil for an outcome
	Straws  []Straw `json:"straws,omitempty"`
	Winner  string  `json:"winner,omitempty"`
	Leaf    bool    `json:"leaf,omitempty"`

	Position *int   `json:"position,omitempty"`
	Item     string `json:"item,omitempty"`
	Outcome  string `json:"verdict,omitempty"`
}

// Straw is one item's draw in a straw2 bucket, where the longest straw wins. Its length is ln(u)/weight, where u is the
// hash scaled to the unit interval. Lengths are negative or zero, so zero is the longest. Items with zero weight have
// no straw.
type Straw struct {
	Item   string   `json:"item"`
	Weight string   `json:"weight"`
	U      uint16   `json:"u"`
	Straw  *float64 `json:"straw"`
}

// Explain explains the placement of an object, which need not exist.
func Explain(m *osdmap.Map, pool *osdmap.Pool, o placement.Object) (*Explanation, error) {
	mapper, err := placement.New(m)
	if err != nil {
		return nil, err
	}
	e, err := mapper.Why(pool, o)
	if err != nil {
		return nil, err
	}
	r := &Explanation{
		Object: e.Object.Name, Namespace: e.Object.Namespace, Key: e.Object.Key,
		Pool: pool.Name, Hash: e.Hash, PG: e.PG.String(), PGNum: pool.PGNum, Seed: e.Seed, Rule: e.Rule.Name,
		Raw:    NewOSDSet(e.Mapping.Raw, e.Mapping.RawPrimary),
		Up:     NewOSDSet(e.Mapping.Up, e.Mapping.UpPrimary),
		Acting: NewOSDSet(e.Mapping.Acting, e.Mapping.ActingPrimary),
	}
	for _, s := range e.Steps {
		step := RuleStep{Step: m.Crush().StepText(s.Step)}
		for _, ev := range s.Events {
			step.Events = append(step.Events, newEvent(m.Crush(), ev))
		}
		r.Steps = append(r.Steps, step)
	}
	return r, nil
}

func newEvent(m *crush.Map, ev placement.Event) RuleEvent {
	if j := ev.Decision; j != nil {
		item := "nothing"
		if j.Item != crush.None {
			item = m.ItemName(j.Item)
		}
		return RuleEvent{Position: &j.Position, Leaf: j.Leaf, Item: item, Outcome: j.Outcome.String()}
	}
	d := ev.Draw
	e := RuleEvent{Bucket: m.ItemName(d.Bucket), Attempt: &d.Attempt, Leaf: d.Leaf, Winner: m.ItemName(d.Winner)}
	for _, s := range d.Straws {
		e.Straws = append(e.Straws, Straw{m.ItemName(s.Item), s.Weight.String(), s.U, strawLength(s)})
	}
	return e
}

// strawLength returns ln(u)/weight, rounded to four digits. It returns nil for an item with zero weight.
func strawLength(s crush.Straw2Draw) *float64 {
	if s.Weight == 0 {
		return nil
	}
	const unit = 1 << 44 // 1.0 in package crush's fixed-point base-2 logarithm
	length := -float64(s.Quotient) * float64(crush.One) / unit * math.Ln2
	length = math.Round(length*1e4)/1e4 + 0 // adding 0 turns −0 into 0
	return &length
}

// OSDSet is a set of OSDs with its primary.
type OSDSet struct {
	OSDs    []osdmap.OSDID `json:"osds"`
	Primary osdmap.OSDID   `json:"primary"` // -1 if there is none
}

// NewOSDSet returns a set in the form that Ceph prints.
func NewOSDSet(osds []osdmap.OSDID, primary osdmap.OSDID) OSDSet {
	if primary == osdmap.NoOSD {
		primary = -1
	}
	return OSDSet{append([]osdmap.OSDID{}, osds...), primary}
}
