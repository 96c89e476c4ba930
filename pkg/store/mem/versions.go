package mem

import "zeph/pkg/store"

// Versions returns the readable states of an object that undoing its kept writes would restore, oldest first, followed
// by its current state. It is for the simulator's checkers.
func (s *Store) Versions(k store.Key) []store.Info {
	var all []store.Info
	add := func(o *object) {
		if o != nil && !o.broken {
			all = append(all, o.stat())
		}
	}
	for _, w := range s.kept {
		if w.Key == k && !w.corrupt {
			add(w.before)
		}
	}
	add(s.object(k))
	return all
}
