package mapsync

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// MaxBytes limits the total size of the changes, or of the part of a whole map, in one message. A single change may
// exceed it.
const MaxBytes = 512 << 10

// changeOverhead is an upper bound on the encoding overhead of each change in a message, in bytes.
const changeOverhead = 8

// Source provides the maps that a daemon serves to its peers. It always holds at least one map.
type Source interface {
	Oldest() osdmap.Epoch                   // the oldest epoch whose change is kept
	Epoch() osdmap.Epoch                    // the newest epoch
	Change(osdmap.Epoch) ([]byte, bool)     // the encoded change that led to an epoch, if it is kept
	MapAt(osdmap.Epoch) (*osdmap.Map, bool) // the map of an epoch, if it is kept
	MadeAt(osdmap.Epoch) osdmap.UnixMilli   // when the map of an epoch was created; 0 if unknown
}

// Server serves requests for maps. The zero value is ready for use.
type Server struct {
	MaxChanges int // maximum number of changes in one message; if 0, only MaxBytes applies

	// These fields cache the whole map that was requested last. The map is kept in encoded form because it is requested
	// in parts.
	epoch   osdmap.Epoch
	encoded []byte
}

// Answer returns the body and the bulk of the reply to a request. A monitor adds its monmap to the body.
func (s *Server) Answer(src Source, ask *wire.GetMaps) (*wire.GetMapsReply, []byte, *wire.Error) {
	r := &wire.GetMapsReply{Oldest: src.Oldest(), Newest: src.Epoch()}
	if !ask.Whole {
		r.Changes, r.Made = s.changesAfter(src, ask.After), src.MadeAt(ask.After)
		return r, nil, nil
	}
	if r.Epoch = ask.Epoch; r.Epoch == 0 {
		r.Epoch = r.Newest
	}
	if err := s.encode(src, r.Epoch); err != nil {
		return nil, nil, err
	}
	r.Size = uint64(len(s.encoded))
	from := min(ask.Offset, r.Size)
	return r, s.encoded[from:min(from+MaxBytes, r.Size)], nil
}

// Push returns an unsolicited message with changes for a peer that has an older epoch. It returns nil if the peer is
// not missing any, or if they were trimmed, in which case the peer has to request a whole map.
func (s *Server) Push(src Source, has osdmap.Epoch) *wire.Maps {
	changes := s.changesAfter(src, has)
	if len(changes) == 0 {
		return nil
	}
	return &wire.Maps{Oldest: src.Oldest(), Newest: src.Epoch(), Changes: changes, Made: src.MadeAt(has)}
}

// changesAfter returns as many changes after epoch e as fit in one message, but at least one even if it is too large.
// It returns nil if the next epoch is the first map, or if the next change was trimmed.
func (s *Server) changesAfter(src Source, e osdmap.Epoch) (changes [][]byte) {
	size := 0
	for s.MaxChanges == 0 || len(changes) < s.MaxChanges {
		e++
		b, ok := src.Change(e)
		if !ok || len(changes) > 0 && size+len(b) > MaxBytes {
			break
		}
		size += len(b) + changeOverhead
		changes = append(changes, b)
	}
	return changes
}

// encode caches the encoded map of an epoch in s, unless it is there already.
func (s *Server) encode(src Source, e osdmap.Epoch) *wire.Error {
	if s.epoch == e {
		return nil
	}
	m, ok := src.MapAt(e)
	if !ok {
		return wire.NotFound.Errorf("epoch %d: only the maps from %d to %d are kept", e, src.Oldest()-1, src.Epoch())
	}
	b, err := m.Encode()
	if err != nil {
		return wire.Internal.Errorf("epoch %d: %v", e, err)
	}
	s.epoch, s.encoded = e, b
	return nil
}
