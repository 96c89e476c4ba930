package verdict

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/text/units"
)

// checkReadBack compares the last read of each object with the object's acknowledged writes. It finds the same bugs as
// the porcupine linearizability checker by a different method, and reports them in plain terms: data was lost, or stale
// data reappeared.
func (v *Verdict) checkReadBack(r *run) {
	byObject := map[string][]*record.Op{}
	for _, object := range workload.ObjectNames(r.Scenario) {
		byObject[object] = nil // also report objects that were never read
	}
	for i := range r.Ops {
		op := &r.Ops[i]
		byObject[op.Object] = append(byObject[op.Object], op)
	}
	healed := max(r.Facts.Undone, r.Facts.Clean)
	for _, object := range slices.Sorted(maps.Keys(byObject)) {
		v.checkObject(object, byObject[object], healed)
	}
}

// minReaders is how many clients must read each object after the cluster has healed.
const minReaders = 2

// checkObject checks that the object was read after the cluster healed and after its last change, and that the last
// read is consistent with the changes.
func (v *Verdict) checkObject(object string, ops []*record.Op, healed time.Duration) {
	var last, change *record.Op // the most recently started read and mutation
	clients := map[string]bool{}
	for _, op := range ops {
		switch {
		case op.Kind != "read":
			if change == nil || op.Begin >= change.Begin {
				change = op
			}
			continue
		case last == nil || op.Begin >= last.Begin:
			last = op
		}
		if op.Begin >= healed {
			clients[op.Client] = true
		}
	}
	if len(clients) < minReaders {
		v.addProblem("read back", fewReaders, "%s: %s read it after the cluster had healed, expected at least %d",
			object, units.CountText(len(clients), "client"), minReaders)
	}
	switch {
	case last == nil:
		return
	case change != nil && change.End > last.Begin:
		v.addProblem("read back", noLastRead, "%s: no read follows its last change, a %s at %v", object, change.Kind, change.Begin)
		return
	case last.Outcome != "done" && last.Outcome != "missing":
		v.addProblem("read back", kindOfLastRead(causeOfRead(last)), "%s: the last read ended with: %s %s", object, last.Outcome, last.Error)
		return
	}
	if object[:min(4, len(object))] == "log." {
		v.checkAppends(object, ops, last)
		return
	}
	v.checkRegister(object, ops, last)
}

// changesBefore returns the operations that may have changed an object before a read completed.
func changesBefore(ops []*record.Op, read *record.Op) []*record.Op {
	var all []*record.Op
	for _, op := range ops {
		if op.Changes() && (op.Outcome == "done" || op.Outcome == "unknown") && op.Begin < read.End {
			all = append(all, op)
		}
	}
	return all
}

// checkRegister checks that the last read returned a value that had not been superseded by a later acknowledged change.
func (v *Verdict) checkRegister(object string, ops []*record.Op, last *record.Op) {
	writers := changesBefore(ops, last)
	var newest *record.Op // of the writes acknowledged before the read began, the one that started last
	for _, op := range writers {
		if op.Outcome == "done" && op.End < last.Begin && (newest == nil || op.Begin > newest.Begin) {
			newest = op
		}
	}
	var writer *record.Op
	for _, op := range writers {
		if !op.Removes() && op.Value == last.Value {
			writer = op
		}
	}
	overwritten := func(op *record.Op) bool {
		return op.Outcome == "done" && slices.ContainsFunc(writers, func(o *record.Op) bool {
			return o != op && o.Outcome == "done" && o.Begin > op.End && o.End < last.Begin
		})
	}
	switch {
	case last.Outcome == "missing":
		if newest != nil && !newest.Removes() && !slices.ContainsFunc(writers, func(o *record.Op) bool { return o.Removes() && !overwritten(o) }) {
			v.addProblem("lost", wrongData, "%s: %s of %s was acknowledged at %v, but the object does not exist", object, newest.Kind, newest.Value, newest.End)
		}
	case writer == nil:
		v.addProblem("lost", wrongData, "%s: it has a value that was never written: %s", object, shorten(last.Value))
	case overwritten(writer) && newest != nil && newest.Removes():
		v.addProblem("returned", wrongData, "%s: it was removed at %v, but its old value %s has returned", object, newest.End, writer.Value)
	case overwritten(writer) && newest != nil:
		v.addProblem("lost", wrongData, "%s: %s of %s was acknowledged at %v, but the object has the older value %s", object, newest.Kind, newest.Value, newest.End, writer.Value)
	}
}

// checkAppends checks that the object contains each acknowledged append exactly once, and nothing that was never
// appended.
func (v *Verdict) checkAppends(object string, ops []*record.Op, last *record.Op) {
	at := map[string]int{}
	parts := workload.SplitValues(last.Value)
	for i, part := range parts {
		if _, twice := at[part]; twice {
			v.addProblem("lost", wrongData, "%s: it contains %s twice", object, part)
		}
		at[part] = i
	}
	known := map[string]*record.Op{}
	var acked []*record.Op
	for _, op := range changesBefore(ops, last) {
		known[op.Value] = op
		if op.Outcome == "done" && op.End < last.Begin {
			acked = append(acked, op)
		}
	}
	for _, part := range parts {
		if known[part] == nil {
			v.addProblem("lost", wrongData, "%s: it contains %s, which was never appended", object, shorten(part))
		}
	}
	slices.SortFunc(acked, func(a, b *record.Op) int { return cmp.Compare(a.Begin, b.Begin) })
	for _, op := range acked {
		if _, there := at[op.Value]; !there {
			v.addProblem("lost", wrongData, "%s: append of %s was acknowledged at %v, but the object does not contain it", object, op.Value, op.End)
		}
	}
}

// shorten truncates long text.
func shorten(text string) string {
	if len(text) > 80 {
		return text[:60] + "…"
	}
	return text
}
