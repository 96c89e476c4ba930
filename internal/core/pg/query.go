package pg

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Query is the detailed reply to "pg query": the PG's state, the OSDs it is waiting for, and why.
type Query struct {
	PG       string         `json:"pgid"`
	State    string         `json:"state"`
	Epoch    osdmap.Epoch   `json:"epoch"`
	Up       []osdmap.OSDID `json:"up"`
	Acting   []osdmap.OSDID `json:"acting"`
	Primary  osdmap.OSDID   `json:"primary"`
	Phase    string         `json:"phase"`
	Why      string         `json:"why,omitempty"`
	Blocked  []osdmap.OSDID `json:"blocked_by,omitempty"`
	Interval osdmap.Epoch   `json:"same_interval_since"`

	Info    QueryInfo       `json:"info"`
	Past    []QueryInterval `json:"past_intervals"`
	Peers   []QueryPeer     `json:"peers,omitempty"`
	Leases  []QueryBound    `json:"older_leases,omitempty"`
	Lease   int64           `json:"lease_left_ms"`
	Unfound []string        `json:"unfound,omitempty"`
	Waiting int             `json:"operations_waiting"`
	Flight  int             `json:"writes_under_way"`
	Want    []osdmap.OSDID  `json:"want_acting,omitempty"`

	Fallbacks []QueryFallback `json:"fallbacks,omitempty"` // for the first 100 unfound objects

	Watchers int            `json:"watchers,omitempty"` // number of watches on all objects
	Watched  []QueryWatched `json:"watched,omitempty"`  // the first 100 objects that have watchers

	// Unconfirmed lists the OSDs whose logs may be incomplete after an unclean shutdown. It is empty unless the PG is
	// down for that reason.
	Unconfirmed []osdmap.OSDID `json:"unconfirmed,omitempty"`
}

// QueryFallback says what the primary does about an unfound object.
type QueryFallback struct {
	Object string `json:"object"`
	Action string `json:"action"` // wait, restore, remove, or ask (the operator)
	Why    string `json:"why"`
}

// QueryInfo describes a replica.
type QueryInfo struct {
	LastUpdate       string       `json:"last_update"`
	LogTail          string       `json:"log_tail"`
	LES              osdmap.Epoch `json:"last_epoch_started"`
	HistoryLES       osdmap.Epoch `json:"history_les"`
	LEC              osdmap.Epoch `json:"last_epoch_clean"`
	Created          osdmap.Epoch `json:"created"`
	Missing          uint64       `json:"missing"`
	Incomplete       bool         `json:"backfill_incomplete"`
	Damaged          bool         `json:"damaged,omitempty"` // the replica was corrupt and is being backfilled
	Cursor           string       `json:"last_backfill,omitempty"`
	Objects          uint64       `json:"objects"`
	Bytes            uint64       `json:"bytes"`
	ScrubMS          uint64       `json:"last_scrub_ms,omitempty"`
	DeepMS           uint64       `json:"last_deep_scrub_ms,omitempty"`
	Inconsistent     uint64       `json:"inconsistent,omitempty"` // inconsistent objects found by the last scrub
	ResultsKept      int          `json:"results_kept,omitempty"`
	ResultsForgotten string       `json:"results_forgotten_upto,omitempty"`

	Shard   uint8  `json:"shard,omitempty"`   // the replica's shard number in an erasure-coded pool
	Settled string `json:"settled,omitempty"` // the writes up to this version can no longer be undone
}

// QueryInterval is a past interval.
type QueryInterval struct {
	First   osdmap.Epoch   `json:"first"`
	Last    osdmap.Epoch   `json:"last"`
	Acting  []osdmap.OSDID `json:"acting"`
	Wrote   bool           `json:"maybe_went_rw"`
	CutOff  bool           `json:"cut_off,omitempty"`
	Needed  bool           `json:"needed"`
	Answers bool           `json:"answered"`
}

// QueryPeer describes another OSD.
type QueryPeer struct {
	OSD       osdmap.OSDID `json:"osd"`
	Role      string       `json:"role"`
	Heard     bool         `json:"heard"` // the peer has replied in this interval
	Activated bool         `json:"activated"`
	Acked     string       `json:"acked,omitempty"`
	Missing   int          `json:"missing"`
	Reserved  string       `json:"reservation,omitempty"` // granted, asked or refused
	Info      *QueryInfo   `json:"info,omitempty"`
}

// QueryBound describes a lease that was granted in an earlier interval and may still be valid.
type QueryBound struct {
	OSD  osdmap.OSDID `json:"osd"`
	Left int64        `json:"left_ms"`
}

// Query returns the state of the PG in detail.
func (pg *PG) Query() Query {
	iv := pg.iv
	info := pg.own.info
	info.Missing, info.Objects, info.Bytes = uint64(pg.own.missing.len()), pg.own.stats.Objects, pg.own.stats.Bytes
	q := Query{
		PG: pg.cfg.PG.String(), State: pg.State(), Epoch: pg.Epoch(), Up: slices.Clone(iv.Up), Acting: osdsOf(iv.Acting),
		Primary: iv.Primary, Interval: iv.First, Info: *queryInfo(&info), Phase: "not the primary",
	}
	q.Info.ResultsKept, q.Info.ResultsForgotten = len(pg.own.results.trimmed), pg.own.info.DupTail.String()
	q.Leases = pg.bounds.describe()
	for _, past := range pg.own.info.Past {
		q.Past = append(q.Past, QueryInterval{First: past.First, Last: past.Last, Acting: osdsOf(past.Acting), Wrote: past.Wrote, CutOff: past.CutOff})
	}
	if pg.pri != nil {
		pg.pri.describe(&q)
	}
	return q
}

// describe adds primary-only information to the "pg query" reply.
func (p *primary) describe(q *Query) {
	p.peering.describe(q)
	p.watchers.describe(q)
	q.Lease = p.lease.left(p.now.Mono).Milliseconds()
	for _, k := range p.recovery.unfoundKeys() {
		q.Unfound = append(q.Unfound, k.String())
	}
	p.recovery.describeFallbacks(q)
	q.Waiting, q.Flight = p.queue.count()
	for _, peer := range p.group.peers {
		qp := QueryPeer{OSD: peer.id, Role: "stray", Heard: peer.info != nil, Activated: peer.activated, Missing: peer.missing.len()}
		switch {
		case p.iv.isActing(peer.id):
			qp.Role = "acting"
		case p.iv.isUp(peer.id):
			qp.Role = "backfill target"
		}
		if peer.isMember() {
			qp.Acked = peer.acked.String()
		}
		qp.Reserved = p.recovery.reservationAt(peer)
		if peer.info != nil && !peer.hasNoReplica {
			qp.Info = queryInfo(peer.info)
		}
		q.Peers = append(q.Peers, qp)
	}
}

// queryInfo converts a replica's info to a QueryInfo.
func queryInfo(info *wire.PGInfo) *QueryInfo {
	scrubbed, deepScrubbed := scrubDates(info)
	q := &QueryInfo{
		LastUpdate: info.LastUpdate.String(), LogTail: info.LogTail.String(), LES: info.LES, HistoryLES: info.HistoryLES,
		LEC: info.LEC, Created: info.Created, Missing: info.Missing, Incomplete: info.Incomplete, Damaged: info.Damaged,
		Objects: info.Objects, Bytes: info.Bytes,
		ScrubMS: scrubbed, DeepMS: deepScrubbed, Inconsistent: info.Inconsistent,
	}
	if info.Shard != 0 {
		q.Shard, q.Settled = info.Shard, info.Settled.String()
	}
	if info.Incomplete && info.Cursor != (wire.Cursor{}) {
		q.Cursor = fmt.Sprintf("%08x:%s", info.Cursor.Hash, info.Cursor.Name)
	}
	return q
}
