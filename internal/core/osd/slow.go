package osd

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// This file builds the descriptions of in-progress requests that operators see. Nothing is recorded while a request
// executes. Instead, the PG works out what the request is waiting for on demand, when an operator asks or when a beacon
// has to report the request as slow.

// targetOf returns the object targeted by a request from another OSD, or nil if there is none.
func targetOf(body any) *wire.Target {
	if w, ok := body.(*wire.SubWrite); ok {
		return &w.Target
	}
	return nil
}

// oldest returns up to n of the oldest requests that satisfy a predicate.
func (o *ops) oldest(n int, holds func(*op) bool) []core.Request {
	var all []core.Request
	for r, op := range o.running {
		if holds(&op) {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b core.Request) int {
		return cmp.Or(cmp.Compare(o.running[a].since, o.running[b].since), cmp.Compare(a, b))
	})
	return all[:min(n, len(all))]
}

// waitsFor returns what an in-progress request is waiting for.
func (o *ops) waitsFor(r core.Request) pg.Waits {
	if o.running[r].shard {
		return pg.Waits{Text: "for its own disk"}
	}
	if s := o.pgs.get(o.running[r].pg); s != nil {
		return s.pg.WaitsFor(r, o.now)
	}
	return pg.Waits{}
}

// slowest describes up to n of the oldest slow operations.
func (o *ops) slowest(n int) []wire.SlowOp {
	var list []wire.SlowOp
	for _, r := range o.oldest(n, o.isSlow) {
		op, waits := o.running[r], o.waitsFor(r)
		slow := wire.SlowOp{PG: wire.PG(op.pg), Type: op.typ, For: millis(o.now.Mono - op.since), Waits: waits.Text, OSDs: waits.OSDs}
		if op.on != nil {
			slow.Object = op.on.Object
			if op.on.Namespace != "" {
				slow.Object = op.on.Namespace + "/" + slow.Object
			}
			slow.Object = shortened(slow.Object)
		}
		list = append(list, slow)
	}
	return list
}

// shortened truncates a long name.
func shortened(name string) string {
	const longest = 200
	if len(name) <= longest {
		return name
	}
	end := longest - len("…")
	for end > 0 && !utf8.RuneStart(name[end]) {
		end--
	}
	return name[:end] + "…"
}

// InProgress is the reply to "osd ops".
type InProgress struct {
	OSD      osdmap.OSDID `json:"osd"`
	All      int          `json:"in_progress"` // number of requests in progress
	Slow     uint32       `json:"slow"`        // number of slow client operations
	Requests []Request    `json:"requests"`    // the oldest requests, at most 50
}

// Request is a request in progress: a client operation, a command, or a message from another OSD.
type Request struct {
	Type      string `json:"type"` // read, write, list, command, or sub-write (a replicated write)
	From      string `json:"from"` // such as client.app or osd.3
	PG        string `json:"pg"`
	Pool      string `json:"pool"`
	Namespace string `json:"namespace,omitempty"`
	Object    string `json:"object,omitempty"`
	AgeMS     int64  `json:"age_ms"`
	Slow      bool   `json:"slow"` // a client operation that has exceeded osd_op_complaint_time
	// Waits says what the request is waiting for, as a phrase such as "for osd.5 to store it".
	Waits   string         `json:"waits,omitempty"`
	Blocked []osdmap.OSDID `json:"blocked_by,omitempty"` // other OSDs that the request is waiting for
}

// maxRequests is the maximum number of requests in an "osd ops" reply, chosen so that the reply fits in one message
// even with long names.
const maxRequests = 50

// inProgress describes the oldest requests in progress.
func (o *ops) inProgress() InProgress {
	answer := InProgress{OSD: o.cfg.ID, All: len(o.running), Slow: o.countSlow(), Requests: []Request{}}
	for _, r := range o.oldest(maxRequests, func(*op) bool { return true }) {
		op, waits := o.running[r], o.waitsFor(r)
		one := Request{Type: op.typ.String(), From: op.from.Entity.String(), PG: op.pg.String(), AgeMS: (o.now.Mono - op.since).Milliseconds(),
			Slow: o.isSlow(&op), Waits: waits.Text, Blocked: waits.OSDs}
		if pool, ok := o.cur.Map().Pool(op.pg.Pool); ok {
			one.Pool = pool.Name
		}
		if op.on != nil {
			one.Namespace, one.Object = op.on.Namespace, op.on.Object
		}
		answer.Requests = append(answer.Requests, one)
	}
	return answer
}
