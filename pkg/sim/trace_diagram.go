package sim

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// Diagram collects trace lines for a sequence diagram. Use it as Options.Trace. It shows all faults, but only the
// messages that belong to the selected time window, placement group or object.
type Diagram struct {
	Title    string
	From, To time.Duration // in virtual time; a zero To means the end of the run
	PG       string        // show only this PG; empty means all PGs
	Object   string

	events  []traceLine
	states  []traceLine // node and link faults since the start of the run
	omitted int         // number of events left out because the diagram was full
}

// mostDrawn is the maximum number of events in a diagram. Larger diagrams are hard to read and make large files.
const mostDrawn = 1500

// traceLine is a parsed line of a trace.
type traceLine struct {
	T       int64 // microseconds
	Node    string
	Event   string
	Peer    string
	Type    string
	Sent    int64
	PG      string
	Object  string
	Value   string
	Text    string
	Message string
	Args    string
	Error   string
}

// Write consumes one trace line.
func (d *Diagram) Write(line []byte) (int, error) {
	at := timeOf(line)
	if d.To > 0 && at > d.To || bytes.Contains(line, []byte(`"event":"step",`)) {
		return len(line), nil
	}
	var e traceLine
	if err := json.Unmarshal(line, &e); err != nil {
		return 0, err
	}
	if e.isState() {
		d.states = append(d.states, e)
	}
	switch {
	case at < d.From || !e.isState() && !d.shows(&e), d.merge(&e):
	case len(d.events) < mostDrawn:
		d.events = append(d.events, e)
	default:
		d.omitted++
	}
	return len(line), nil
}

// merge folds a "cut", "refuse" or "heal" event into a simultaneous event that differs only in its peer, so that the
// diagram draws a single mark for all the peers. It reports whether it found an event to merge with.
func (d *Diagram) merge(e *traceLine) bool {
	for i := len(d.events) - 1; i >= 0 && d.events[i].T == e.T; i-- {
		if o := &d.events[i]; o.Node == e.Node && o.Event == e.Event && (e.Event == "cut" || e.Event == "refuse" || e.Event == "heal") {
			o.Text += ", " + e.Text
			return true
		}
	}
	return false
}

// isState reports whether an event starts or ends a fault.
func (e *traceLine) isState() bool { return slices.Contains(stateEvents, e.Event) }

var stateEvents = []string{"cut", "crash", "delay", "disk", "exit", "hang", "heal", "log disk", "pause", "power cut", "refuse", "resume", "start", "wipe"}

// isMessage reports whether an event is the arrival of a message.
func (e *traceLine) isMessage() bool { return e.Peer != "" && e.Type != "" }

// shows reports whether an event passes the diagram's filters. The caller includes events that start or end a fault
// even if they do not pass; see isState.
func (d *Diagram) shows(e *traceLine) bool {
	switch {
	case e.Event == "session", e.Event == "reset", e.Event == "durable", e.Type == "ping":
		return false
	case e.Event == "log":
		return d.PG == "" || strings.Contains(e.Args, d.PG)
	case e.Event == "command", e.Event == "command ended", e.Event == "VIOLATION", e.Event == "fault", e.Event == "ends", e.Event == "leads":
		return true
	case d.Object != "" && e.Object != "":
		return e.Object == d.Object
	case d.PG != "":
		return e.PG == d.PG
	}
	return d.Object == ""
}

// label returns a short caption for a message arrow or an event mark.
func (e *traceLine) label() string {
	words := []string{e.Type}
	switch {
	case e.Event == "log":
		words = []string{e.Message}
	case !e.isMessage():
		words = []string{e.Event, e.Type, e.Object, e.Value, e.Text}
	case e.Event == "reply", e.Event == "fail":
		words = append(words, e.Event, e.Object)
	default:
		words = append(words, e.Object)
	}
	words = slices.DeleteFunc(append(words, e.Error), func(w string) bool { return w == "" })
	return shorten(strings.Join(words, " "), 60)
}

// shorten truncates s to n runes.
func shorten(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}

// lanes returns the nodes that the diagram shows: clients, then monitors, then OSDs.
func (d *Diagram) lanes() []string {
	var all []string
	add := func(name string) {
		if rank(name) >= 0 && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	for i := range d.events {
		if e := &d.events[i]; !e.isState() {
			add(e.Node)
			add(e.Peer)
		}
	}
	slices.SortFunc(all, func(a, b string) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(len(a), len(b)), strings.Compare(a, b))
	})
	return all
}

// rank returns the sort key for a node's lane, based on its kind, or -1 if the node has no lane.
func rank(name string) int {
	for i, kind := range []string{"client.", "mon.", "osd."} {
		if strings.HasPrefix(name, kind) {
			return i
		}
	}
	return -1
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
	begin := func(e *traceLine, what string) {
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
	return slices.DeleteFunc(all, func(b bar) bool { return b.to >= 0 && b.to < from || b.from == b.to })
}
