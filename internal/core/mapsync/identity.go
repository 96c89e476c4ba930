package mapsync

import (
	"bytes"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Identity tells apart the maps that different histories have for one epoch (protocol 3.4). A field is 0 if unknown.
// The creation time alone is no proof, because monitors that were restored from a copy can repeat it.
type Identity struct {
	Made   osdmap.UnixMilli // creation time
	Digest uint64           // see osdmap.Map.Digest
}

// Identify returns the identity of a map.
func Identify(a *placement.Atlas, m *osdmap.Map) Identity {
	return Identity{Made: m.Modified(), Digest: a.Digest(m)}
}

// Differs reports whether two maps of the same epoch are known to be different.
func (id Identity) Differs(other Identity) bool {
	timesDiffer := other.Made != 0 && !SameHistory(id.Made, other.Made)
	digestsDiffer := id.Digest != 0 && other.Digest != 0 && id.Digest != other.Digest
	return timesDiffer || digestsDiffer
}

// Fits reports whether a reply can continue the history of this map, whose epoch the request gave as After.
func (id Identity) Fits(r *wire.GetMapsReply) bool {
	return !id.Differs(Identity{Made: r.Made, Digest: r.Digest})
}

// SameHistory reports whether two maps with the same epoch could be the same map, based only on their creation times.
// The theirs argument is the Made field of a peer's message, which is 0 if the peer does not know the creation time.
// Identity.Differs also compares the maps' contents.
func SameHistory(theirs, ours osdmap.UnixMilli) bool { return theirs == 0 || theirs == ours }

// Continues reports whether the changes that a peer pushed could belong to the same map history as m. A divergent
// history can be detected only if the message's first change directly follows m's epoch. History.Admits does not have
// that limit.
func Continues(a *placement.Atlas, m *osdmap.Map, push *wire.Maps) bool {
	base, ok := baseOf(a, push.Changes)
	if !ok || base != m.Epoch() {
		return true
	}
	return !Identify(a, m).Differs(Identity{Made: push.Made, Digest: push.Digest})
}

// Admits reports whether the changes that a peer pushed start from a map of this history. It also admits changes that
// Apply rejects anyway, because they are unreadable or follow a gap.
func (h *History) Admits(push *wire.Maps) bool {
	base, ok := baseOf(h.atlas, push.Changes)
	switch {
	case !ok || base > h.Epoch():
		return true
	case base < h.base.Epoch():
		return false // there is no map to compare with
	}
	ours := Identity{Made: h.MadeAt(base), Digest: h.DigestAt(base)}
	return !ours.Differs(Identity{Made: push.Made, Digest: push.Digest})
}

// Contradicts reports whether the history has a different change for the epoch of any of these changes. Changes that
// start from an older map can have branched off after it.
func (h *History) Contradicts(changes [][]byte) bool {
	for _, theirs := range changes {
		c, err := h.atlas.Change(theirs)
		if err != nil || c.Epoch() > h.Epoch() {
			break
		}
		if ours, ok := h.Change(c.Epoch()); ok && !bytes.Equal(ours, theirs) {
			return true
		}
	}
	return false
}

// baseOf returns the epoch that the first change applies to, unless that change is missing or unreadable.
func baseOf(a *placement.Atlas, changes [][]byte) (osdmap.Epoch, bool) {
	if len(changes) == 0 {
		return 0, false
	}
	first, err := a.Change(changes[0])
	if err != nil {
		return 0, false
	}
	return first.Base, true
}
