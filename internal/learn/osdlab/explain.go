package osdlab

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/history"
)

// explainRead explains why the read at an index of the history cannot be linearized. It tries the usual causes in turn.
func (r *run) explainRead(index int) *Failure {
	read, by := &r.history[index], r.servers[index]
	f := &Failure{Kind: WrongRead, object: read.Object}
	got := fmt.Sprintf("%s read %s = %s from %s", read.Client, read.Object, quote(read.Value), by.name)
	rest := read.Value
	for i, w := range slices.Backward(r.history) {
		if w.Kind == history.Read || w.Object != read.Object {
			continue
		}
		rest = strings.ReplaceAll(rest, w.Value, "")
		if strings.Count(read.Value, w.Value) > 1 {
			f.value, f.Why = w.Value, fmt.Sprintf("%s, so %s's %s was executed more than once.", got, w.Client, nameOf(&w))
			f.Try = "A request can arrive again at any time, even after later ones. How does the OSD that gets it know that it has been executed?"
			return f
		}
		if f.Why != "" || r.includes(read.Value, &w) {
			continue
		}
		if proof, witness := r.proofOf(i, read); proof != "" {
			f.value, f.Why = w.Value, fmt.Sprintf("%s, although %s.", got, proof)
			f.Try = r.hintForLoss(&w, witness, by)
		}
	}
	switch {
	case rest != "":
		f.Why, f.Try = fmt.Sprintf("%s, but no client wrote %s to it.", got, quote(rest)), ""
	case f.Why == "":
		f.Why = got + ", which contradicts the order of the writes that clients had already seen."
		f.Try = "All OSDs must apply the same writes in the same order, and drop those that a new primary does not have."
	}
	return f
}

// proofOf says how clients knew, before a read started, that the write at an index had taken effect, and which OSD had
// told them. It returns "" if they did not know.
func (r *run) proofOf(index int, read *history.Operation) (string, server) {
	w := &r.history[index]
	if precedes(w, read) {
		return fmt.Sprintf("%s had acknowledged %s's %s at %s", r.servers[index].name, w.Client, nameOf(w), seconds(w.End)), r.servers[index]
	}
	for i, o := range r.history {
		if o.Kind == history.Read && precedes(&o, read) && strings.Contains(o.Value, w.Value) {
			return fmt.Sprintf("%s had already read %s from %s at %s", o.Client, w.Value, r.servers[i].name, seconds(o.End)), r.servers[i]
		}
	}
	return "", server{}
}

// hintForLoss suggests why a write that the witness vouched for is missing from what another server returned.
func (r *run) hintForLoss(write *history.Operation, witness, by server) string {
	switch {
	case by.epoch < witness.epoch:
		return fmt.Sprintf("%s was still in epoch %d, but the PG had moved on to epoch %d. How can a primary find out that it has been replaced before it replies?", by.name, by.epoch, witness.epoch)
	case witness.epoch < witness.newest:
		return fmt.Sprintf("%s replied in epoch %d, when the monitors had already started epoch %d. What stops an old primary from completing a request?", witness.name, witness.epoch, witness.newest)
	case by.epoch == witness.epoch:
		return "The primary did not change in between. Was an old request or message applied again, or a new one mistaken for a duplicate?"
	case r.rejoins:
		return fmt.Sprintf("Which OSDs had %s on disk in epoch %d, and did the primary of each later epoch, up to %d, get it from one of them?", write.Value, witness.epoch, by.epoch)
	}
	return fmt.Sprintf("Did %s have %s when %s replied in epoch %d, and did it keep it?", by.name, write.Value, witness.name, witness.epoch)
}

// explainStuck explains that the client's open request got no reply.
func (c *client) explainStuck() *Failure {
	r := c.run
	op, now := &r.history[c.open.op], r.current()
	return &Failure{
		Kind: Stuck, object: op.Object, value: op.Value,
		Why: fmt.Sprintf("%s got no reply to its %s (#%d), although it kept resending it to the primary, %s, for %v without any fault.",
			op.Client, nameOf(op), c.open.id, nodeNames[now.Acting[0]], Patience),
		Try: "What is the primary waiting for? A lost message must be resent, a dead OSD never answers, and a repeated request needs a reply too.",
	}
}

// nameOf returns an operation as a noun phrase.
func nameOf(op *history.Operation) string {
	if op.Kind == history.Read {
		return "read of " + op.Object
	}
	return fmt.Sprintf("%v of %s to %s", op.Kind, op.Value, op.Object)
}

func quote(value string) string { return `"` + shorten(value, 200) + `"` }

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Truncate(ms).Seconds()) }
