package mapsync

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// MaxBytes limits the payload of one message, whether changes or part of a full map. A single change may exceed it.
const MaxBytes = 512 << 10

// maxPushed limits the changes in an unsolicited message, in bytes. All neighbors of a lagging peer push to it, so on a
// slow link their copies of a large change would queue behind the one that the peer is fetching.
const maxPushed = 16 << 10

// changeOverhead is an upper bound on the encoding overhead of each change in a message, in bytes.
const changeOverhead = 8

// Source provides the maps that a daemon serves to its peers. It always holds at least one map.
type Source interface {
	Oldest() osdmap.Epoch                   // the oldest epoch whose change is retained
	Epoch() osdmap.Epoch                    // the newest epoch
	Change(osdmap.Epoch) ([]byte, bool)     // the encoded change that produced an epoch, if retained
	MapAt(osdmap.Epoch) (*osdmap.Map, bool) // the map for an epoch, if retained
	MadeAt(osdmap.Epoch) osdmap.UnixMilli   // creation time of an epoch's map; 0 if unknown
}

// DigestSource is a Source that can prove which maps belong to its history.
type DigestSource interface {
	Source
	DigestAt(osdmap.Epoch) uint64 // digest of an epoch's map; 0 if unknown
}

func digestAt(src Source, e osdmap.Epoch) uint64 {
	if d, ok := src.(DigestSource); ok {
		return d.DigestAt(e)
	}
	return 0
}

// Server serves requests for maps. The zero value is ready for use.
type Server struct {
	MaxChanges int // maximum number of changes in one message; if 0, only MaxBytes applies

	// These fields cache the most recently requested full map. It is kept encoded because it is fetched in parts.
	epoch   osdmap.Epoch
	encoded []byte
}

// Answer builds the reply to a map request and returns its body and bulk payload. If the server is a monitor, the
// caller then adds the monmap to the body.
func (s *Server) Answer(src Source, ask *wire.GetMaps) (*wire.GetMapsReply, []byte, *wire.Error) {
	r := &wire.GetMapsReply{Oldest: src.Oldest(), Newest: src.Epoch()}
	r.Made, r.Digest = src.MadeAt(ask.After), digestAt(src, ask.After)
	if !ask.Whole {
		r.Changes = s.changesAfter(src, ask.After)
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

// Push builds an unsolicited message with the changes that a lagging peer is missing. It returns nil if the peer is up
// to date, or if the changes were trimmed, in which case the peer must request a full map. If the changes are large,
// the message only names the newest epoch, and the peer requests them.
func (s *Server) Push(src Source, has osdmap.Epoch) *wire.Maps {
	changes := s.changesAfter(src, has)
	if len(changes) == 0 {
		return nil
	}
	size := 0
	for _, c := range changes {
		size += len(c)
	}
	if size > maxPushed {
		changes = nil
	}
	return &wire.Maps{
		Oldest: src.Oldest(), Newest: src.Epoch(), Changes: changes,
		Made: src.MadeAt(has), Digest: digestAt(src, has),
	}
}

// changesAfter returns as many changes after epoch e as fit in one message, but at least one even if it is too large.
// It returns nil if the change for epoch e+1 is unavailable, because it was trimmed or because e+1 is the cluster's
// first map.
func (s *Server) changesAfter(src Source, e osdmap.Epoch) (changes [][]byte) {
	size := 0
	for s.MaxChanges == 0 || len(changes) < s.MaxChanges {
		e++
		b, ok := src.Change(e)
		if !ok || (len(changes) > 0 && size+len(b) > MaxBytes) {
			break
		}
		size += len(b) + changeOverhead
		changes = append(changes, b)
	}
	return changes
}

// encode encodes an epoch's map and caches it in s, unless it is already cached.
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
