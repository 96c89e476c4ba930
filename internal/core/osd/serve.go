package osd

import (
	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// mapServer serves the active osdmaps to clients and other OSDs.
type mapServer struct {
	*env
	source   inForce
	server   mapsync.Server
	informed map[core.Peer]osdmap.Epoch // newest epoch sent to each peer
}

const (
	maxChanges  = 1000 // maximum number of changes per message
	maxInformed = 4096 // maximum size of mapServer.informed
)

func newMapServer(e *env, ms *maps) *mapServer {
	return &mapServer{env: e, source: inForce{ms}, server: mapsync.Server{MaxChanges: maxChanges}, informed: map[core.Peer]osdmap.Epoch{}}
}

// answer replies to a request for osdmaps.
func (s *mapServer) answer(to core.Request, ask *wire.GetMaps) {
	if s.epoch() == 0 {
		s.fail(to, wire.Busy.Errorf("osd.%d has no map yet", int32(s.cfg.ID)))
		return
	}
	r, part, err := s.server.Answer(s.source, ask)
	if err != nil {
		s.fail(to, err)
		return
	}
	s.reply(to, r, part)
}

// inform sends a peer the incremental changes that it is missing if its osdmap is older than this OSD's. Each change is
// sent to a peer at most once (protocol 3.3).
func (s *mapServer) inform(who core.Peer, has osdmap.Epoch) {
	if has == 0 || has >= s.epoch() {
		return
	}
	sent := max(has, s.informed[who])
	push := s.server.Push(s.source, sent)
	if push == nil {
		return
	}
	if len(s.informed) > maxInformed {
		clear(s.informed) // harmless: some peers will receive changes twice
	}
	s.informed[who] = sent + osdmap.Epoch(len(push.Changes))
	if len(push.Changes) == 0 { // the peer fetches them all
		s.informed[who] = push.Newest
	}
	s.emit(core.Send{To: s.sender(who), Class: wire.Control, Type: wire.TypeMaps, Epoch: s.epoch(), Reserved: true, Body: push})
}

// inForce is a mapsync.DigestSource for the stored osdmaps, excluding those that are not active yet.
type inForce struct{ maps *maps }

// Epoch returns the current epoch.
func (f inForce) Epoch() osdmap.Epoch { return f.maps.epoch() }

// Oldest returns the oldest epoch whose change is stored, capped at the current epoch.
func (f inForce) Oldest() osdmap.Epoch { return min(f.maps.hist.Oldest(), f.Epoch()) }

// MadeAt returns the creation time of an epoch's map, or 0 if the map is not stored.
func (f inForce) MadeAt(e osdmap.Epoch) osdmap.UnixMilli { return f.maps.hist.MadeAt(e) }

// DigestAt returns the digest of an epoch's map, or 0 if the map is not stored.
func (f inForce) DigestAt(e osdmap.Epoch) uint64 { return f.maps.hist.DigestAt(e) }

// Change returns the incremental change that produced an epoch, if it is stored and active.
func (f inForce) Change(e osdmap.Epoch) ([]byte, bool) {
	if e > f.Epoch() {
		return nil, false
	}
	return f.maps.hist.Change(e)
}

// MapAt returns the map of an epoch, if it is stored and active.
func (f inForce) MapAt(e osdmap.Epoch) (*osdmap.Map, bool) {
	switch {
	case e > f.Epoch():
		return nil, false
	case e == f.Epoch():
		return f.maps.cur.Map(), true
	}
	return f.maps.hist.MapAt(e)
}
