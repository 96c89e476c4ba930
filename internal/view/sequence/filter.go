package sequence

import (
	"cmp"
	"slices"
	"strings"
)

// Event is a parsed line of a trace.
type Event struct {
	T       int64 // microseconds
	Node    string
	Event   string
	Peer    string
	Type    string
	Sent    int64
	Request string
	Op      string // in a sub-write: the client's request
	PG      string
	Object  string
	Summary string // the content of a message, in a few words
	Text    string
	Message string
	Args    string // the arguments of a log line, such as "pg=1.0, state=peering"
	Error   string
}

// arg returns an argument of a log line, or "".
func (e *Event) arg(name string) string {
	for arg := range strings.SplitSeq(e.Args, ", ") {
		if value, ok := strings.CutPrefix(arg, name+"="); ok {
			return value
		}
	}
	return ""
}

// Filter turns events into steps. Without a PG or an object, it accepts the events of the whole cluster.
type Filter struct {
	PG     string // if empty, it is set by the first message about Object
	Object string

	steps   []Step
	dropped int               // number of old messages that no longer fit in steps
	members map[string]bool   // nodes that have sent or received a message of the diagram
	ops     map[string]string // the operation of each sub-write in flight, by request
	states  map[string]string // by Step.state: the state last shown
	active  map[string]string // by Step.state: the acting set and version at the last activation
	links   []linkChange      // the changes to links at the current instant
}

// linkChange is a step that reports how the links from one node to several others change.
type linkChange struct {
	event, node string
	peers       []string
	mutual      bool
	step        int
}

// maxSteps bounds a filter's memory. Beyond it, the older half of the steps is dropped.
const maxSteps = 40_000

// Add consumes an event.
func (f *Filter) Add(e *Event) {
	if f.members == nil {
		f.members, f.ops, f.states, f.active = map[string]bool{}, map[string]string{}, map[string]string{}, map[string]string{}
	}
	if len(f.steps) >= maxSteps {
		f.dropped += Messages(f.steps[:maxSteps/2])
		f.steps, f.links = slices.Delete(f.steps, 0, maxSteps/2), nil
	}
	switch e.Event {
	case "step", "session", "reset", "durable", "rename", "got", "command ended":
	case "read", "write", "append", "swap", "remove": // the client's request shows these
	case "call", "send", "reply", "fail", "blocked":
		f.message(e)
	case "log":
		f.log(e)
	case "ended":
		if e.Error != "" && f.concerns(e) && !f.hasJustReplied(e.Node) {
			f.add(e, Note, words(e.Type, e.Object+":", e.Error))
		}
	case "cut", "refuse", "heal":
		f.link(e)
	case "command":
		if f.showsAll() || (e.PG == f.PG && e.PG != "") || changesPlacement(e.Text) {
			f.add(&Event{T: e.T}, Fault, "operator: "+strings.TrimSpace(e.Text))
		}
	case "VIOLATION":
		f.add(e, Violation, e.Text)
	case "start":
		if e.T > 0 { // every node starts at 0
			f.add(e, Fault, "start")
		}
	case "exit":
		if e.Text == "well" {
			e.Text = "after a graceful shutdown"
		}
		f.add(e, Fault, "exit "+e.Text)
	case "crash":
		if n := len(f.steps); n == 0 || f.steps[n-1].Node != e.Node || !strings.HasPrefix(f.steps[n-1].Text, "exit ") {
			f.add(e, Fault, "crash")
		}
	default:
		f.add(e, Fault, words(e.Event, e.Text))
	}
}

// Steps returns the steps so far, without the faults of nodes that play no part in them.
func (f *Filter) Steps() []Step {
	var steps []Step
	if f.dropped > 0 {
		steps = append(steps, Step{Kind: Gap, Text: "omitted: " + plural(f.dropped, "earlier message"), AtUS: f.steps[0].AtUS})
	}
	for _, s := range f.steps {
		otherPG := s.state != "" && f.PG != "" && s.state != s.Node+" "+f.PG // logged before the object's PG was known
		if !otherPG && (s.Kind != Fault || s.Node == "" || f.members[s.Node]) {
			steps = append(steps, s)
		}
	}
	return steps
}

func (f *Filter) add(e *Event, kind Kind, text string) *Step {
	s := Step{Kind: kind, Text: text, AtUS: e.T}
	if rank(e.Node) >= 0 {
		s.Node = e.Node
	}
	f.steps = append(f.steps, s)
	return &f.steps[len(f.steps)-1]
}

func (f *Filter) showsAll() bool { return f.PG == "" && f.Object == "" }

// concerns reports whether an event is about the filter's object or PG.
func (f *Filter) concerns(e *Event) bool {
	if f.Object != "" && e.Object != "" {
		return e.Object == f.Object
	}
	return f.showsAll() || (f.PG != "" && e.PG == f.PG)
}

// hasJustReplied reports whether one of the last few steps is a reply that has told a client its result.
func (f *Filter) hasJustReplied(client string) bool {
	for _, s := range slices.Backward(f.steps[max(0, len(f.steps)-10):]) {
		if s.Node == client || s.From == client {
			return s.Kind == Reply
		}
	}
	return false
}

func changesPlacement(command string) bool {
	return slices.ContainsFunc([]string{"osd down", "osd out", "osd in ", "osd lost", "osd destroy", "osd reweight", "pool set", "pg unfound"},
		func(name string) bool { return strings.HasPrefix(command, name) })
}

// topics names the protocols whose messages are details, by message type.
var topics = map[string]string{
	"pg query": "peering", "pg notify": "peering", "pg log": "peering", "pg activate": "peering", "pg activated": "peering",
	"pg history": "peering", "pg history ack": "peering", "pg remove": "peering",
	"pg pull": "recovery", "pg push": "recovery", "pg pushed": "recovery", "pg bundle": "recovery", "pg reserve": "recovery",
	"pg scan": "backfill", "pg scanned": "backfill", "pg cursor": "backfill", "pg cursor ack": "backfill",
	"pg scrub": "scrub", "pg scrubbed": "scrub", "pg repair": "scrub", "pg repaired": "scrub",
	"pg describe": "recovery", "pg described": "recovery",
	"sub-read": "shard reads",
}

func (f *Filter) message(e *Event) {
	if e.Type == "ping" || !f.concerns(e) {
		return
	}
	if f.Object != "" && e.Object == f.Object {
		f.PG = cmp.Or(f.PG, e.PG)
	}
	f.members[e.Node], f.members[e.Peer] = true, true
	s := f.add(e, Kind(e.Event), cmp.Or(e.Summary, words(e.Type, e.Object)))
	if e.Error != "" {
		s.Text = e.Error
	}
	s.From, s.SentUS, s.trouble = e.Peer, e.Sent, s.Kind == Fail || s.Kind == Blocked
	switch {
	case e.Type == "write" || e.Type == "read":
		s.op, s.acks = e.Object+" "+e.Request, s.Kind == Reply && strings.HasPrefix(s.Text, "ok")
	case e.Op != "":
		s.op = e.Object + " " + e.Op
		f.ops[e.Request] = s.op
	case e.Type == "sub-write":
		s.op = f.ops[e.Request]
		delete(f.ops, e.Request)
	default:
		s.topic = cmp.Or(topics[e.Type], e.Type)
	}
}

// restatedLogs are the log messages that add nothing to a PG's states.
var restatedLogs = []string{"pg interval", "pg created", "pg removed", "pg recovered", "pg scrub started", "pg scrub finished"}

func (f *Filter) log(e *Event) {
	pg, object := e.arg("pg"), e.arg("object")
	key := e.Node + " " + pg
	switch {
	case !f.showsAll() && (pg == "" || (f.PG != "" && pg != f.PG)):
	case e.Message == "pg state":
		f.state(e, key)
	case e.Message == "pg active":
		f.active[key] = " on " + e.arg("acting") + " from " + e.arg("version")
	case slices.Contains(restatedLogs, e.Message):
	case f.showsAll():
		f.add(e, Note, words(e.Message, e.Args))
	case f.PG != "" && (f.Object == "" || object == "" || strings.HasSuffix(object, ":"+f.Object)):
		f.add(e, Note, e.Message)
	}
}

// state reports a primary's new state, reduced to the words that say whether it serves clients.
func (f *Filter) state(e *Event, key string) {
	all := strings.Split(e.arg("state"), "+")
	text := all[0]
	if slices.Contains(all, "wait") {
		text += "+wait"
	}
	if all[0] == "active" {
		if f.active[key] == "" {
			return // it became active before the diagram starts
		}
		text += f.active[key]
	}
	changed := f.states[key] != text
	f.states[key] = text
	if changed && slices.Contains([]string{"active", "peered", "peering", "down", "incomplete"}, all[0]) {
		f.add(e, Note, "pg "+e.arg("pg")+" is "+text).state = key
	}
}

// linkWords describes a change to a link in one direction, and in both.
var linkWords = map[string][2]string{
	"cut":    {"cannot send to ", "partitioned from "},
	"refuse": {"refused by ", "refused by "},
	"heal":   {"can send again to ", "reconnected to "},
}

// link folds simultaneous changes to a node's links, in both directions, into one step.
func (f *Filter) link(e *Event) {
	if len(f.links) > 0 && f.steps[f.links[0].step].AtUS != e.T {
		f.links = f.links[:0]
	}
	i := slices.IndexFunc(f.links, func(l linkChange) bool {
		return l.event == e.Event && l.node == e.Text && slices.Contains(l.peers, e.Node)
	})
	if i >= 0 {
		f.links[i].mutual = true
	} else {
		if i = slices.IndexFunc(f.links, func(l linkChange) bool { return l.event == e.Event && l.node == e.Node }); i < 0 {
			i, f.links = len(f.links), append(f.links, linkChange{event: e.Event, node: e.Node, step: len(f.steps)})
			f.add(e, Fault, "")
		}
		f.links[i].peers = append(f.links[i].peers, e.Text)
	}
	l := &f.links[i]
	verb := linkWords[l.event][0]
	if l.mutual {
		verb = linkWords[l.event][1]
	}
	f.steps[l.step].Text = verb + strings.Join(l.peers, ", ")
}

// words joins the strings that are not empty.
func words(all ...string) string {
	return strings.Join(slices.DeleteFunc(all, func(w string) bool { return w == "" }), " ")
}
