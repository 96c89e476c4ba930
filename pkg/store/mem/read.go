package mem

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// noObject is the error for a missing object. It formats its text lazily, because most callers only check for
// ErrNotFound.
type noObject struct{ key store.Key }

func (e *noObject) Error() string { return fmt.Sprintf("object %v: %v", e.key, store.ErrNotFound) }
func (e *noObject) Unwrap() error { return store.ErrNotFound }

// get returns an object, or an error if it cannot be read.
func (s *Store) get(k store.Key) (*object, error) {
	if s.dead != "" {
		return nil, s.deadError()
	}
	o := s.object(k)
	if o == nil {
		return nil, &noObject{k}
	}
	if o.broken {
		s.damaged++
		return nil, o.brokenError()
	}
	return o, nil
}

// getPG looks up a PG, and returns an error if it does not exist.
func (s *Store) getPG(id osdmap.PGID) (*pg, error) {
	if s.dead != "" {
		return nil, s.deadError()
	}
	if p := s.pg(id); p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("pg %v: %w", id, store.ErrNotFound)
}

// Read appends bytes of an object to dst.
func (s *Store) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	o, err := s.get(k)
	if err != nil {
		return dst, store.Info{}, err
	}
	off = min(off, o.size())
	end := off + min(n, o.size()-off)
	if e := o.corrupt(off, end); e != nil {
		s.damaged++
		return dst, store.Info{}, e
	}
	if value, ok := valueOf(o.runs, off, end); ok && len(dst) == 0 && end-off >= minShared {
		return s.cfg.Filler.Bytes(value, int(end-off)), o.stat(), nil
	}
	if s.cfg.Filler.owns(dst) { // the caller reuses the result of an earlier read
		dst = slices.Clip(dst)
	}
	return o.read(dst, off, end), o.stat(), nil
}

// Stat returns the Info of an object.
func (s *Store) Stat(k store.Key) (store.Info, error) {
	o, err := s.get(k)
	if err != nil {
		return store.Info{}, err
	}
	return o.stat(), nil
}

// Attrs returns the attributes of an object.
func (s *Store) Attrs(k store.Key) ([]store.Attr, store.Info, error) {
	o, err := s.get(k)
	if err != nil {
		return nil, store.Info{}, err
	}
	attrs := slices.Clone(o.attrs)
	for i := range attrs {
		attrs[i].Value = slices.Clone(attrs[i].Value)
	}
	return attrs, o.stat(), nil
}

// Omap lists a range of an object's omap entries.
func (s *Store) Omap(k store.Key, from, to string, max int) ([]store.Row, bool, error) {
	o, err := s.get(k)
	if err != nil {
		return nil, false, err
	}
	return s.intactPage(o.damagedRows, store.CorruptError{Part: store.PartOmap, Key: k}, o.omap, from, to, max)
}

// OmapBytes implements store.Reader. Cloning asks for the size after each slice, so it must not read the omap.
func (s *Store) OmapBytes(k store.Key) (uint64, error) {
	o, err := s.get(k)
	if err != nil {
		return 0, err
	}
	if len(o.damagedRows) > 0 { // read it after all, to report the corruption
		return store.MeasureOmap(s, k)
	}
	return o.omapBytes, nil
}

// List lists the objects in a key range.
func (s *Store) List(from, to store.Key, max int) ([]store.Item, bool, error) {
	if s.dead != "" {
		return nil, false, s.deadError()
	}
	lo, _ := s.find(from)
	hi, _ := s.find(to)
	var items []store.Item
	page := store.NewPage(max)
	for ; lo < hi; lo++ {
		o := s.objects[lo]
		if o.lost {
			continue
		}
		if page.Full() {
			return items, true, nil
		}
		item := store.Item{Key: o.key, Info: o.stat()}
		if o.broken {
			item.Info, item.Damaged = store.Info{}, true
		}
		items = append(items, item)
		page.Add(len(o.key.Namespace) + len(o.key.Name))
	}
	return items, false, nil
}

// PGs returns the ids of all PGs.
func (s *Store) PGs() ([]osdmap.PGID, error) {
	if s.dead != "" {
		return nil, s.deadError()
	}
	var ids []osdmap.PGID
	for _, p := range s.pgs {
		ids = append(ids, p.state.Span.PG)
	}
	return ids, nil
}

// PG returns the state of a PG.
func (s *Store) PG(id osdmap.PGID) (store.PGState, error) {
	p, err := s.getPG(id)
	if err != nil {
		return store.PGState{}, err
	}
	if p.broken {
		s.damaged++
		e := &store.CorruptError{Part: store.PartPG, PG: id, Why: "simulated"}
		return store.PGState{Span: p.state.Span}, e
	}
	state := p.state
	state.Info = slices.Clone(state.Info)
	state.Stats.LogEntries = uint64(len(p.log)) + p.lostLog
	return state, nil
}

// LogAfter lists a PG's log entries newer than v, oldest first.
func (s *Store) LogAfter(id osdmap.PGID, v store.Version, max int) (entries []store.LogEntry, more bool, err error) {
	p, err := s.getPG(id)
	if err != nil {
		return nil, false, err
	}
	at, found := findEntry(p.log, v)
	if found {
		at++
	}
	page := store.NewPage(max)
	for ; at < len(p.log) && !page.Full(); at++ {
		entries = append(entries, cloneEntry(p.log[at]))
		page.Add(len(p.log[at].Entry))
	}
	if err := s.checkEntries(p, entries); err != nil {
		return nil, false, err
	}
	return entries, at < len(p.log), nil
}

// LogBefore lists a PG's log entries older than v, newest first.
func (s *Store) LogBefore(id osdmap.PGID, v store.Version, max int) (entries []store.LogEntry, more bool, err error) {
	p, err := s.getPG(id)
	if err != nil {
		return nil, false, err
	}
	at, _ := findEntry(p.log, v)
	page := store.NewPage(max)
	for ; at > 0 && !page.Full(); at-- {
		entries = append(entries, cloneEntry(p.log[at-1]))
		page.Add(len(p.log[at-1].Entry))
	}
	if err := s.checkEntries(p, entries); err != nil {
		return nil, false, err
	}
	return entries, at > 0, nil
}

func cloneEntry(e store.LogEntry) store.LogEntry {
	e.Entry = slices.Clone(e.Entry)
	return e
}

// Rows lists a range of a PG's key-value pairs.
func (s *Store) Rows(id osdmap.PGID, from, to string, max int) ([]store.Row, bool, error) {
	p, err := s.getPG(id)
	if err != nil {
		return nil, false, err
	}
	return s.intactPage(p.damagedRows, store.CorruptError{Part: store.PartRows, PG: id}, p.rows, from, to, max)
}
