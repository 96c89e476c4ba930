package sim

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"zeph/internal/view/sequence"
)

// Diagram collects trace lines for a sequence diagram. Use it as Options.Trace. It shows the messages that belong to the
// selected time window, placement group or object, and the faults of the nodes that exchange them.
type Diagram struct {
	Title    string
	From, To time.Duration // in virtual time; a zero To means the end of the run
	PG       string        // show only this PG; empty means all PGs
	Object   string
	// Messages limits the number of messages. The diagram keeps the last ones and those around faults, and marks where
	// it omits others. Zero means as many as can be drawn.
	Messages int

	filter *sequence.Filter
	states []sequence.Event // node and link faults since the start of the run
	last   *Violation       // the violation that ends the diagram, if any
}

// mostDrawn is the maximum number of messages in a diagram. Larger diagrams make large files.
const mostDrawn = 1500

// Write consumes one trace line.
func (d *Diagram) Write(line []byte) (int, error) {
	at := timeOf(line)
	if (d.To > 0 && at > d.To) || bytes.Contains(line, []byte(`"event":"step",`)) {
		return len(line), nil
	}
	var e sequence.Event
	if err := json.Unmarshal(line, &e); err != nil {
		return 0, err
	}
	if slices.Contains(stateEvents, e.Event) {
		d.states = append(d.states, e)
	}
	if d.filter == nil {
		d.filter = &sequence.Filter{PG: d.PG, Object: d.Object}
	}
	if at >= d.From && (d.last == nil || e.Event != "VIOLATION") {
		d.filter.Add(&e)
	}
	return len(line), nil
}

// stateEvents start or end a fault.
var stateEvents = []string{"cut", "crash", "delay", "disk", "exit", "hang", "heal", "log disk", "pause", "power cut", "refuse", "resume", "start", "wipe"}

// steps returns the rows of the diagram.
func (d *Diagram) steps() []sequence.Step {
	if d.filter == nil {
		return nil
	}
	steps := d.filter.Steps()
	if v := d.last; v != nil {
		steps = append(steps, sequence.Step{Kind: sequence.Violation, Text: v.What, AtUS: v.At.Microseconds()})
	}
	if d.Messages > 0 {
		return sequence.Abridge(steps, min(d.Messages, mostDrawn))
	}
	return sequence.Abridge(steps, mostDrawn)
}

// Text returns the diagram as text for a terminal.
func (d *Diagram) Text() []byte {
	steps := d.steps()
	return []byte(d.Title + "\n" + sequence.Text(sequence.Lanes(steps), steps, true))
}

// bar is a period during which a node is in a fault state, such as down or partitioned. It is drawn as a vertical bar.
type bar struct {
	node, what string
	from, to   int64 // in microseconds; to is -1 if the period lasts until the end
}

// bars returns the periods in which nodes are down, stalled or partitioned, or have a hung disk.
func (d *Diagram) bars() []bar {
	var all []bar
	end := func(node string, at int64, whats ...string) {
		for i := range all {
			if b := &all[i]; b.node == node && b.to < 0 && slices.Contains(whats, b.what) {
				b.to = at
			}
		}
	}
	begin := func(e *sequence.Event, what string) {
		end(e.Node, e.T, what)
		all = append(all, bar{e.Node, what, e.T, -1})
	}
	for i := range d.states {
		e := &d.states[i]
		way := "no way to " + e.Text
		switch e.Event {
		case "crash", "power cut", "exit":
			end(e.Node, e.T, "stalled", "down")
			begin(e, "down")
		case "start":
			end(e.Node, e.T, "down")
		case "pause", "hang":
			begin(e, "stalled")
		case "resume":
			end(e.Node, e.T, "stalled")
		case "cut", "refuse":
			begin(e, way)
		case "heal":
			end(e.Node, e.T, way)
		case "disk", "log disk":
			if e.Text == "stuck" {
				begin(e, "disk hangs")
			} else if e.Text == "moves" {
				end(e.Node, e.T, "disk hangs")
			}
		}
	}
	from := d.From.Microseconds()
	return slices.DeleteFunc(all, func(b bar) bool { return (b.to >= 0 && b.to < from) || b.from == b.to })
}
