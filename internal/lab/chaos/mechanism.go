package chaos

import (
	"slices"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
)

// networkMechanisms says what has made the network faults among a run's marks.
func (r *run) networkMechanisms() (m record.Mechanisms) {
	gated, _ := r.target.(targets.Gated)
	for _, mark := range r.journal.Marks() {
		f := mark.Fault
		if f == nil {
			continue
		}
		verb := f.Verb
		if f.Power && r.shared == nil { // the user's cluster freezes the process instead
			verb = "cut"
		}
		if !f.IsNetwork() && verb != "cut" {
			continue
		}
		list := &m.Filter
		if gated != nil && gated.UsesGate(verb) {
			list = &m.Gate
		}
		if !slices.Contains(*list, verb) {
			*list = append(*list, verb)
		}
	}
	return m
}
