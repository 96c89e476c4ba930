package mapsync

import (
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Follower tracks what a daemon or client still has to fetch: either the incremental changes up to the newest epoch
// seen in any message, or the remaining parts of a full map. It does not hold the map itself, so some methods take the
// caller's current epoch as an argument. The zero value is ready for use.
type Follower struct {
	mentioned osdmap.Epoch // newest epoch that any message mentioned
	misses    int          // consecutive replies from monitors that did not have the epoch in f.mentioned

	whole bool         // a full map is being fetched
	epoch osdmap.Epoch // epoch of the full map; 0 (meaning the newest) until the first part arrives
	parts []byte       // parts of the full map received so far
}

// Mentioned returns the newest epoch that any message has mentioned.
func (f *Follower) Mentioned() osdmap.Epoch { return f.mentioned }

// Mention records that a message has mentioned an epoch.
func (f *Follower) Mention(e osdmap.Epoch) { f.mentioned = max(f.mentioned, e) }

// Miss records that a monitor replied without having the epoch returned by Mentioned. That epoch may have come from an
// unauthenticated notification and may never have existed. After limit consecutive misses, Miss therefore resets the
// mentioned epoch to the caller's current epoch (the has argument) and returns true.
func (f *Follower) Miss(has osdmap.Epoch, limit int) (forgotten bool) {
	if f.misses++; f.misses < limit {
		return false
	}
	f.misses, f.mentioned = 0, has
	return true
}

// Hit records a successful reply, which resets the count of consecutive misses.
func (f *Follower) Hit() { f.misses = 0 }

// Request returns the next request to send. If a full map is being fetched, it asks for the next part; otherwise it
// asks for the changes after the caller's current epoch (the has argument). monmap is the version of the caller's
// monitor map.
func (f *Follower) Request(has osdmap.Epoch, monmap uint64) *wire.GetMaps {
	if f.whole {
		return &wire.GetMaps{Whole: true, Epoch: f.epoch, Offset: uint64(len(f.parts)), Mons: monmap}
	}
	return &wire.GetMaps{After: has, Mons: monmap}
}

// Trimmed reports whether a reply shows that its sender no longer retains the changes after the requester's current
// epoch (the has argument). In that case the requester needs a full map.
func Trimmed(r *wire.GetMapsReply, has osdmap.Epoch) bool { return r.Oldest > has+1 }

// BeginWhole starts fetching the full map for epoch e, or the newest map if e is 0.
func (f *Follower) BeginWhole(e osdmap.Epoch) { f.whole, f.epoch, f.parts = true, e, nil }

// EndWhole abandons a full-map fetch and discards its parts, so that changes are requested again.
func (f *Follower) EndWhole() { f.whole, f.epoch, f.parts = false, 0, nil }

// FetchesWhole reports whether a full map is being fetched.
func (f *Follower) FetchesWhole() bool { return f.whole }

// AddPart adds the part from a reply to the full map being assembled. It returns the encoded map if it is now complete,
// and nil if more parts are needed. It returns an error if the part is inconsistent with the map being fetched. The
// fetch ends when AddPart returns either the map or an error.
func (f *Follower) AddPart(r *wire.GetMapsReply, part []byte) ([]byte, error) {
	if f.epoch == 0 {
		f.epoch = r.Epoch
	}
	f.parts = append(f.parts, part...)
	encoded, have := f.parts, uint64(len(f.parts))
	switch {
	case r.Epoch != f.epoch || r.Size < have || r.Size > osdmap.MaxEncodedBytes || len(part) == 0:
		f.EndWhole()
		return nil, fmt.Errorf("part of osdmap e%d does not fit: %d bytes of %d", r.Epoch, have, r.Size)
	case have < r.Size:
		return nil, nil
	}
	f.EndWhole()
	return encoded, nil
}
