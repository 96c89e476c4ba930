package mon

import (
	"cmp"
	"slices"

	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Retention limits of a State.
const (
	keptLines   = 2_000  // cluster log lines
	keptAnswers = 10_000 // replies to mutating commands, including rejections

	// keptTimes is for how many trimmed epochs the monitors can show an OSD that its map is part of their history.
	keptTimes = 100_000
)

// State is the monitors' replicated state. It is immutable: each entry produces a new State.
type State struct {
	version uint64           // number of entries that modified the state
	time    osdmap.UnixMilli // timestamp of the last entry that modified the state

	m       *osdmap.Map            // the newest map; nil before the cluster is created
	base    *osdmap.Map            // the oldest retained map
	changes list[[]byte]           // changes after base, indexed by the epoch that they produce
	trimmed list[osdmap.UnixMilli] // creation times of the maps before base, indexed by epoch
	digests list[uint64]           // digests of the retained maps and of trimmed ones, indexed by epoch
	lines   list[wireLine]         // cluster log, indexed by Seq
	records list[[]byte]           // hash chain records for the newest lines
	answers list[answer]

	configVersion uint64
	config        []configEdit // sorted by Name, then Who
	mons          []Mon        // sorted by name
	monsVersion   uint64
	excluded      []string // members that must never rejoin; see Recovery.Without
	auth          *authDB  // nil if the cluster has no keys

	digester osdmap.Digester // speeds up the digest of the next map; not part of the replicated state
}

type wireLine = wire.LogLine

// Map returns the newest osdmap. It is nil before the cluster is created.
func (s *State) Map() *osdmap.Map { return s.m }

// Version returns the number of entries that changed the state.
func (s *State) Version() uint64 { return s.version }

// Oldest returns the epoch of the oldest retained change, which is one past the oldest full map.
func (s *State) Oldest() osdmap.Epoch { return osdmap.Epoch(s.changes.start) }

// Epoch returns the epoch of the newest map, or 0 if there is none.
func (s *State) Epoch() osdmap.Epoch {
	if s.m == nil {
		return 0
	}
	return s.m.Epoch()
}

// Change returns the encoded change that produced an epoch, unless it has been trimmed.
func (s *State) Change(e osdmap.Epoch) ([]byte, bool) { return s.changes.at(uint64(e)) }

// MapAt returns the map of an epoch that has not been trimmed. It computes the map by applying changes to the oldest
// full map.
func (s *State) MapAt(e osdmap.Epoch) (*osdmap.Map, bool) {
	switch {
	case s.m == nil || e < s.base.Epoch() || e > s.m.Epoch():
		return nil, false
	case e == s.m.Epoch():
		return s.m, true
	}
	m := s.base
	for m.Epoch() < e {
		m = s.next(m)
	}
	return m, true
}

// madeAt returns the creation time of an epoch's map, or 0 if it is no longer known.
func (s *State) madeAt(e osdmap.Epoch) osdmap.UnixMilli {
	switch {
	case s.m == nil:
		return 0
	case e < s.base.Epoch():
		made, _ := s.trimmed.at(uint64(e))
		return made
	case e == s.m.Epoch():
		return s.m.Modified()
	case e == s.base.Epoch():
		return s.base.Modified()
	}
	b, ok := s.Change(e)
	if !ok {
		return 0
	}
	made, err := osdmap.ChangeModified(b)
	if err != nil {
		panic("mon: State: " + err.Error()) // this change has been applied successfully before
	}
	return made
}

// identityAt returns what is still known of the identity of an epoch's map.
func (s *State) identityAt(e osdmap.Epoch) mapsync.Identity {
	return mapsync.Identity{Made: s.madeAt(e), Digest: s.digestAt(e)}
}

// digestAt returns the digest of an epoch's map, or 0 if it is not known.
func (s *State) digestAt(e osdmap.Epoch) uint64 {
	digest, _ := s.digests.at(uint64(e))
	return digest
}

// computeDigests returns the digests of the retained maps, preceded by the given digests of the maps just before base.
func (s *State) computeDigests(earlier []uint64) list[uint64] {
	var d osdmap.Digester
	all := append(slices.Clip(earlier), d.Digest(s.base))
	for m := s.base; m.Epoch() < s.Epoch(); {
		m = s.next(m)
		all = append(all, d.Digest(m))
	}
	return listOf(uint64(s.base.Epoch())-uint64(len(earlier)), all)
}

// timesBefore returns the creation times of the maps before an epoch, as far back as they are known and kept. The epoch
// must be at most the newest.
func (s *State) timesBefore(e osdmap.Epoch) list[osdmap.UnixMilli] {
	times := s.trimmed.slice()
	for next := s.base.Epoch(); next < e; next++ {
		times = append(times, s.madeAt(next))
	}
	first := s.base.Epoch() - osdmap.Epoch(s.trimmed.n)
	return listOf(uint64(first), times[:max(e, first)-first]).last(keptTimes)
}

// next returns the map that follows m. The change that produces it must not have been trimmed.
func (s *State) next(m *osdmap.Map) *osdmap.Map {
	b, ok := s.Change(m.Epoch() + 1)
	if !ok {
		panic("mon: State: a change is missing")
	}
	c, err := osdmap.DecodeChange(b)
	if err != nil {
		panic("mon: State: " + err.Error()) // this change has been applied successfully before
	}
	next, err := m.Apply(c)
	if err != nil {
		panic("mon: State: " + err.Error())
	}
	return next
}

// answered returns the stored reply to a request, if there is one.
func (s *State) answered(who wire.Asker) (answer, bool) {
	for n := s.answers.end(); n > s.answers.start; n-- {
		if a, _ := s.answers.at(n - 1); a.Asker == who {
			return a, true
		}
	}
	return answer{}, false
}

func (s *State) mon(name string) (Mon, bool) {
	i, ok := slices.BinarySearchFunc(s.mons, name, func(m Mon, name string) int { return cmp.Compare(m.Name, name) })
	if !ok {
		return Mon{}, false
	}
	return s.mons[i], true
}

func compareConfig(a, b configEdit) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Who, b.Who))
}

// editConfig returns a copy of the settings with the edits applied.
func (s *State) editConfig(edits []configEdit) []configEdit {
	next := slices.Clone(s.config)
	for _, e := range edits {
		i, found := slices.BinarySearchFunc(next, e, compareConfig)
		switch {
		case e.Remove && found:
			next = slices.Delete(next, i, i+1)
		case e.Remove:
		case found:
			next[i] = e
		default:
			next = slices.Insert(next, i, e)
		}
	}
	return next
}

func (s *State) editMons(edits []monEdit) []Mon {
	next := slices.Clone(s.mons)
	for _, e := range edits {
		i, found := slices.BinarySearchFunc(next, e.Mon.Name, func(m Mon, name string) int { return cmp.Compare(m.Name, name) })
		switch {
		case e.Remove && found:
			next = slices.Delete(next, i, i+1)
		case e.Remove:
		case found:
			next[i] = e.Mon
		default:
			next = slices.Insert(next, i, e.Mon)
		}
	}
	return next
}

// The methods below are for the simulator's checkers, which inspect the state from outside.

// Time returns the time of the last change.
func (s *State) Time() osdmap.UnixMilli { return s.time }

// Answered returns the executed requests with stored replies, starting at sequence number from, along with the next
// sequence number.
func (s *State) Answered(from uint64) (askers []wire.Asker, next uint64) {
	for n := max(from, s.answers.start); n < s.answers.end(); n++ {
		a, _ := s.answers.at(n)
		if isRejection := a.Epoch == 0; !isRejection {
			askers = append(askers, a.Asker)
		}
	}
	return askers, s.answers.end()
}

// EntryFor returns the log entry that makes a change the next epoch, without any of the checks that commands make. The
// simulator uses it to reproduce the maps of a real cluster.
func (s *State) EntryFor(c *osdmap.Change) ([]byte, error) {
	change := *c
	change.Modified = max(s.time, s.m.Modified()+1)
	if _, err := s.m.Apply(&change); err != nil {
		return nil, err
	}
	encoded, err := change.Encode()
	if err != nil {
		return nil, err
	}
	return (&entry{Base: s.version, Time: s.time, Change: encoded}).encode(), nil
}
