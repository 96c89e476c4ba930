package pg

import (
	"cmp"
	"encoding/binary"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// A PG that is not clean keeps its past intervals, and they are part of its info, which must fit in a message. A long
// list is therefore compacted to the intervals that still say something that no newer one does (4.6). Its length then
// depends on how many OSDs have served the PG, not on how often they have restarted.

// compactPast drops the redundant past intervals if there are many. A short list is kept whole, for operators to read.
//
// Peering needs an interval for three purposes: to wait for one of its members, to search its members for unfound
// objects, and to outwait its primary's lease. A newer interval with the same members serves the first two. Once a
// later interval has been active, only the second remains, for which it is enough that newer intervals name each
// member. The third needs a newer interval with the same primary, whose lease is waited for at least as long. The
// primary's newest incarnation can end that wait by replying or shutting down, so it does not stand for earlier ones.
// The list also keeps showing which OSDs have served alone, which rule 5.17 relies on.
func (c *localReplica) compactPast() {
	const keptPerPage = 64
	if len(c.info.Past) <= max(2, c.settings.PageItems/keptPerPage) {
		return
	}
	var kept []wire.PGInterval // newest first
	type leaseHolder struct {
		memberStore
		isNewest bool // it is the newest incarnation in the list
	}
	sets, named := map[string]bool{}, map[memberStore]bool{}
	newest, leases := map[memberStore]wire.GID{}, map[leaseHolder]uint64{}
	for _, iv := range slices.Backward(c.info.Past) {
		if len(iv.Acting) == 0 {
			continue
		}
		members := storesOf(iv.Acting)
		newest[members[0]] = cmp.Or(newest[members[0]], iv.Acting[0].GID)
		primary := leaseHolder{members[0], newest[members[0]] == iv.Acting[0].GID}
		set := setKey(members)
		allNamed := len(members) > 1 && !slices.ContainsFunc(members, func(m memberStore) bool { return !named[m] })
		onlyNamesMembers := iv.Last < c.info.HistoryLES
		membersCovered := sets[set] || (onlyNamesMembers && allNamed)
		leaseCovered := leases[primary] >= iv.Lease
		if membersCovered && leaseCovered {
			c.host.sometimes("pg compacts its past intervals")
			continue
		}
		kept = append(kept, iv)
		sets[set], leases[primary] = true, max(leases[primary], iv.Lease)
		for _, m := range members {
			named[m] = true
		}
	}
	slices.Reverse(kept)
	c.info.Past = kept
}

// noteShutdowns sets the lease duration to 0 in the past intervals whose primary has shut down gracefully. Later maps do
// not show that, and without the note, a restart would have to assume those leases again (6.4).
func (c *localReplica) noteShutdowns() {
	hasChanged := false
	for i, iv := range c.info.Past {
		if iv.Lease > 0 && len(iv.Acting) > 0 && hasStopped(c.m, iv.Acting[0]) {
			c.info.Past = slices.Clone(c.info.Past)
			c.info.Past[i].Lease, hasChanged = 0, true
		}
	}
	if hasChanged {
		c.compactPast()
	}
}

// memberStore identifies a member across the restarts of its OSD.
type memberStore struct {
	osd   osdmap.OSDID
	store osdmap.UUID
}

func storesOf(members []wire.PGMember) []memberStore {
	stores := make([]memberStore, len(members))
	for i, m := range members {
		stores[i] = memberStore{m.OSD, m.Store}
	}
	return stores
}

// setKey sorts members, and returns a string that identifies them as a set.
func setKey(members []memberStore) string {
	slices.SortFunc(members, func(a, b memberStore) int { return cmp.Compare(a.osd, b.osd) })
	var key []byte
	for _, m := range members {
		key = append(binary.AppendVarint(key, int64(m.osd)), m.store[:]...)
	}
	return string(key)
}
