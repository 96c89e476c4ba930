package pg

import (
	"encoding/json"
	"fmt"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// handleCommand carries out a command of an operator.
func (pg *PG) handleCommand(r core.Received, c *wire.Command) {
	if pg.pri == nil && c.Name != "pg query" {
		pg.fail(r.Request, wire.WrongPrimary.Errorf("pg %v: in epoch %d the primary is %v", pg.cfg.PG, pg.Epoch(), pg.iv.Primary))
		return
	}
	switch c.Name {
	case "pg query":
		pg.answerJSON(r.Request, "", pg.Explain())
	case "pg unfound list":
		pg.listUnfound(r.Request)
	case "pg unfound delete", "pg unfound revert":
		pg.giveUpUnfound(r.Request, c.Name == "pg unfound revert")
	default:
		pg.scrubCommand(r.Request, c)
	}
}

// Answers to commands have the types of package status, which are the same in every version.

// Explain returns the answer to "pg query". Its detail contains the whole Query.
func (pg *PG) Explain() status.Query {
	q := pg.Query()
	detail, err := json.Marshal(q)
	if err != nil {
		panic("pg: query: " + err.Error()) // Query has only types that JSON supports
	}
	s := status.Query{PG: q.PG, State: q.State, Epoch: q.Epoch, Up: notNil(q.Up), Acting: notNil(q.Acting), Blocked: notNil(q.Blocked), Why: []string{}, Detail: detail}
	if q.Why != "" {
		s.Why = append(s.Why, q.Why)
	}
	if pg.pri != nil && pg.pri.group.mayHaveLostObjects() {
		s.Why = append(s.Why, fmt.Sprintf("the store of %v has lost objects: \"not found\", new objects and listings wait until all copies have been compared", pg.cfg.OSD))
	}
	if pg.pri != nil && pg.pri.phase == active && pg.iv.isBelowMinSize() {
		s.Why = append(s.Why, fmt.Sprintf("copies available: %d; min_size is %d, so clients are not served until there are more", len(pg.iv.Acting), pg.iv.MinSize))
	}
	return s
}

// notNil returns a copy of a list that is not null in JSON.
func notNil[T any](list []T) []T { return append([]T{}, list...) }

// listUnfound answers with the unfound objects, and the OSDs that may have them.
func (pg *PG) listUnfound(to core.Request) {
	u := status.Unfound{PG: pg.cfg.PG.String(), Objects: []status.UnfoundOne{}, Asked: notNil(osdsOf(pg.iv.Acting)), ToAsk: notNil(pg.mayHaveUnfound())}
	for _, k := range sortedKeys(pg.pri.recovery.unfound) {
		m := pg.own.missing.need[k]
		one := status.UnfoundOne{Namespace: k.Namespace, Name: k.Name, Need: m.Need.String()}
		if !m.Have.IsZero() && m.Have != m.Need {
			one.Prior = m.Have.String()
		}
		u.Objects = append(u.Objects, one)
	}
	for _, p := range pg.pri.group.peers {
		if p.info != nil && !slices.Contains(u.Asked, p.id) {
			u.Asked = append(u.Asked, p.id)
		}
	}
	pg.answerJSON(to, "", u)
}

// listInconsistent answers with the inconsistent objects that the last scrub found.
func (pg *PG) listInconsistent(to core.Request) {
	if pg.learnSchedule().repeatDeep {
		pg.fail(to, wire.Denied.Errorf("pg %v: an earlier primary found %d inconsistent objects; the next deep scrub will find their names", pg.cfg.PG, pg.own.info.Inconsistent))
		return
	}
	answer := status.Inconsistent{PG: pg.cfg.PG.String(), ScrubMS: osdmap.UnixMilli(pg.own.info.Scrubbed), Objects: []status.InconsistentOne{}}
	for _, inc := range pg.pri.scrub.last {
		if !inc.Repaired {
			answer.Objects = append(answer.Objects, inc.one())
		}
	}
	pg.answerJSON(to, "", answer)
}

// one returns the object as status.InconsistentOne.
func (inc *Inconsistency) one() status.InconsistentOne {
	one := status.InconsistentOne{Namespace: inc.key.Namespace, Name: inc.key.Name, Version: inc.Version, Copies: []status.CopyState{}, Fixable: inc.Why == ""}
	for _, id := range inc.Right {
		one.Copies = append(one.Copies, status.CopyState{OSD: id, Errors: []string{}})
	}
	for _, w := range inc.Wrong {
		one.Copies = append(one.Copies, status.CopyState{OSD: w.OSD, Errors: []string{w.What}, From: w.Offset, To: w.Offset + w.Length})
	}
	slices.SortStableFunc(one.Copies, func(a, b status.CopyState) int { return int(a.OSD) - int(b.OSD) })
	return one
}
