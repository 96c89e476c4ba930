package pg

import (
	"errors"
	"fmt"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// logIndex provides a fast negative lookup for objects that have no log entry, the common case for reads.
type logIndex struct {
	// Hashes of all objects with a log entry up to version upto. Some of those entries may have been trimmed since.
	hashes map[uint32]struct{}
	upto   wire.PGVersion
}

// lastLogged returns an object's newest log entry, or nil if it has none.
func (c *localReplica) lastLogged(k store.Key) *wire.PGEntry {
	x, entries := &c.index, c.log.entries
	if x.hashes == nil || !c.log.has(x.upto) || len(x.hashes) > 2*len(entries)+64 {
		*x = logIndex{hashes: make(map[uint32]struct{}, len(entries)), upto: c.log.tail}
	}
	if head := c.log.head(); x.upto != head {
		for i := c.log.after(x.upto); i < len(entries); i++ {
			x.hashes[entries[i].Object.Hash] = struct{}{}
		}
		x.upto = head
	}
	if _, some := x.hashes[k.Hash]; !some {
		return nil
	}
	obj := objectOf(k)
	for i := len(entries) - 1; i >= 0; i-- {
		if entries[i].Object == obj {
			return &entries[i]
		}
	}
	return nil
}

// versionAfter returns an object's version once a log entry is applied, or zero if the entry deletes the object.
func versionAfter(e *wire.PGEntry) wire.PGVersion {
	if e.Delete {
		return wire.PGVersion{}
	}
	return e.Version
}

// checkAgainstLog returns an error if the local store's view of an object cannot be trusted: either the log records a
// different version, or the store reports "not found" but may have lost objects. Checksums cannot detect these cases:
// after a key is corrupted or a write is lost, the store simply reports "not found" or returns an older version whose
// checksum is valid (8.5). v is the version in the store, or zero if the store does not have the object.
func (g *group) checkAgainstLog(k store.Key, v wire.PGVersion) error {
	reason := ""
	switch e := g.own.lastLogged(k); {
	case e != nil && versionAfter(e) != v:
		reason = fmt.Sprintf("its version is %v, but the log has %v", v, versionAfter(e))
	case e == nil && v.IsZero() && g.mayHaveLostObjects():
		reason = "this replica has lost objects, and this may be one of them"
	default:
		return nil
	}
	return &store.CorruptError{Part: store.PartObject, Key: k, Why: reason}
}

// storedRecord is the result of reading an object's record.
type storedRecord struct {
	store.Info
	err error
}

func statRecord(r store.Reader, k store.Key) storedRecord {
	info, err := r.Stat(k)
	return storedRecord{info, err}
}

func (s storedRecord) isAbsent() bool { return errors.Is(s.err, store.ErrNotFound) }

// is reports whether the record has the given version and shard number, which is 0 in a replicated pool.
func (s storedRecord) is(v wire.PGVersion, shard uint8) bool {
	return s.err == nil && wire.PGVersion(s.Version) == v && s.Shard == shard
}
