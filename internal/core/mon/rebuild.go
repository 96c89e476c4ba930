package mon

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Source is a data directory or file holding an OSD's maps and settings.
type Source struct {
	Name string     // path of the directory or file
	Kept *wire.Kept // nil if it could not be read
	Err  error      // why Kept is nil
}

// Rebuilt is a cluster's state as reconstructed from its OSDs.
type Rebuilt struct {
	From  string       // name of the source with the newest map
	Epoch osdmap.Epoch // epoch of the newest readable map
	Seen  osdmap.Epoch // newest epoch that any OSD has seen, even if its map is unreadable
	Mons  []string     // member ids from the newest monitor list; see MemberID

	Found    []Found        // one per source, in order
	Missing  []osdmap.OSDID // OSDs that are in the map, but for which no source was provided
	Settings int            // number of settings found; -1 if the OSDs' release does not store them

	maps     osdHistory
	settings *wire.AllSettings
	monmap   uint64                         // version of the list in Mons
	keys     map[osdmap.UUID]wire.PublicKey // the OSDs' keys by store, as far as the sources have them
}

// Found describes what Rebuild found in a Source.
type Found struct {
	Source  string       `json:"source"`
	OSD     osdmap.OSDID `json:"osd"`               // NoOSD if unknown
	Epoch   osdmap.Epoch `json:"epoch"`             // epoch of the source's newest readable map; 0 if none
	Problem string       `json:"problem,omitempty"` // why the source was wholly or partly ignored
}

// osdHistory is a range of osdmap epochs, stored as the oldest full map plus the incremental changes up to the newest
// map.
type osdHistory struct {
	base, newest *osdmap.Map
	changes      [][]byte
}

// Rebuild reconstructs a cluster's state from what its OSDs have stored, using the newest map. It fails if the sources
// belong to different clusters or have different maps for the same epoch.
func Rebuild(fsid osdmap.UUID, sources []Source) (*Rebuilt, error) {
	r := &Rebuilt{Settings: -1, keys: make(map[osdmap.UUID]wire.PublicKey)}
	histories := make([]osdHistory, len(sources))
	best := -1
	for i, s := range sources {
		if s.Kept == nil {
			r.Found = append(r.Found, Found{Source: s.Name, OSD: osdmap.NoOSD, Problem: s.Err.Error()})
			continue
		}
		if s.Kept.FSID != fsid {
			return nil, fmt.Errorf("%s belongs to cluster %v, not %v: leave it out", s.Name, s.Kept.FSID, fsid)
		}
		r.Seen = max(r.Seen, s.Kept.Newest)
		if !s.Kept.Key.IsZero() {
			r.keys[s.Kept.Store] = s.Kept.Key
		}
		r.takeSettings(s.Kept)
		r.takeMonmap(&s.Kept.Monmap)
		h, err := historyOf(s.Kept)
		found := Found{Source: s.Name, OSD: s.Kept.OSD, Epoch: h.epoch()}
		if err != nil {
			found.Problem = fmt.Sprintf("its maps end at epoch %d, not %d: %v", h.epoch(), s.Kept.Newest, err)
		}
		r.Found = append(r.Found, found)
		histories[i] = h
		if h.epoch() > 0 && (best < 0 || h.epoch() > histories[best].epoch()) {
			best = i
		}
	}
	if best < 0 {
		return nil, r.noMapError()
	}
	r.maps = histories[best]
	r.From, r.Epoch = sources[best].Name, r.maps.epoch()
	if err := r.compare(sources, histories); err != nil {
		return nil, err
	}
	r.findMissing(sources)
	return r, nil
}

// noMapError returns the error to report when no source has a map.
func (r *Rebuilt) noMapError() error {
	errs := []error{errors.New("no OSD has a readable map")}
	for _, f := range r.Found {
		errs = append(errs, fmt.Errorf("%s: %s", f.Source, f.Problem))
	}
	return errors.Join(errs...)
}

func (r *Rebuilt) takeSettings(k *wire.Kept) {
	if k.Settings != nil && (r.settings == nil || k.Settings.Version > r.settings.Version) {
		r.settings, r.Settings = k.Settings, len(k.Settings.Set)
	}
}

func (r *Rebuilt) takeMonmap(m *wire.Monmap) {
	if m.Version < r.monmap || len(m.Mons) == 0 {
		return
	}
	r.monmap, r.Mons = m.Version, nil
	for _, mon := range m.Mons {
		r.Mons = append(r.Mons, MemberID(mon.Name, mon.Store))
	}
}

// historyOf decodes the maps that an OSD has stored. If a map is unreadable, it returns the maps that precede it along
// with an error.
func historyOf(k *wire.Kept) (h osdHistory, err error) {
	if len(k.Base) == 0 {
		if k.Newest == 0 {
			return h, errors.New("it never had a map")
		}
		return h, errors.New(k.Damage)
	}
	if h.base, err = osdmap.DecodeMap(k.Base); err != nil {
		return h, err
	}
	h.newest = h.base
	for _, b := range k.Changes {
		m, err := applied(h.newest, b)
		if err != nil {
			return h, err
		}
		h.newest, h.changes = m, append(h.changes, b)
	}
	if k.Damage != "" {
		err = errors.New(k.Damage)
	}
	return h, err
}

func applied(m *osdmap.Map, change []byte) (*osdmap.Map, error) {
	c, err := osdmap.DecodeChange(change)
	if err != nil {
		return nil, err
	}
	return m.Apply(c)
}

func (h *osdHistory) epoch() osdmap.Epoch {
	if h.newest == nil {
		return 0
	}
	return h.newest.Epoch()
}

// madeAt returns the creation time of an epoch's map, or 0 if the history does not have it.
func (h *osdHistory) madeAt(e osdmap.Epoch) osdmap.UnixMilli {
	switch {
	case e > h.epoch() || h.base == nil || e < h.base.Epoch():
		return 0
	case e == h.base.Epoch():
		return h.base.Modified()
	}
	made, _ := osdmap.ChangeModified(h.changes[e-h.base.Epoch()-1]) // cannot fail: historyOf has applied the change
	return made
}

// identityAt returns the identity of an epoch's map, which is zero if the history does not have it.
func (h *osdHistory) identityAt(e osdmap.Epoch) mapsync.Identity {
	if h.madeAt(e) == 0 {
		return mapsync.Identity{}
	}
	m := h.base
	for _, b := range h.changes[:e-h.base.Epoch()] {
		m = must(applied(m, b)) // historyOf has applied the change
	}
	return identityOf(m)
}

func identityOf(m *osdmap.Map) mapsync.Identity {
	return mapsync.Identity{Made: m.Modified(), Digest: m.Digest()}
}

// compare returns an error if any OSD's newest map conflicts with the chosen history. A conflict means that two sets of
// monitors have issued maps, and only an operator can decide which history to keep.
func (r *Rebuilt) compare(sources []Source, histories []osdHistory) error {
	conflicts := make([]bool, len(histories))
	for j, h := range histories {
		conflicts[j] = h.epoch() > 0 && h.epoch() < r.maps.base.Epoch() && mapsync.CheckDescent(h.newest, r.maps.base) != nil
	}
	m := r.maps.base
	for i := 0; ; i++ {
		for j, h := range histories {
			diverges := h.epoch() == m.Epoch() && !sameMap(h.newest, m)
			conflicts[j] = conflicts[j] || diverges
		}
		if i == len(r.maps.changes) {
			break
		}
		var err error
		if m, err = applied(m, r.maps.changes[i]); err != nil {
			return err // cannot happen: historyOf has applied this change before
		}
	}
	if j := slices.Index(conflicts, true); j >= 0 {
		return r.conflictError(sources, histories, j)
	}
	return nil
}

// conflictError explains that source j conflicts with the chosen history. The history that is from monitors with an old
// state continues with the skipped epochs of a recovery or, after a copied directory, at a later time.
func (r *Rebuilt) conflictError(sources []Source, histories []osdHistory, j int) error {
	other := &histories[j]
	fork := max(other.base.Epoch(), r.maps.base.Epoch())
	for fork <= other.epoch() && other.madeAt(fork) == r.maps.madeAt(fork) {
		fork++
	}
	// branch returns the sources whose map of epoch fork has this creation time, and whether a PG has peered in them since.
	branch := func(made osdmap.UnixMilli) (names string, peered bool) {
		var all []string
		for i := range histories {
			if h := &histories[i]; h.madeAt(fork) == made {
				all = append(all, sources[i].Name)
				for _, o := range h.newest.OSDs() {
					peered = peered || o.UpThru >= fork
				}
			}
		}
		return strings.Join(all, ", "), peered
	}
	advice := "leave out the OSDs whose maps should not count"
	if a, b := other.madeAt(fork), r.maps.madeAt(fork); a != 0 {
		advice = ""
		aSkips, bSkips := other.madeAt(fork+recoveryGap/4) == a, r.maps.madeAt(fork+recoveryGap/4) == b
		if aSkips == bSkips {
			aSkips, advice = a > b, "if the monitors' clocks were right: "
		}
		if aSkips {
			a, b = b, a
		}
		original, _ := branch(a)
		later, peered := branch(b)
		advice += "to return to the original history, leave out " + later
		if peered {
			advice += "; but that discards what clients have written since the monitors went back, and to keep those writes instead, leave out " + original
		}
	}
	return fmt.Errorf("%s and %s have different maps for epoch %d, so some came from monitors with an old state; %s. "+
		"Stop the OSDs that you leave out, and give them an empty store afterwards (zeph osd lost, zeph-osd mkfs)",
		sources[j].Name, r.From, other.epoch(), advice)
}

// sameMap reports whether two maps are equal. Equal maps have equal encodings.
func sameMap(a, b *osdmap.Map) bool {
	x, errX := a.Encode()
	y, errY := b.Encode()
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// findMissing lists the OSDs for which no source was given. These OSDs may have seen newer maps than any that were
// found, and may have written data in those epochs.
func (r *Rebuilt) findMissing(sources []Source) {
	for id, o := range r.maps.newest.OSDs() {
		given := slices.ContainsFunc(sources, func(s Source) bool { return s.Kept != nil && s.Kept.OSD == id && s.Kept.Store == o.Store })
		if !given && o.GID != 0 && !o.Destroyed {
			r.Missing = append(r.Missing, id)
		}
	}
}

// Map returns the newest map that was found.
func (r *Rebuilt) Map() *osdmap.Map { return r.maps.newest }
