package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The checkers that report lost data.
const (
	writeIsGone = "an acknowledged write is gone (I1)"
	unreadable  = "objects cannot be read (I7)"
)

// durabilityChecker checks each acknowledged write against the disks.
type durabilityChecker struct{ checker }

// checkDurability checks that a write is durable on enough disks by the time the client receives its acknowledgement
// (I3). ackedIn is the epoch of the client's map at that time.
func (ck *durabilityChecker) checkDurability(op *history.Operation, v wire.PGVersion, ackedIn osdmap.Epoch) {
	at, ever := ck.ledger.lastRemove[op.Object]
	removedRecently := ever && at+20*time.Second > op.Begin
	if op.Kind.Removes() || removedRecently {
		return // another client may have removed the object meanwhile
	}
	key := ck.c.keyOf(op.Object)
	faulty := ck.budget.faultyDisks(key) // each may have lost the write since
	if without, interval := ck.firstActingWithout(ck.c.pgOf(op.Object), key, v, ackedIn, faulty); without != "" {
		ck.wrongData("acknowledged, and not durable (I3)", fmt.Sprintf("%s of %s as %v is not on %s, which is acting in interval %v", op.Kind, op.Object, v, without, interval), ck.c.objectSubject(op.Object))
		return
	}
	have, need := holders{}, ck.c.minSize(op.Object)
	for _, o := range ck.c.osds {
		if info, err := o.Store().Stat(key); err == nil && info.Version.Compare(store.Version(v)) >= 0 {
			have.add(&info)
		}
		if have.count()+len(faulty) >= need {
			return
		}
	}
	ck.wrongData("acknowledged, and not durable (I3)", fmt.Sprintf("%s of %s as %v is on %d disks, min_size is %d", op.Kind, op.Object, v, have.count(), need), ck.c.objectSubject(op.Object))
}

// firstActingWithout returns an OSD that should have a write but does not: one that is in the acting set of the
// interval in which the write was made. It returns "" if there is no such OSD or if that interval has ended.
func (ck *durabilityChecker) firstActingWithout(id osdmap.PGID, key store.Key, v wire.PGVersion, ackedIn osdmap.Epoch,
	faulty []osdmap.UUID) (name string, interval osdmap.Epoch) {
	primary := ck.c.osdCore(ck.c.mapping(id).ActingPrimary)
	if primary == nil || primary.PG(id) == nil {
		return "", 0
	}
	iv := &primary.PG(id).History().Interval
	// Skip the check if the write belongs to an older interval, or to one that this OSD has not seen yet.
	seen := primary.PG(id).Epoch()
	if iv.First > v.Epoch || seen < v.Epoch {
		return "", 0
	}
	if ck.c.primaryChanges(id, seen, ackedIn) { // its successor may have acknowledged a resend
		return "", 0
	}
	for _, m := range iv.Acting {
		info, err := ck.c.osds[m.OSD].Store().Stat(key)
		if m.Store == ck.c.stores[m.OSD] && !slices.Contains(faulty, m.Store) && (err != nil || info.Version.Compare(store.Version(v)) < 0) {
			return m.OSD.String(), iv.First
		}
	}
	return "", 0
}

// primaryChanges reports whether a PG gets another primary, or another incarnation of it, between two epochs.
func (c *Cluster) primaryChanges(id osdmap.PGID, from, to osdmap.Epoch) bool {
	if from >= to {
		return false
	}
	var gids []uint64
	for _, s := range c.states()[c.statesBefore(from):c.statesBefore(to+1)] {
		m := s.(*mon.State).Map()
		if pool, exists := m.Pool(id.Pool); exists {
			primary, _ := m.OSD(must(c.atlas.Mapper(m)).Map(new(placement.Scratch), &pool, id).ActingPrimary)
			gids = append(gids, primary.GID)
		}
	}
	return len(slices.Compact(gids)) > 1
}

// contentChecker compares the bytes on the disks.
type contentChecker struct {
	checker
	erasure  *erasureChecker
	contents [][]content // by object index, the object's contents on each disk
}

// content is an object on one disk.
type content struct {
	verified store.Verified
	node     *Node
	object   string
}

// compareReplicas checks that the replicas of the given PGs are identical, byte for byte (I8).
func (ck *contentChecker) compareReplicas(ids []osdmap.PGID) {
	for _, id := range ids {
		pool, _ := ck.c.state().Map().Pool(id.Pool)
		from, to := store.SpanOf(id, pool.PGNum).Bounds()
		var first string
		var of osdmap.OSDID
		for i, member := range ck.c.mapping(id).Acting {
			text, err := ck.describe(member, from, to)
			if err != nil {
				ck.wrongData("copies differ (I8)", fmt.Sprintf("pg %v cannot be listed on %v: %v", id, member, err), subject{pg: id})
			} else if i == 0 {
				first, of = text, member
			} else if text != first {
				ck.wrongData("copies differ (I8)", fmt.Sprintf("pg %v: %v\n%s%v\n%s", id, of, first, member, text), subject{pg: id})
			}
		}
		if pool.K > 0 {
			ck.erasure.checkNumbers(id, from, to)
		}
	}
	if ck.c.hasErasurePool() {
		ck.checkContents()
	}
}

// describe formats one replica of a PG as text, with each object's digests. It omits the data digests of shards, which
// checkShards checks.
func (ck *contentChecker) describe(member osdmap.OSDID, from, to store.Key) (string, error) {
	s := ck.c.osds[member].Store()
	var b strings.Builder
	for {
		items, more, err := s.List(from, to, 0)
		if err != nil {
			return "", err
		}
		for _, item := range items {
			v, err := s.Verify(item.Key)
			if item.Info.Shard != 0 {
				v.Data = 0
			}
			fmt.Fprintf(&b, "  %v %v size %d data %08x attrs %08x omap %08x damage %d %v\n",
				item.Key, item.Info.Version, item.Info.Size, v.Data, v.Attrs, v.Omap, len(v.Damage), err)
			from = item.Key.Next()
		}
		if !more {
			return b.String(), nil
		}
	}
}

// checkContents checks that disks holding the same version of an object hold the same bytes (I9), which is true if
// recovery copies data correctly and no version is assigned to two writes. Replicas that report corruption are skipped.
func (ck *contentChecker) checkContents() {
	for i := range ck.contents {
		ck.contents[i] = ck.contents[i][:0]
	}
	bad := false
	for _, o := range ck.c.osds {
		o.Store().EachVerified(func(key store.Key, v store.Verified) {
			i, known := ck.c.nameIndex[key.Name]
			// Skip objects without a version: an object that recovery pushes in chunks gets its version only with the
			// last chunk.
			if !known || bad || key != ck.c.keyOf(key.Name) || len(v.Damage) > 0 || v.Info.Version == (store.Version{}) {
				return
			}
			for _, other := range ck.contents[i] {
				otherData := other.verified.Data != v.Data && other.verified.Info.Shard == v.Info.Shard
				if other.verified.Info.Version == v.Info.Version && (otherData || other.verified.Attrs != v.Attrs || other.verified.Omap != v.Omap) {
					ck.wrongData("one version, two contents (I9)", fmt.Sprintf("%s at %v: %s has data %08x attrs %08x, %s has data %08x attrs %08x",
						key.Name, v.Info.Version, other.node.name, other.verified.Data, other.verified.Attrs, o.name, v.Data, v.Attrs), ck.c.objectSubject(key.Name))
					bad = true
					return
				}
			}
			ck.contents[i] = append(ck.contents[i], content{v, o, key.Name})
		})
	}
	for i, name := range ck.c.names {
		if ck.c.poolOf(name).K > 0 {
			ck.erasure.checkShards(name, ck.contents[i])
		}
	}
}
