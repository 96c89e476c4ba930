package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/history"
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

// judgeDurability checks that a write is durable on enough disks by the time the client receives its acknowledgement
// (I3).
func (c *Cluster) judgeDurability(op *history.Operation, v wire.PGVersion) {
	if at, ever := c.lastRemove[op.Object]; c.hasFaultyDisk() || op.Kind == history.Remove || ever && at+20*time.Second > op.Begin {
		return // another client may have removed the object meanwhile
	}
	key := c.keyOf(op.Object)
	if without, interval := c.firstActingWithout(c.pgOf(op.Object), key, v); without != "" {
		c.violation("acknowledged, and not durable (I3)", fmt.Sprintf("%s of %s as %v is not on %s, which is acting in interval %v", op.Kind, op.Object, v, without, interval), c.objectSubject(op.Object))
		return
	}
	have, need := holders{}, c.minSize(op.Object)
	for _, o := range c.osds {
		if info, err := o.Store().Stat(key); err == nil && info.Version.Compare(store.Version(v)) >= 0 {
			if have.add(&info); have.count() == need {
				return
			}
		}
	}
	c.violation("acknowledged, and not durable (I3)", fmt.Sprintf("%s of %s as %v is on %d disks, min_size is %d", op.Kind, op.Object, v, have.count(), need), c.objectSubject(op.Object))
}

// firstActingWithout returns an OSD that should have a write but does not: one that is in the acting set of the
// interval in which the write was made. It returns "" if there is no such OSD or if that interval has ended.
func (c *Cluster) firstActingWithout(id osdmap.PGID, key store.Key, v wire.PGVersion) (name string, interval osdmap.Epoch) {
	primary := c.osdCore(c.mapping(id).ActingPrimary)
	if primary == nil || primary.PG(id) == nil {
		return "", 0
	}
	iv := &primary.PG(id).History().Interval
	// Skip the check if the write belongs to an older interval, or to one that this OSD has not seen yet.
	if iv.First > v.Epoch || primary.PG(id).Epoch() < v.Epoch {
		return "", 0
	}
	for _, m := range iv.Acting {
		info, err := c.osds[m.OSD].Store().Stat(key)
		if m.Store == c.stores[m.OSD] && (err != nil || info.Version.Compare(store.Version(v)) < 0) {
			return m.OSD.String(), iv.First
		}
	}
	return "", 0
}

// readBack reads every object once, through a new client.
func (c *Cluster) readBack(name string, patience time.Duration) {
	cl := c.addClient(name, true)
	cl.n.Start()
	for _, object := range c.names {
		cl.begin(history.Read, object, false, patience)
	}
	before := len(c.history)
	c.runUntil(patience+time.Second, func() bool { return len(cl.open) == 0 })
	for _, object := range c.names {
		if !slices.ContainsFunc(c.history[before:], func(op history.Operation) bool {
			return op.Client == cl.n.name && op.Object == object && op.Outcome != history.Unknown
		}) {
			c.violation(unreadable, fmt.Sprintf("%s was not read back in %v; %s", object, patience, c.describePG(object)), c.objectSubject(object))
		}
	}
}

// compareCopies checks that the replicas of every PG are identical, byte for byte (I8).
func (c *Cluster) compareCopies() {
	for _, id := range c.allPGs() {
		pool, _ := c.state().Map().Pool(id.Pool)
		from, to := store.SpanOf(id, pool.PGNum).Bounds()
		var first string
		var of osdmap.OSDID
		for i, member := range c.mapping(id).Acting {
			copy := c.contents(member, from, to)
			if i == 0 {
				first, of = copy, member
			} else if copy != first {
				c.violation("copies differ (I8)", fmt.Sprintf("pg %v: %v\n%s%v\n%s", id, of, first, member, copy), subject{pg: id})
			}
		}
		if pool.K > 0 {
			c.judgeNumbers(id, from, to)
		}
	}
	if c.hasErasurePool() {
		c.judgeContents()
	}
}

// contents formats one replica of a PG as text, with each object's digests. It omits the data digests of shards, which
// judgeShards checks.
func (c *Cluster) contents(member osdmap.OSDID, from, to store.Key) string {
	s := c.osds[member].Store()
	var b strings.Builder
	for {
		items, more, err := s.List(from, to, 0)
		if err != nil {
			return err.Error()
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
			return b.String()
		}
	}
}

// judgeHistory checks that the client history is linearizable (I1, I5).
func (c *Cluster) judgeHistory(patience time.Duration) history.Verdict {
	c.judgeReadValues()
	within, beyond := c.splitHistory()
	for _, bad := range history.Check(beyond, patience).Violations {
		c.noteLoss(bad.Object, bad.First.Begin)
	}
	c.judgeCoveredWrites(beyond)
	v := history.Check(within, patience)
	for i := range v.Violations {
		bad := &v.Violations[i]
		c.violations = append(c.violations, newViolation(bad.First.End, "not linearizable (I1, I5)", bad.String(), c.objectSubject(bad.Object)))
	}
	slices.SortStableFunc(c.violations, func(a, b Violation) int { return cmp.Compare(a.At, b.At) })
	return v
}

// judgeReadValues checks that every value read from an object was written to that object at some point (I9). This check
// tolerates stale or partly lost data, but not data that no client ever wrote.
func (c *Cluster) judgeReadValues() {
	written := map[string]bool{}
	for i := range c.history {
		if op := &c.history[i]; op.Kind != history.Read && op.Kind != history.Remove {
			written[op.Object+" "+op.Value] = true
		}
	}
	for i := range c.history {
		op := &c.history[i]
		if op.Kind != history.Read || op.Outcome != history.Done {
			continue
		}
		for value := range strings.SplitAfterSeq(op.Value, ";") {
			if value != "" && !written[op.Object+" "+value] {
				c.violation("bytes that were never written (I9)", fmt.Sprintf("%s read %q of %s", op.Client, value, op.Object), c.objectSubject(op.Object))
				return
			}
		}
	}
}

// forgetRepaired drops repaired objects from c.damaged.
func (c *Cluster) forgetRepaired() {
	c.damaged = slices.DeleteFunc(c.damaged, func(d damagedObject) bool { return c.lost >= 0 && d.n == c.osds[c.lost] || !d.isDamaged() })
}

// isDamaged reports whether the object still exists and is corrupt, or may become corrupt when a write is undone.
func (d damagedObject) isDamaged() bool {
	if d.hasCorruptRelative() {
		return true
	}
	v, err := d.n.Store().Verify(d.key)
	versions := len(d.n.Store().Versions(d.key))
	if errors.Is(err, store.ErrNotFound) {
		return versions > 0
	}
	return err != nil || len(v.Damage) > 0 || versions > 1
}

// keyOf returns an object's key in the stores.
func (c *Cluster) keyOf(object string) store.Key {
	in := c.poolOf(object).id
	key, known := c.keyByObject[object]
	if !known || key.Pool != in { // the pool may have been replaced by one with the same name
		pool, _ := c.state().Map().Pool(in)
		key = store.Key{Pool: pool.ID, Hash: placement.Object{Name: object}.Hash(&pool), Name: object}
		c.keyByObject[object] = key
	}
	return key
}

// objectNames returns the names of the workload's objects. It includes the given number of registers (objects that are
// overwritten) and a quarter as many logs (objects that are appended to).
func objectNames(objects int) []string {
	var names []string
	for i := range objects {
		names = append(names, fmt.Sprint("reg.", i))
	}
	for i := range max(1, objects/4) {
		names = append(names, fmt.Sprint("log.", i))
	}
	return names
}
