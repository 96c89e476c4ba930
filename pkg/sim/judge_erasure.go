package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
	"zeph/pkg/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// coded holds the state of the checkers for erasure pools.
type coded struct {
	dataOf  map[string][]byte     // the data that goes with each value; see client_erasure.go
	seen    map[string]ackedWrite // newest version of each object that a client has written or read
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

// noteSeen records the object version that a client observed in a completed operation on an erasure-coded pool.
func (c *Cluster) noteSeen(op *history.Operation, d *objecter.Done) {
	var version wire.PGVersion
	switch reply := d.Body.(type) {
	case *wire.WriteReply:
		version = reply.Version
	case *wire.ReadReply:
		version = reply.Version
	}
	if op.Outcome == history.Done && c.poolOf(op.Object).K > 0 && version.Compare(c.seen[op.Object].version) > 0 {
		c.seen[op.Object] = ackedWrite{version: version, removed: op.Kind == history.Remove, begun: op.Begin}
	}
}

// mustSurvive returns the version of an object that must not be lost. In an erasure pool this includes a version that
// was only read.
func (c *Cluster) mustSurvive(object string) (wire.PGVersion, bool) {
	w, known := c.seen[object]
	if !known {
		w, known = c.acked[object]
	}
	return w.version, known && !w.removed
}

// shardsByVersion counts the shards of each version of an object on all OSDs other than except. It includes overwritten
// shards that the store can still restore by undoing a write.
func (c *Cluster) shardsByVersion(except int, key store.Key) (versions []store.Version, shards []holders) {
	for id, o := range c.osds {
		if id == except || c.gone[id] && id == c.lost {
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

// judgeDecodable checks that the newest version of each object that a client has seen, or a later version, is on k
// distinct shards (I12).
func (c *Cluster) judgeDecodable() {
	for _, name := range c.names {
		w, known := c.seen[name]
		if !known || w.removed {
			continue
		}
		key := c.keyOf(name)
		if c.isDecodable(-1, key, w.version) || c.isBeingRemoved(name) {
			continue
		}
		var have []string
		versions, shards := c.shardsByVersion(-1, key)
		for i, v := range versions {
			have = append(have, fmt.Sprintf("%d of %v", shards[i].count(), v))
		}
		text := fmt.Sprintf("a client has seen %s at %v, and reads need %d shards, but the disks have %s",
			name, w.version, c.poolOf(name).K, cmp.Or(strings.Join(have, ", "), "none"))
		c.violation("cannot be decoded (I12)", text, c.objectSubject(name))
		delete(c.seen, name) // report it only once
	}
}

// isBeingRemoved reports whether a remove may have taken effect after the newest version that a client has seen.
func (c *Cluster) isBeingRemoved(name string) bool {
	if began, unknown := c.unknownRemoves[name]; unknown && c.seen[name].begun < began+lateOperation {
		return true
	}
	isRemoving := func(cl *client) bool {
		for _, r := range cl.open { // the order does not matter
			if r.op.Kind == history.Remove && r.op.Object == name {
				return true
			}
		}
		return false
	}
	return slices.ContainsFunc(c.clients, isRemoving) ||
		slices.ContainsFunc(c.tenants, func(t *tenant) bool { return isRemoving(t.client) })
}

// judgeShards checks that each intact shard of an object has the bytes that the erasure code defines for its shard
// number (I8).
func (c *Cluster) judgeShards(name string, shards []content) {
	key, k := c.keyOf(name), c.poolOf(name).K
	for _, s := range shards {
		info := s.verified.Info
		id := checkedShard{name, info.Version, int(info.Shard), s.verified.Data}
		if c.checked[id] {
			continue
		}
		object, known := c.wholeObject(s, shards)
		if !known {
			continue
		}
		c.checked[id] = true
		if id.number == 0 || !bytes.Equal(readAll(s.node, key), shardOf(object, k, id.number)) {
			what := "a data shard is wrong (I8)"
			if id.number > k {
				what = "parity is wrong (I8)"
			}
			c.violation(what, fmt.Sprintf("%s has shard %d of %s at %v, %d bytes",
				s.node.name, id.number, name, info.Version, info.Size), c.objectSubject(name))
		}
	}
}

// wholeObject returns the data of the object version that a shard belongs to. A register object's data can be looked up
// from its value, but an append-only object can be reassembled only if all of its data shards are present.
func (c *Cluster) wholeObject(of content, shards []content) ([]byte, bool) {
	key := c.keyOf(of.object)
	if attrs, _, err := of.node.Store().Attrs(key); err == nil && len(attrs) == 1 && attrs[0].Name == valueAttr {
		data, known := c.dataOf[string(attrs[0].Value)]
		return data, known
	}
	data := make([][]byte, c.poolOf(of.object).K)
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

// judgeNumbers checks that a clean PG has every shard of each of its objects (I8).
func (c *Cluster) judgeNumbers(id osdmap.PGID, from, to store.Key) {
	acting := c.actingNodes(id)
	items, _, _ := acting[0].Store().List(from, to, 0)
	for _, item := range items {
		var have holders
		for _, o := range acting {
			if info, err := o.Store().Stat(item.Key); err == nil && info.Shard != 0 {
				have.add(&info)
			}
		}
		if have.count() < len(acting) && !c.isBeyondBudget(item.Key.Name) {
			text := fmt.Sprintf("pg %v is clean, but its %d members have only %d distinct shards of %s",
				id, len(acting), have.count(), item.Key.Name)
			c.violation("copies differ (I8)", text, subject{id, item.Key.Name})
			return
		}
	}
}

// judgeKept checks that the members of idle, clean PGs drop the undo data that they keep for unsettled writes (I7).
func (c *Cluster) judgeKept() {
	var text string
	var at osdmap.PGID
	keepsNothing := func() bool {
		for _, at = range c.allPGs() {
			for _, o := range c.actingNodes(at) {
				if kept, _ := o.Store().Kept(at); len(kept) > 0 {
					text = fmt.Sprintf("%s, pg %v: %v", o.name, at, kept)
					return false
				}
			}
		}
		return true
	}
	if !c.runUntil(10*time.Second, keepsNothing) {
		c.violation("a write is kept forever (I7)", text, subject{pg: at})
	}
}
