package mem

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// keptWrite is a write that can be undone; see store.Txn.Keep.
type keptWrite struct {
	store.KeptWrite
	before  *object // the object before the write; nil if it did not exist
	corrupt bool
}

// keep saves the state of an object before the transaction that creates the kept write w.
func (s *Store) keep(w store.KeptWrite) {
	if slices.ContainsFunc(s.kept, func(k keptWrite) bool { return k.Key == w.Key && k.Compare(w) >= 0 }) {
		s.dropKeptOf(w.Key)
	}
	defer s.account(w.Key)()
	at, _ := slices.BinarySearchFunc(s.kept, w, keptWrite.Compare)
	s.kept = slices.Insert(s.kept, at, keptWrite{KeptWrite: w, before: s.object(w.Key).copy()})
}

// dropKept drops the kept writes that match.
func (s *Store) dropKept(match func(w keptWrite) bool) {
	for i := len(s.kept) - 1; i >= 0; i-- {
		if match(s.kept[i]) {
			done := s.account(s.kept[i].Key)
			s.kept = slices.Delete(s.kept, i, i+1)
			done()
		}
	}
}

func (s *Store) dropKeptOf(k store.Key) { s.dropKept(func(w keptWrite) bool { return w.Key == k }) }

// settle drops a PG's kept writes up to and including a version.
func (s *Store) settle(p *pg, upTo store.Version) {
	s.dropKept(func(w keptWrite) bool { return p.state.Span.Has(w.Key) && w.Version.Compare(upTo) <= 0 })
}

// undo reverts a PG's kept writes that are newer than a version.
func (s *Store) undo(p *pg, after store.Version) {
	for i := len(s.kept) - 1; i >= 0 && s.kept[i].Version.Compare(after) > 0; i-- {
		w := s.kept[i]
		if !p.state.Span.Has(w.Key) {
			continue
		}
		done := s.account(w.Key)
		s.kept = slices.Delete(s.kept, i, i+1)
		switch now := s.object(w.Key); {
		case w.before == nil && !w.corrupt:
			s.replace(w.Key, nil)
		case now != nil && now.broken:
		case w.corrupt || w.before.broken:
			s.replace(w.Key, &object{key: w.Key, broken: true})
		default:
			s.replace(w.Key, w.before)
		}
		done()
	}
}

// Kept lists the kept writes of a PG, oldest first.
func (s *Store) Kept(id osdmap.PGID) ([]store.KeptWrite, error) {
	p, err := s.getPG(id)
	if err != nil {
		return nil, err
	}
	var list []store.KeptWrite
	for _, w := range s.kept {
		if p.state.Span.Has(w.Key) {
			list = append(list, w.KeptWrite)
		}
	}
	return list, nil
}

// DamageKept corrupts a kept write. It returns false if there is no such write.
func (s *Store) DamageKept(w store.KeptWrite) bool {
	at, found := slices.BinarySearchFunc(s.kept, w, keptWrite.Compare)
	if found {
		s.kept[at].corrupt = true
	}
	return found
}
