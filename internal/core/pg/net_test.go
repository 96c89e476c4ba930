package pg

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// network carries messages between a script's OSDs. For each pair of incarnations and each traffic class, messages stay
// in order until the session is reset.
type network struct {
	w      *world
	queue  []*message
	rules  []rule
	choked []rule // the directions whose send queue is full
	record []*message
	on     bool // whether sent messages are appended to record
	calls  []*message
	reqs   uint64
	edit   func(*message) // if set, it may change each message that an OSD sends
}

// message is a one-way message, request or reply in transit to an OSD or client.
type message struct {
	from, to  osdmap.OSDID
	fromGID   wire.GID
	toGID     wire.GID
	class     wire.Class
	typ       wire.Type
	epoch     osdmap.Epoch
	body      any
	bulk      []byte
	replyBulk []byte
	err       *wire.Error
	call      *core.Call // for a request, the call that is waiting for the reply
	answers   *message   // for a reply, its request
	deadline  time.Duration
	client    *clientOp // set for a client request
	over      bool
}

// rule is a network fault that holds, drops or rejects matching messages.
type rule struct {
	from, to osdmap.OSDID // -1 matches any OSD
	typ      string       // empty matches any type
	drop     bool
	reject   bool // calls fail immediately
}

func (r *rule) hits(m *message) bool {
	return (r.from < 0 || r.from == m.from) && (r.to < 0 || r.to == m.to) && (r.typ == "" || r.typ == m.name())
}

func (m *message) name() string {
	if m.answers != nil {
		return m.typ.String() + " reply"
	}
	return m.typ.String()
}

// parse parses a direction, such as 0>1, 0-1 or *>1, and a type.
func (n *network) parse(args []string, drop bool) []rule {
	typ := strings.Join(args[1:], " ")
	sep := ">"
	if strings.Contains(args[0], "-") {
		sep = "-"
	}
	a, b, _ := strings.Cut(args[0], sep)
	id := func(s string) osdmap.OSDID {
		if s == "*" {
			return -1
		}
		return n.w.ids(s)[0]
	}
	rules := []rule{{from: id(a), to: id(b), typ: typ, drop: drop}}
	if sep == "-" {
		rules = append(rules, rule{from: id(b), to: id(a), typ: typ, drop: drop})
	}
	return rules
}

// eraseRemovals clears the fields of a message that show that its sender has removed an object.
func eraseRemovals(body any) {
	switch b := body.(type) {
	case *wire.PGNotify:
		b.Info.WholeAt = wire.PGVersion{}
	case *wire.PGActivated:
		b.Info.WholeAt = wire.PGVersion{}
	case *wire.PGPush:
		if b.Absent && b.Delete {
			b.Have, b.Delete = wire.PGVersion{}, false
		}
		b.Removed, b.RemovalTail = wire.PGVersion{}, wire.PGVersion{}
	}
}

// send puts a copy of a message into the queue, so that sender and receiver share nothing.
func (n *network) send(o *testOSD, s core.Send, call *core.Call) {
	var id osdmap.OSDID
	if _, err := fmt.Sscanf(s.To.Entity.String(), "osd.%d", &id); err != nil {
		n.w.t.Fatalf("to %v", s.To.Entity)
	}
	m := &message{from: o.id, to: id, fromGID: o.gid, toGID: s.To.GID, class: s.Class, typ: s.Type, epoch: s.Epoch, body: copied(s.Body), bulk: s.Bulk, call: call}
	if o.erased {
		eraseRemovals(m.body)
	}
	if n.edit != nil {
		n.edit(m)
	}
	if items := pageItems(m.body); o.pg != nil && items > o.pg.settings.PageItems {
		n.w.printf("%d>%d %v has %d items", o.id, id, s.Type, items)
	}
	if !s.Type.TravelsBy(s.Class) {
		n.w.t.Fatalf("%v does not travel by %v", s.Type, s.Class)
	}
	if call != nil {
		m.deadline = n.w.now + call.Timeout
		n.calls = append(n.calls, m)
	}
	if call != nil && slices.ContainsFunc(n.choked, func(r rule) bool { return r.hits(m) }) {
		n.answered(m, nil, nil, core.ErrQueueFull)
		return
	}
	n.put(m)
}

// pageItems returns the length of a message's list, if that list is sent in pages.
func pageItems(body any) int {
	switch b := body.(type) {
	case *wire.PGLog:
		return len(b.Entries)
	case *wire.PGActivate:
		return len(b.Entries) + len(b.Dups)
	case *wire.PGActivated:
		return len(b.Missing)
	case *wire.PGScrubbed:
		return len(b.Objects)
	case *wire.PGDescribe:
		return len(b.Objects)
	}
	return 0
}

func copied(body any) any {
	fresh := reflect.New(reflect.TypeOf(body).Elem()).Interface()
	if err := wire.ParseBody(wire.AppendBody(nil, body), fresh, true); err != nil {
		panic(err)
	}
	return fresh
}

func (n *network) put(m *message) {
	if n.on && m.call == nil && m.answers == nil {
		n.record = append(n.record, m)
	}
	n.queue = append(n.queue, m)
}

// deliver delivers all queued messages that no rule holds back, and reports whether any message left the queue.
func (n *network) deliver() bool {
	waiting := n.queue
	n.queue = nil
	moved := false
	held := map[string]bool{}
	var left []*message
	for _, m := range waiting {
		key := fmt.Sprint(m.from, m.to, m.class)
		switch fate := n.fate(m); {
		case fate == "drop":
			moved = true
		case fate == "refuse":
			moved = true
			if m.call != nil {
				n.answered(m, nil, nil, core.ErrDown)
			}
		case fate == "hold" || held[key] && m.class == wire.Data:
			held[key] = true // later messages of the session wait, too
			left = append(left, m)
		default:
			n.arrive(m)
			moved = true
		}
	}
	n.queue = append(left, n.queue...)
	return moved
}

func (n *network) fate(m *message) string {
	for _, r := range n.rules {
		if r.hits(m) {
			switch {
			case r.reject:
				return "refuse"
			case r.drop:
				return "drop"
			}
			return "hold"
		}
	}
	if o := n.w.osds[m.to]; o.running && o.gid == m.toGID && m.epoch > o.epoch {
		return "hold" // the OSD must receive the map first (protocol 3.3)
	}
	return ""
}

func (n *network) arrive(m *message) {
	o := n.w.osds[m.to]
	if n.w.verbose {
		n.w.printf("%d>%d %s%s", m.from, m.to, m.name(), brief(m.body))
	}
	if m.answers != nil {
		m.answers.replyBulk = m.bulk
		n.answered(m.answers, m.body, m.err, nil)
		return
	}
	if !o.running || o.gid != m.toGID {
		if m.call != nil {
			n.answered(m, nil, nil, core.ErrDown)
		}
		return
	}
	from := core.Peer{Entity: entityOf(m.from), GID: m.fromGID}
	if l, ok := m.body.(*wire.PGLeases); ok {
		for _, lease := range l.Leases {
			o.queue = append(o.queue, LeaseReceived{From: from, Lease: lease})
		}
		return
	}
	r := core.Received{From: from, Class: m.class, Type: m.typ, Epoch: m.epoch, Body: copied(m.body), Bulk: slices.Clone(m.bulk)}
	if m.call != nil {
		n.reqs++
		r.Request = core.Request(n.reqs)
		o.reqs[r.Request] = m
		if m.call.Trace != 0 {
			r.Trace = &core.Trace{ID: m.call.Trace, Arrived: n.w.time(o).Mono}
		}
	}
	o.queue = append(o.queue, r)
}

// answered completes a call.
func (n *network) answered(call *message, body any, failed *wire.Error, err error) {
	if call.over {
		return
	}
	call.over = true
	n.calls = slices.DeleteFunc(n.calls, func(m *message) bool { return m == call })
	o := n.w.osds[call.from]
	if !o.running || o.gid != call.fromGID {
		return
	}
	a := core.Answered{Token: call.call.Token, From: core.Peer{Entity: entityOf(call.to), GID: call.toGID}, Err: err}
	switch {
	case failed != nil:
		a.Err = failed
	case err == nil:
		a.Body, a.Bulk = body, call.replyBulk
	}
	o.queue = append(o.queue, a)
}

func (w *world) reply(o *testOSD, req core.Request, body any, bulk []byte, failed *wire.Error) {
	m := o.reqs[req]
	delete(o.reqs, req)
	switch {
	case m == nil:
	case m.client != nil:
		w.clientReply(m.client, body, bulk, failed)
	default:
		a := &message{from: o.id, to: m.from, fromGID: o.gid, toGID: m.fromGID, class: m.class, typ: m.typ, answers: m, err: failed}
		if body != nil {
			a.body, a.bulk = copied(body), slices.Clone(bulk)
		}
		w.net.put(a)
	}
}

// reset ends the sessions between two OSDs.
func (n *network) reset(a, b osdmap.OSDID) {
	is := func(want, id osdmap.OSDID) bool { return want < 0 || want == id }
	between := func(m *message) bool { return is(a, m.from) && is(b, m.to) || is(b, m.from) && is(a, m.to) }
	n.queue = slices.DeleteFunc(n.queue, between)
	for _, m := range slices.Clone(n.calls) {
		if between(m) {
			n.answered(m, nil, nil, core.ErrReset)
		}
	}
}

// lose ends all sessions of an OSD that has stopped.
func (n *network) lose(id osdmap.OSDID) {
	for _, o := range n.w.osds {
		n.reset(id, o.id)
	}
}

func (n *network) expire() {
	for _, m := range slices.Clone(n.calls) {
		if m.call.Timeout > 0 && n.w.now >= m.deadline {
			n.answered(m, nil, nil, core.ErrTimeout)
		}
	}
}

func (n *network) heal() {
	for _, r := range n.rules {
		if r.drop {
			for _, m := range slices.Clone(n.calls) {
				back := &message{from: m.to, to: m.from}
				if r.hits(m) || (&rule{from: r.from, to: r.to}).hits(back) {
					n.answered(m, nil, nil, core.ErrReset)
				}
			}
		}
	}
	n.rules = slices.DeleteFunc(n.rules, func(r rule) bool { return r.drop })
}

// brief returns the most important fields of a body.
func brief(body any) string {
	switch b := body.(type) {
	case *wire.SubWrite:
		s := fmt.Sprintf(" %v %s", b.Version, b.Object)
		if b.EntryOnly {
			s += " entry only"
		}
		return s
	case *wire.SubWriteReply:
		return fmt.Sprintf(" %v %v", b.Ack, b.Version)
	case *wire.PGPush:
		s := fmt.Sprintf(" %s %v part %d", b.Object.Name, b.Version, b.Part)
		if b.Delete {
			s += " delete"
		}
		if b.Absent {
			s += " absent"
		}
		return s
	case *wire.SubRead:
		return fmt.Sprintf(" %s %v, %d bytes at %d", b.Object.Name, b.Version, b.Length, b.Offset)
	case *wire.PGPull:
		return fmt.Sprintf(" %s %v part %d", b.Object.Name, b.Need, b.Part)
	case *wire.PGActivate:
		if b.MissingAfter.Name != "" {
			return " missing after " + b.MissingAfter.Name
		}
		return fmt.Sprintf(" since %v, %d entries", b.Since, len(b.Entries))
	case *wire.PGActivated:
		if b.Received > 0 {
			return fmt.Sprintf(" has %d so far", b.Received)
		}
		return fmt.Sprintf(" missing %d", len(b.Missing))
	case *wire.PGNotify:
		return fmt.Sprintf(" last_update %v les %d", b.Info.LastUpdate, b.Info.LES)
	}
	return ""
}

var errUnknownCommand = errors.New("unknown command")
