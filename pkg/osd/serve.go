package osd

import (
	"zeph/pkg/core"
	"zeph/pkg/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// mapServer passes the osdmaps in force on to clients and other OSDs.
type mapServer struct {
	*env
	source   inForce
	server   mapsync.Server
	informed map[core.Peer]osdmap.Epoch // by peer: newest epoch whose change was sent to it
}

const (
	maxChanges  = 1000 // limit for the changes in one message
	maxInformed = 4096 // limit for the peers in mapServer.informed
)

func newMapServer(e *env, ms *maps) *mapServer {
	return &mapServer{env: e, source: inForce{ms}, server: mapsync.Server{MaxChanges: maxChanges}, informed: map[core.Peer]osdmap.Epoch{}}
}

// answer answers a request for osdmaps.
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

// inform sends a peer with an older osdmap the changes that it lacks, each once (protocol 3.3).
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
		clear(s.informed) // some peers get changes a second time
	}
	s.informed[who] = sent + osdmap.Epoch(len(push.Changes))
	s.emit(core.Send{To: s.sender(who), Class: wire.Control, Type: wire.TypeMaps, Epoch: s.epoch(), Reserved: true, Body: push})
}

// inForce is a mapsync.Source of the stored osdmaps, without those that are not in force yet.
type inForce struct{ maps *maps }

// Epoch returns the epoch in force.
func (f inForce) Epoch() osdmap.Epoch { return f.maps.epoch() }

// Oldest returns the oldest epoch whose change is stored, but at most the epoch in force.
func (f inForce) Oldest() osdmap.Epoch { return min(f.maps.hist.Oldest(), f.Epoch()) }

// MadeAt returns when the map of an epoch was made, or 0 if it is not stored.
func (f inForce) MadeAt(e osdmap.Epoch) osdmap.UnixMilli { return f.maps.hist.MadeAt(e) }

// Change returns the change that led to an epoch, if it is stored and in force.
func (f inForce) Change(e osdmap.Epoch) ([]byte, bool) {
	if e > f.Epoch() {
		return nil, false
	}
	return f.maps.hist.Change(e)
}

// MapAt returns the map of an epoch, if it is stored and in force.
func (f inForce) MapAt(e osdmap.Epoch) (*osdmap.Map, bool) {
	switch {
	case e > f.Epoch():
		return nil, false
	case e == f.Epoch():
		return f.maps.cur.Map(), true
	}
	return f.maps.hist.MapAt(e)
}
