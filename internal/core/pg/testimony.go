package pg

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/core/pg/fallback"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A replica that cannot serve a pull testifies to what it has instead (5.17). Without a copy, it would seem never to
// have had the object, so it reports the removal (H161, H171). A removal that leaves the log through a rollback or a
// backfill therefore leaves a tombstone in PGInfo.Removals, until the replica has every object again.

// nothingForgotten is the RemovalTail of a replica that has all its tombstones. No PG is active in epoch 1.
var nothingForgotten = wire.PGVersion{Epoch: 1}

// forgottenUpTo decodes a RemovalTail. Older releases leave it zero, and drop tombstones without a record.
func forgottenUpTo(tail wire.PGVersion) wire.PGVersion {
	if tail.IsZero() {
		return wire.PGVersion(store.LastVersion)
	}
	return tail
}

// testify fills in the reply to a pull, and adds what this replica knows if it does not have the version.
func (c *localReplica) testify(k store.Key, need wire.PGVersion, got *partRead, p *wire.PGPush) {
	got.fill(p)
	if !p.Absent {
		return
	}
	m, isMissing := c.missing.need[k]
	isUpToDate := !isMissing && !isBeyondCursor(&c.info, k)
	switch {
	case got.exists: // if a crash has left that copy without a version, the replica cannot tell
	case isUpToDate:
		p.Removed, p.RemovalTail = c.loggedRemoval(k), nothingForgotten
	default:
		p.Removed, p.RemovalTail = later(c.loggedRemoval(k), removalOf(k, c.info.Removals)), c.info.RemovalTail
		p.Removed = later(p.Removed, legacyTombstone(m))
	}
	shouldHaveIt := isUpToDate && isLostBetween(later(p.Have, p.Removed), need, c.info.LastUpdate)
	hasNoticedLoss := isMissing && hasHadNeeded(m) && !m.Unchecked
	p.Lost = shouldHaveIt || hasNoticedLoss
	if p.Removed.Compare(need) > 0 { // a divergent removal travels in other fields; see testimonyIn
		p.Have, p.Delete, p.Removed = p.Removed, true, wire.PGVersion{}
	}
}

// isLostBetween reports whether a replica that was up to date at version whole must have lost version need of an
// object, because it knows only of an older one. A version that is made up has never existed.
func isLostBetween(known, need, whole wire.PGVersion) bool {
	return known.Compare(need) < 0 && need.Compare(whole) <= 0 && need.Seq < unknownSeq
}

// faultyTestimony stands for an OSD whose copy is corrupt, or that is marked lost.
var faultyTestimony = fallback.Testimony{Kind: fallback.Unknown, Faulty: true}

// testimonyIn decodes the reply to a pull that has no data. q is the sender, or nil for this OSD.
func testimonyIn(p *wire.PGPush, q *peer) fallback.Testimony {
	switch {
	case p.Damaged:
		return faultyTestimony
	case !p.Have.IsZero() && !p.Delete:
		return fallback.Testimony{Kind: fallback.Has, Version: p.Have, Faulty: p.Lost}
	case q != nil && q.info == nil: // it has not described its replica in this interval
		return fallback.Testimony{Kind: fallback.Unknown}
	case p.Delete: // a tombstone that is newer than the needed version
		return fallback.Testimony{Kind: fallback.Absent, Version: p.Have, Faulty: p.Lost}
	}
	return fallback.Testimony{Kind: fallback.Absent, Version: p.Removed, Forgotten: forgottenUpTo(p.RemovalTail), Faulty: p.Lost}
}

// loggedRemoval returns the newest removal of an object in the log, or zero.
func (c *localReplica) loggedRemoval(k store.Key) wire.PGVersion {
	if c.lastLogged(k) == nil {
		return wire.PGVersion{}
	}
	obj := objectOf(k)
	for _, e := range slices.Backward(c.log.entries) {
		if e.Delete && e.Object == obj {
			return e.Version
		}
	}
	return wire.PGVersion{}
}

// maxRemovals is the number of tombstones that a replica keeps. They are part of its info, which is written often.
const maxRemovals = 128

// withRemovals returns this replica's tombstones and RemovalTail after adding the removals among some entries.
func (c *localReplica) withRemovals(entries []wire.PGEntry) (kept []wire.PGRemoval, tail wire.PGVersion) {
	all, tail := slices.Clone(c.info.Removals), c.info.RemovalTail
	for _, e := range entries {
		if k := c.host.keyOf(e.Object); e.Delete && !k.IsClone() {
			all = append(all, wire.PGRemoval{Name: nameHash(k), Version: e.Version})
		}
	}
	slices.SortFunc(all, func(a, b wire.PGRemoval) int { return b.Version.Compare(a.Version) })
	for _, r := range all {
		switch {
		case slices.ContainsFunc(kept, func(newer wire.PGRemoval) bool { return newer.Name == r.Name }):
		case len(kept) < maxRemovals:
			kept = append(kept, r)
		default:
			return kept, later(forgottenUpTo(tail), r.Version)
		}
	}
	return kept, tail
}

// keepTombstones remembers the removals among some entries that leave the log. The caller must persist the info.
func (c *localReplica) keepTombstones(entries []wire.PGEntry) {
	c.info.Removals, c.info.RemovalTail = c.withRemovals(entries)
}

// lastRemovals is like withRemovals, for the whole log. A backfill target's log says nothing about its objects.
func (c *localReplica) lastRemovals() ([]wire.PGRemoval, wire.PGVersion) {
	if c.info.Incomplete {
		return c.info.Removals, c.info.RemovalTail
	}
	return c.withRemovals(c.log.entries)
}

// noteWhole must be called before the log is merged or replaced. A replica that has every object needs no tombstones,
// because its log shows why it has no copy of the others. The caller must persist the info.
func (c *localReplica) noteWhole() {
	info := c.describe()
	c.info.WholeAt = wholeAt(&info)
	if isWhole(&info) {
		c.info.Removals, c.info.RemovalTail = nil, nothingForgotten
	}
}

func isWhole(info *wire.PGInfo) bool { return !info.Unsure && !info.Incomplete && info.Missing == 0 }

// wholeAt returns the last version at which a replica is known to have had every object, or zero.
func wholeAt(info *wire.PGInfo) wire.PGVersion {
	switch {
	case info.Unsure:
		return wire.PGVersion{}
	case isWhole(info):
		return info.LastUpdate
	}
	return info.WholeAt
}

// removalOf returns the version at which a list of tombstones says that an object was removed, or zero.
func removalOf(k store.Key, removals []wire.PGRemoval) wire.PGVersion {
	name := nameHash(k)
	if at := slices.IndexFunc(removals, func(r wire.PGRemoval) bool { return r.Name == name }); at >= 0 && !k.IsClone() {
		return removals[at].Version
	}
	return wire.PGVersion{}
}

func nameHash(k store.Key) uint64 { return xxhash.Sum64String(k.Namespace + "\x00" + k.Name) }
