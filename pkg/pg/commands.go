package pg

import (
	"encoding/json"
	"fmt"
	"slices"

	"zeph/pkg/core"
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
		pg.pri.scrub.handleCommand(r.Request, c)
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
