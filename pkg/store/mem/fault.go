package mem

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Crash simulates a power failure and reopens the store. The first keep pending transactions become durable and the
// rest are lost. None of their done callbacks are called.
func (s *Store) Crash(keep int) {
	for i := 0; i < keep && len(s.waiting) > 0; i++ {
		_ = s.carryOut(s.take().txn) // the outcome is never delivered
	}
	s.waiting, s.queued, s.growth = nil, 0, 0
	s.Restart()
}

// Fail simulates a disk that can no longer write. The first keep pending transactions become durable, but all pending
// transactions complete with ErrDead. Every later call also returns ErrDead, until Restart.
func (s *Store) Fail(keep int) {
	lost := slices.Clone(s.waiting)
	s.Crash(keep)
	s.dead = "the disk failed"
	for _, w := range lost {
		w.done(s.deadError())
	}
}

// Restart reopens the store after Close or Fail.
func (s *Store) Restart() { s.dead, s.delivering = "", false }

// SetSize sets how many bytes the store may use; 0 means no limit.
func (s *Store) SetSize(n uint64) { s.cfg.Size = n }

// Damage corrupts the blocks that hold n bytes of an object, starting at off. It returns false if there are no such
// blocks. The holes of a shard are not stored, so they cannot be corrupted.
func (s *Store) Damage(k store.Key, off, n uint64) bool {
	o := s.object(k)
	if o == nil || n == 0 || off >= o.size() {
		return false
	}
	last := (off + min(n, o.size()-off) - 1) / store.BlockSize
	done := false
	for b := off / store.BlockSize; b <= last; b++ {
		for _, other := range s.sharers(k) {
			id := o.block(b)
			skipsHole := id == 0 && (other != o || o.info.Shard != 0)
			if skipsHole || other.block(b) != id {
				continue
			}
			if at, found := slices.BinarySearch(other.damagedBlocks, b); !found {
				other.damagedBlocks = slices.Insert(other.damagedBlocks, at, b)
			}
			done = true
		}
	}
	return done
}

// DamageRecord corrupts the record of an object. It returns false if there is no such object.
func (s *Store) DamageRecord(k store.Key) bool {
	o := s.object(k)
	if o != nil {
		o.broken = true
	}
	return o != nil
}

// DamageKey corrupts the key of object k's record, so that the record appears as a corrupt object under a different
// key, given by the argument as. Both keys must be in the same PG. If as is the zero Key, the record's key becomes
// unreadable instead. DamageKey returns false if the corruption cannot be injected.
func (s *Store) DamageKey(k, as store.Key) bool {
	o, none := s.object(k), as == store.Key{}
	to, taken := s.find(as)
	if o == nil || o.lost || (!none && (taken || s.owner(k) != s.owner(as))) {
		return false
	}
	o.broken, o.lost = true, true
	if !none {
		s.objects = slices.Insert(s.objects, to, &object{key: as, broken: true, original: &k})
	}
	if o.size() == 0 && len(o.omap) == 0 { // with no data or omap, nothing remains under the original key
		s.objects = slices.DeleteFunc(s.objects, func(other *object) bool { return other == o })
	}
	return true
}

// DamagePG corrupts the record of a PG. The record stays corrupt until the PG's info is set again. DamagePG returns
// false if there is no such PG.
func (s *Store) DamagePG(id osdmap.PGID) bool {
	p := s.pg(id)
	if p != nil {
		p.broken = true
	}
	return p != nil
}

// DamageRow corrupts an entry in the omap of an object. It returns false if there is no such entry.
func (s *Store) DamageRow(k store.Key, row string) bool {
	o := s.object(k)
	return o != nil && o.damagedRows.add(o.omap, row)
}

// DamagePGRow corrupts one of a PG's key-value pairs. It returns false if there is no such key.
func (s *Store) DamagePGRow(id osdmap.PGID, row string) bool {
	p := s.pg(id)
	return p != nil && p.damagedRows.add(p.rows, row)
}

// DamageLog corrupts an entry in the log of a PG. It returns false if there is no such entry.
func (s *Store) DamageLog(id osdmap.PGID, v store.Version) bool {
	p := s.pg(id)
	if p == nil {
		return false
	}
	_, there := findEntry(p.log, v)
	if there && !slices.Contains(p.damagedLog, v) {
		p.damagedLog = append(p.damagedLog, v)
	}
	return there
}

// LoseLog removes an entry from a PG's log, simulating corruption of the entry's key. It returns false if there is no
// such entry.
func (s *Store) LoseLog(id osdmap.PGID, v store.Version) bool {
	p := s.pg(id)
	if p == nil {
		return false
	}
	at, there := findEntry(p.log, v)
	if there {
		p.log = slices.Delete(p.log, at, at+1)
		p.lostLog++
	}
	return there
}
