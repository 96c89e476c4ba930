package pg

import (
	"encoding/json"
	"fmt"

	"zeph/internal/core"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// handleCommand executes an operator's command.
func (pg *PG) handleCommand(r core.Received, c *wire.Command) {
	if pg.pri == nil && c.Name != "pg query" {
		pg.failNotPrimary(r.Request)
		return
	}
	switch c.Name {
	case "pg query":
		pg.host.replyJSON(r.Request, "", pg.Explain())
	case "pg unfound list":
		pg.pri.recovery.listUnfound(r.Request)
	case "pg unfound delete", "pg unfound revert":
		if c.Name == "pg unfound revert" && pg.host.isErasure() {
			pg.host.fail(r.Request, wire.Denied.Errorf("pg %v is erasure-coded, so it has no older version "+
				"to revert to: bring back the OSDs that have the shards, or use pg unfound delete", pg.cfg.PG))
			return
		}
		mayHaveUnfound := pg.pri.recovery.countUnfound() > 0 || !pg.pri.peering.isActive()
		if mayHaveUnfound && !pg.pri.peering.serving() {
			pg.host.fail(r.Request, wire.Denied.Errorf("pg %v is %s", pg.cfg.PG, pg.State()))
			return
		}
		mode := deleteOnRequest
		if c.Name == "pg unfound revert" {
			mode = revertOnRequest
		}
		force, _ := c.Arg("force")
		pg.pri.recovery.reverter.handleCommand(r.Request, mode, force == "true")
	default:
		pg.pri.scrub.handleCommand(r.Request, c)
	}
}

// Command replies use the types in package status, which are stable across releases.

// Explain returns the reply to "pg query". Its Detail field holds the full Query.
func (pg *PG) Explain() status.Query {
	q := pg.Query()
	detail, err := json.Marshal(q)
	if err != nil {
		panic("pg: query: " + err.Error()) // every type in Query can be marshaled
	}
	s := status.Query{PG: q.PG, State: q.State, Epoch: q.Epoch, Up: notNil(q.Up), Acting: notNil(q.Acting), Blocked: notNil(q.Blocked), Why: []string{}, Detail: detail}
	if pg.pri != nil && pg.host.isErasure() {
		s.K = int(pg.pool.K)
		for _, id := range s.Acting {
			s.Shards = append(s.Shards, int(pg.pri.group.shardOf(id)))
		}
	}
	if pg.rejection != nil {
		s.Why = append(s.Why, pg.whyFailed())
	}
	if q.Why != "" {
		s.Why = append(s.Why, q.Why)
	}
	if pg.pri != nil && pg.pri.group.mayHaveLostObjects() {
		s.Why = append(s.Why, fmt.Sprintf("the store of %v has lost objects: \"not found\" replies, new objects and listings wait until all replicas have been compared", pg.cfg.OSD))
	}
	if pg.pri != nil {
		s.Why = append(s.Why, pg.pri.recovery.backfill.why()...)
		if r := pg.pri.recovery.reportRejected(); r.Count > 0 {
			s.Why = append(s.Why, fmt.Sprintf("object %q cannot be copied to %v: %q", r.Object, r.OSD, r.Why))
		}
	}
	if pg.pri != nil && pg.pri.peering.state() == sPeered {
		s.Why = append(s.Why, pg.pri.peering.whyPeered()...)
	}
	return s
}

// notNil returns a non-nil copy of list, so that JSON encodes it as an array and never as null.
func notNil[T any](list []T) []T { return append([]T{}, list...) }
