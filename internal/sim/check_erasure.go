package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// erasureChecker checks the shards of erasure pools.
type erasureChecker struct {
	checker
	clients removals
	checked map[checkedShard]bool // shards that are known to be correct; never iterated
}

// checkedShard identifies the contents of a shard.
type checkedShard struct {
	object  string
	version store.Version
	number  int
	digest  uint32
}

// holders counts the OSDs that hold an object. Shards with the same number count once.
type holders struct {
	replicas int
	numbers  uint64
}

func (h *holders) add(info *store.Info) {
	if info.Shard == 0 {
		h.replicas++
	} else {
		h.numbers |= 1 << info.Shard
	}
}

func (h *holders) count() int { return h.replicas + bits.OnesCount64(h.numbers) }

// shardsByVersion counts the shards of each version of an object on all OSDs other than except. It includes overwritten
// shards that the store can still restore by undoing a write.
func (c *Cluster) shardsByVersion(except int, key store.Key) (versions []store.Version, shards []holders) {
	for id, o := range c.osds {
		isLost := c.gone[id] && id == c.lost
		if id == except || isLost {
			continue
		}
		for _, info := range o.Store().Versions(key) {
			at := slices.Index(versions, info.Version)
			if at < 0 {
				at, versions, shards = len(versions), append(versions, info.Version), append(shards, holders{})
			}
			shards[at].add(&info)
		}
	}
	return versions, shards
}

// isDecodable reports whether the OSDs other than except have k shards of one version, which is oldest or later.
func (c *Cluster) isDecodable(except int, key store.Key, oldest wire.PGVersion) bool {
	versions, shards := c.shardsByVersion(except, key)
	for i, v := range versions {
		if v.Compare(store.Version(oldest)) >= 0 && shards[i].count() >= c.poolOf(key.Name).K {
			return true
		}
	}
	return false
}

// checkDecodable checks that the newest version of each object that a client has seen, or a later version, is on k
// distinct shards (I12).
func (ck *erasureChecker) checkDecodable() {
	for _, name := range ck.c.names {
		w, known := ck.ledger.seen[name]
		if !known || w.removed {
			continue
		}
		key := ck.c.keyOf(name)
		if ck.c.isDecodable(-1, key, w.version) || ck.isBeingRemoved(name) {
			continue
		}
		var have []string
		versions, shards := ck.c.shardsByVersion(-1, key)
		for i, v := range versions {
			have = append(have, fmt.Sprintf("%d of %v", shards[i].count(), v))
		}
		text := fmt.Sprintf("a client has seen %s at %v, and reads need %d shards, but the disks have %s",
			name, w.version, ck.c.poolOf(name).K, cmp.Or(strings.Join(have, ", "), "none"))
		ck.wrongData("cannot be decoded (I12)", text, ck.c.objectSubject(name))
		delete(ck.ledger.seen, name) // report it only once
	}
}

// isBeingRemoved reports whether a remove may have taken effect after the newest version that a client has seen.
func (ck *erasureChecker) isBeingRemoved(name string) bool {
	began, unknown := ck.ledger.unknownRemoves[name]
	mayApplyLate := unknown && ck.ledger.seen[name].begun < began+lateOperation
	return mayApplyLate || ck.clients.isRemoving(name)
}

// checkShards checks that each intact shard of an object has the bytes that the erasure code defines for its shard
// number (I8).
func (ck *erasureChecker) checkShards(name string, shards []content) {
	key, k := ck.c.keyOf(name), ck.c.poolOf(name).K
	for _, s := range shards {
		info := s.verified.Info
		id := checkedShard{name, info.Version, int(info.Shard), s.verified.Data}
		if ck.checked[id] {
			continue
		}
		object, known := ck.wholeObject(s, shards)
		if !known {
			continue
		}
		ck.checked[id] = true
		if id.number == 0 || !bytes.Equal(readAll(s.node, key), shardOf(object, k, id.number)) {
			what := "a data shard is wrong (I8)"
			if id.number > k {
				what = "parity is wrong (I8)"
			}
			ck.wrongData(what, fmt.Sprintf("%s has shard %d of %s at %v, %d bytes",
				s.node.name, id.number, name, info.Version, info.Size), ck.c.objectSubject(name))
		}
	}
}

// wholeObject returns the data of the object version that a shard belongs to. A register object's data can be looked up
// from its value, but an append-only object can be reassembled only if all of its data shards are present.
func (ck *erasureChecker) wholeObject(of content, shards []content) ([]byte, bool) {
	key := ck.c.keyOf(of.object)
	attrs, _, err := of.node.Store().Attrs(key)
	attrs = slices.DeleteFunc(slices.Clone(attrs), func(a store.Attr) bool { return a.Name == wire.SumAttr })
	if err == nil && len(attrs) == 1 && attrs[0].Name == valueAttr {
		data, known := ck.ledger.dataOf[string(attrs[0].Value)]
		return data, known
	}
	data := make([][]byte, ck.c.poolOf(of.object).K)
	for n := range data {
		at := slices.IndexFunc(shards, func(s content) bool {
			info := &s.verified.Info
			return info.Version == of.verified.Info.Version && info.Size == of.verified.Info.Size && int(info.Shard) == n+1
		})
		if at < 0 {
			return nil, false
		}
		data[n] = readAll(shards[at].node, key)
	}
	return joinShards(data), true
}

// readAll returns the data of an intact object.
func readAll(o *Node, key store.Key) []byte {
	info, _ := o.Store().Stat(key)
	data, _, _ := o.Store().Read(nil, key, 0, info.Size)
	return data
}

// checkNumbers checks that a clean PG has every shard of each of its objects (I8).
func (ck *erasureChecker) checkNumbers(id osdmap.PGID, from, to store.Key) {
	acting := ck.c.actingNodes(id)
	items, _, _ := acting[0].Store().List(from, to, 0)
	for _, item := range items {
		var have holders
		for _, o := range acting {
			if info, err := o.Store().Stat(item.Key); err == nil && info.Shard != 0 {
				have.add(&info)
			}
		}
		if have.count() < len(acting) && !ck.budget.isBeyond(item.Key.Name) {
			text := fmt.Sprintf("pg %v is clean, but its %d members have only %d distinct shards of %s",
				id, len(acting), have.count(), item.Key.Name)
			ck.wrongData("copies differ (I8)", text, subject{id, item.Key.Name})
			return
		}
	}
}

// checkKept checks that the members of idle, clean PGs drop the undo data that they keep for unsettled writes (I7).
func (ck *erasureChecker) checkKept(ids []osdmap.PGID) {
	// Writes cannot settle below min_size.
	ids = slices.DeleteFunc(slices.Clone(ids), func(id osdmap.PGID) bool { return ck.c.standingOf(id) == standsInactive })
	var text string
	var at osdmap.PGID
	keepsNothing := func() bool {
		for _, at = range ids {
			for _, o := range ck.c.actingNodes(at) {
				if kept, _ := o.Store().Kept(at); len(kept) > 0 {
					text = fmt.Sprintf("%s, pg %v: %v", o.name, at, kept)
					return false
				}
			}
		}
		return true
	}
	if !ck.c.runUntil(10*time.Second, keepsNothing) {
		ck.violation("a write is kept forever (I7)", text, subject{pg: at})
	}
}
