package sim

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// sidePool starts the names of the pools that the operator creates and removes beside the workload's pools.
const sidePool = "side"

// sidePools records what the operator has stored in side pools.
type sidePools struct {
	c       *Cluster
	inUse   bool
	writes  int
	objects []store.Key                    // the acknowledged writes; no client removes or overwrites them
	disks   map[osdmap.PoolID][]*mem.Store // the disks that have had a replica of each pool; never iterated
}

func (s *sidePools) noteReplica(pool osdmap.PoolID, n *Node) {
	if s.inUse && !slices.Contains(s.disks[pool], n.Store()) {
		s.disks[pool] = append(s.disks[pool], n.Store())
	}
}

// hasLostDisk reports whether a fault has destroyed or rolled back a disk of a side pool. The fault budget does not
// count the PGs of these pools, so such a fault may be the second one.
func (s *sidePools) hasLostDisk(pool osdmap.PoolID) bool {
	return slices.ContainsFunc(s.disks[pool], func(disk *mem.Store) bool {
		id := slices.IndexFunc(s.c.osds, func(o *Node) bool { return o.Store() == disk })
		return id < 0 || id == s.c.lost
	})
}

// createSidePool creates a pool like the first one, unless it exists, and stores an object in it. It calls then even if
// that fails.
func (f *fault) createSidePool(name string, then func()) {
	c, side := f.c, &f.clients.ledger.side
	if c.faultsEnded {
		then()
		return
	}
	side.inUse = true
	side.writes++
	object := fmt.Sprint("o", side.writes)
	f.operator.command(func(objecter.Done) {
		f.operator.write(name, object, func(d objecter.Done) {
			if p, ok := c.state().Map().Pool(d.PG.Pool); ok && d.Err == nil {
				side.objects = append(side.objects, store.Key{Pool: p.ID, Hash: placement.Object{Name: object}.Hash(&p), Name: object})
			}
			then()
		})
	}, "pool create", c.likeFirstPool(name)...)
}

// removeWhileAway removes a pool and a snapshot, and may create them again under the same names, while OSDs are down
// for longer than the monitors keep maps.
func removeWhileAway(f *fault) {
	c := f.c
	if f.retiring {
		return
	}
	f.retiring = true
	f.operator.command(nil, "config set", "who", "global", "name", "mon_min_osdmap_epochs", "value", "3")
	f.createSidePool(sidePool, func() {
		away := []*Node{f.pickOSD()}
		if f.chance(30) {
			away = append(away, f.pickOSD())
		}
		if c.faultsEnded {
			return
		}
		for _, o := range away {
			o.Crash(f.chance(50))
			c.hold(o)
			f.operator.command(nil, "osd down", "id", idOf(o))
			f.operator.command(nil, "osd out", "id", idOf(o)) // the monitors trim maps only while all PGs are clean
		}
		left := c.state().Epoch()
		f.replacePoolAndSnapshot()
		f.outliveMaps(left, c.w.now+15*time.Second, func() {
			for _, o := range away {
				c.release(o)
				f.markIn(o)
			}
			f.retiring = false
		})
	})
}

// replacePoolAndSnapshot removes the side pool and a snapshot of the first pool, and mostly reuses their names.
func (f *fault) replacePoolAndSnapshot() {
	f.operator.command(func(objecter.Done) {
		if f.chance(70) {
			f.createSidePool(sidePool, func() {})
		}
	}, "pool rm", "name", sidePool, "name2", sidePool, "yes", "true")
	if s := f.clients.snaps; s != nil && len(s.existing()) > 0 {
		args := []string{"name", f.c.pools[0].Name, "snap", pick(f.rand, s.existing()...).Name}
		f.commandsInTurn(append([]string{"snap rm"}, args...), append([]string{"snap create"}, args...))
	}
}

// outliveMaps advances the map until the monitors have trimmed an epoch, and then calls then. It gives up at the given
// time, or at the end of the faults.
func (f *fault) outliveMaps(e osdmap.Epoch, until time.Duration, then func()) {
	const enough = 70 // monitors and OSDs trim in steps of 50 and 64 epochs
	c := f.c
	switch s := c.state(); {
	case s.Oldest() > e+1:
		c.countRareState("an osd returns after its maps were trimmed")
		f.after(0, time.Second, then)
	case c.faultsEnded || c.w.now > until:
		then()
	case s.Epoch() > e+enough:
		f.after(pollInterval, pollInterval, func() { f.outliveMaps(e, until, then) })
	default:
		f.operator.command(func(objecter.Done) { f.after(0, time.Millisecond, func() { f.outliveMaps(e, until, then) }) },
			"osd primary-affinity", "id", strconv.Itoa(f.rand.IntN(len(c.osds))), "weight", fmt.Sprintf("0.%d",
				900+f.rand.IntN(100)))
	}
}

// startOldCopy copies the directory of a stopped OSD, and later starts the OSD from that copy. Unlike a disk that has
// lost writes, the copy may have been shut down cleanly, and may be older than pools, snapshots and the monitors' maps.
func startOldCopy(f *fault) {
	c := f.c
	id := f.rand.IntN(len(c.osds))
	o := c.osds[id]
	if !f.budget.mayCopyDisk(o) || o.twin != nil {
		return
	}
	starts := o.starts
	o.Put(core.Stop{})
	f.whenTrue(5*time.Second, func() bool { return !o.Up() || o.starts != starts }, func() {
		isHere := func(d corruptObject) bool { return d.n == o }
		if o.Up() || o.disk.corruptMetadata || slices.ContainsFunc(f.budget.corrupted, isHere) {
			return
		}
		d, old, stops, copied := o.disk, o.Store().Clone(), o.disk.uncleanStops, c.w.now
		if f.chance(50) {
			f.afterUnlessEnded(time.Second, 2*time.Second, func() { removeWhileAway(f) })
		}
		f.afterUnlessEnded(time.Second, 15*time.Second, func() {
			if o.disk != d || !f.budget.mayFail(o) {
				return
			}
			c.countRareState("an osd starts from an old copy")
			o.Crash(false)
			f.rollBack(id, old, c.w.now-copied)
			d.uncleanStops = stops
			f.after(20*time.Millisecond, 3*time.Second, func() { c.restart(o) })
		})
	})
}

// endSidePools reads back the objects of the side pools that no client has removed. It then removes those pools too,
// and checks that the OSDs delete the PGs of all of them.
func (ck *finalChecker) endSidePools(removals *removalChecker) {
	c, side := ck.c, &ck.ledger.side
	if !side.inUse {
		return
	}
	for _, key := range side.objects {
		if removals.isRemoved(key.Pool, 0) || side.hasLostDisk(key.Pool) {
			continue
		}
		err := errors.New("not tried")
		for end := c.w.now + time.Duration(c.cfg.Heal)*time.Second; err != nil && !errors.Is(err, wire.NotFound) && c.w.now < end; {
			over := false
			ck.operator.read(removals.pools[key.Pool].Name, key.Name, func(d objecter.Done) { over, err = true, d.Err })
			c.runUntil(10*time.Second, func() bool { return over })
		}
		if err != nil {
			ck.wrongData(doesNotLeadBack, fmt.Sprintf("%v cannot be read: %v", key, err))
		}
	}
	left := func() string {
		for p := range c.state().Map().Pools() {
			if strings.HasPrefix(p.Name, sidePool) {
				ck.operator.runCommand("pool rm", "name", p.Name, "name2", p.Name, "yes", "true")
				return "the monitors have pool " + p.Name
			}
		}
		for id, o := range c.osds {
			for _, pg := range must(o.Store().PGs()) {
				if id != c.lost && removals.isRemoved(pg.Pool, 0) {
					return fmt.Sprintf("%s has pg %v", o.name, pg)
				}
			}
		}
		return ""
	}
	isDone := func(id osdmap.PGID) bool { return c.isCleanPG(id) || ck.budget.staysDown(id) }
	if !c.runUntil(time.Minute, func() bool { return left() == "" && c.everyPG(isDone) }) {
		ck.violation("a removed pool is left (I15)", left()+c.uncleanPGs())
	}
}
