package top

import "iter"

// The geometry of a sketch.
const (
	sets = 64
	ways = 4 // entries per set
)

// sketch finds the most frequent keys of a stream in constant time and space. A key's hash selects a set, and each set
// runs the Misra-Gries algorithm. A key that gets more than a fifth of its set's hits is guaranteed to be present, and
// its entry undercounts by at most a fifth of those hits. It never overcounts, so a cold key cannot look hot.
type sketch[E any] struct {
	// The hashes and votes are kept apart from the entries, so that a miss touches only one cache line.
	sets [sets]struct {
		hashes [ways]uint64 // 0: the entry is unused
		votes  [ways]uint64 // 0: the entry may be replaced
	}
	entries [sets][ways]E
}

// hit counts an occurrence of a key, and returns its entry, or nil if the sketch has no room for it. If fresh is set,
// the caller must initialize the entry. Otherwise it must compare the keys, because two may have the same hash.
func (s *sketch[E]) hit(hash uint64) (entry *E, fresh bool) {
	hash |= 1 << 63
	set, entries := &s.sets[hash%sets], &s.entries[hash%sets]
	free := -1
	for i := range ways {
		if set.hashes[i] == hash {
			set.votes[i]++
			return &entries[i], false
		}
		if set.votes[i] == 0 {
			free = i
		}
	}
	if free < 0 {
		for i := range ways {
			set.votes[i]--
		}
		return nil, false
	}
	set.hashes[free], set.votes[free] = hash, 1
	return &entries[free], true
}

// all iterates over the entries that are in use.
func (s *sketch[E]) all() iter.Seq[*E] {
	return func(yield func(*E) bool) {
		for i := range sets * ways {
			if s.sets[i/ways].hashes[i%ways] != 0 && !yield(&s.entries[i/ways][i%ways]) {
				return
			}
		}
	}
}

// reset marks all entries as unused.
func (s *sketch[E]) reset() { clear(s.sets[:]) }
