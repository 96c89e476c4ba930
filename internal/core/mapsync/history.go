package mapsync

import (
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// History holds the maps of consecutive epochs, storing the oldest one in full and the later ones as changes. It
// implements DigestSource.
type History struct {
	atlas   *placement.Atlas // applies changes to reconstruct the later maps
	base    *osdmap.Map      // the oldest map
	changes [][]byte         // encoded changes for the epochs after base, in order
	marks   []*osdmap.Map    // checkpoints for Each: the map of every 32nd epoch after base
	newest  *osdmap.Map
	digests []uint64 // of base and each later map; 0 until DigestAt needs it
}

const markEvery = 32

// NewHistory returns a history that contains only the given map.
func NewHistory(a *placement.Atlas, base *osdmap.Map) *History {
	return &History{atlas: a, base: base, newest: base, digests: []uint64{0}}
}

// DecodeHistory builds a history from an encoded base map and the changes that follow it.
func DecodeHistory(a *placement.Atlas, base []byte, changes [][]byte) (*History, error) {
	m, err := a.Decode(base)
	if err != nil {
		return nil, fmt.Errorf("read the oldest map: %w", err)
	}
	h := NewHistory(a, m)
	for _, b := range changes {
		if m, err = a.Apply(m, b); err != nil {
			return nil, fmt.Errorf("read change %d: %w", h.Epoch()+1, err)
		}
		h.Add(Step{b, m})
	}
	return h, nil
}

// Base returns the oldest map.
func (h *History) Base() *osdmap.Map { return h.base }

// Oldest returns the oldest epoch whose change is retained, which is Base's epoch plus one.
func (h *History) Oldest() osdmap.Epoch { return h.base.Epoch() + 1 }

// Epoch returns the newest epoch.
func (h *History) Epoch() osdmap.Epoch { return h.base.Epoch() + osdmap.Epoch(len(h.changes)) }

// Add appends the next epoch to the history.
func (h *History) Add(s Step) {
	h.changes = append(h.changes, s.Change)
	h.digests = append(h.digests, 0)
	h.newest = s.Map
	if len(h.changes)%markEvery == 0 {
		h.marks = append(h.marks, s.Map)
	}
}

// Change returns the encoded change that produced an epoch, if it is retained.
func (h *History) Change(e osdmap.Epoch) ([]byte, bool) {
	if e < h.Oldest() || e > h.Epoch() {
		return nil, false
	}
	return h.changes[e-h.Oldest()], true
}

// MadeAt returns when the monitors created an epoch's map, or 0 if the map is not retained.
func (h *History) MadeAt(e osdmap.Epoch) osdmap.UnixMilli {
	if e == h.base.Epoch() {
		return h.base.Modified()
	}
	b, ok := h.Change(e)
	if !ok {
		return 0
	}
	made, _ := osdmap.ChangeModified(b) // cannot fail, because the change has already been applied once
	return made
}

// DigestAt returns the digest of an epoch's map, or 0 if the map is not retained. Digests are computed on demand,
// because an OSD that catches up passes through many maps that no peer asks about.
func (h *History) DigestAt(e osdmap.Epoch) uint64 {
	if e < h.base.Epoch() || e > h.Epoch() {
		return 0
	}
	digest := &h.digests[e-h.base.Epoch()]
	if *digest == 0 {
		if m, ok := h.MapAt(e); ok {
			*digest = h.atlas.Digest(m)
		}
	}
	return *digest
}

// Each calls yield for each map in order, starting at the given epoch, until yield returns false.
func (h *History) Each(from osdmap.Epoch, yield func(*osdmap.Map) bool) error {
	m := h.base
	if n := min(int(max(from, m.Epoch())-m.Epoch())/markEvery, len(h.marks)); n > 0 {
		m = h.marks[n-1]
	}
	for i := int(m.Epoch() - h.base.Epoch()); ; i++ {
		if m.Epoch() >= from && !yield(m) {
			return nil
		}
		if i == len(h.changes) {
			return nil
		}
		next, err := h.atlas.Apply(m, h.changes[i])
		if err != nil {
			return err
		}
		m = next
	}
}

// MapAt returns the map for an epoch, if it is retained.
func (h *History) MapAt(e osdmap.Epoch) (*osdmap.Map, bool) {
	if e < h.base.Epoch() || e > h.Epoch() {
		return nil, false
	}
	if e == h.Epoch() {
		return h.newest, true
	}
	var found *osdmap.Map
	err := h.Each(e, func(m *osdmap.Map) bool { found = m; return false })
	return found, err == nil
}

// From returns a new history that starts at epoch e. It does not modify h.
func (h *History) From(e osdmap.Epoch) (*History, error) {
	m, ok := h.MapAt(e)
	if !ok {
		return nil, fmt.Errorf("no map for epoch %d: epochs %d to %d are available", e, h.base.Epoch(), h.Epoch())
	}
	short := NewHistory(h.atlas, m)
	err := h.Each(e+1, func(m *osdmap.Map) bool {
		change, _ := h.Change(m.Epoch())
		short.Add(Step{change, m})
		return true
	})
	return short, err
}
