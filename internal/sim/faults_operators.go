package sim

import (
	"fmt"
	"strconv"
	"time"

	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// churnCrush moves OSDs between hosts and changes their weights, in quick succession.
func churnCrush(f *fault) {
	for i := range 1 + f.rand.IntN(6) {
		id := f.rand.IntN(len(f.c.osds))
		args := []string{"crush weight", "name", fmt.Sprint("osd.", id), "weight", fmt.Sprint("0.", 1+f.rand.IntN(9))}
		if f.chance(40) {
			args = []string{"crush move", "name", fmt.Sprint("osd.", id), "location", fmt.Sprint("host=h", f.rand.IntN(f.c.cfg.Hosts))}
		}
		f.afterUnlessEnded(time.Duration(i)*100*time.Millisecond, time.Duration(i+1)*400*time.Millisecond, func() {
			f.operator.command(nil, args[0], args[1:]...)
		})
	}
}

// transferLeadership hands monitor leadership to a random monitor.
func transferLeadership(f *fault) {
	m := f.c.monList[f.rand.IntN(len(f.c.mons))]
	f.operator.command(nil, "mon transfer", "name", m.Name)
}

// longOutage keeps an OSD down while the map advances by many epochs, possibly more than the monitors retain.
func longOutage(f *fault) {
	c := f.c
	id := f.rand.IntN(len(c.osds))
	o := c.osds[id]
	if c.gone[id] || !o.Up() {
		return
	}
	o.Crash(f.chance(50))
	for i := range 5 + f.rand.IntN(60) {
		other := strconv.Itoa(f.rand.IntN(len(c.osds)))
		f.after(0, 6*time.Second, func() {
			f.operator.command(nil, "osd primary-affinity", "id", other, "weight", fmt.Sprintf("0.%d", 50+i%50))
		})
	}
	f.after(4*time.Second, 15*time.Second, func() { c.restart(o) })
}

// growCluster adds an empty OSD on a new host, at most twice in a run.
func growCluster(f *fault) {
	if len(f.c.osds) < f.c.cfg.OSDs+2 {
		f.c.addOSDs(&scenario.Step{Count: 1})
	}
}

// destroyOSD tries to destroy an OSD that may still be needed, in which case the monitors must reject the command. If
// they accept the command, the OSD comes back with an empty disk.
func destroyOSD(f *fault) {
	c := f.c
	id := f.rand.IntN(len(c.osds))
	if c.gone[id] {
		return
	}
	o := c.osds[id]
	name := strconv.Itoa(id)
	if f.chance(50) { // mark the OSD out, so that it may become safe to destroy
		o.Crash(f.chance(50))
		c.gone[id] = true
		starts := o.starts
		f.operator.command(nil, "osd out", "id", name)
		f.after(6*time.Second, 15*time.Second, func() {
			// Restart the OSD only if its start count is unchanged. Otherwise it has restarted in the meantime and is
			// now down for another reason.
			if c.gone[id] && o.starts == starts {
				c.gone[id] = false
				c.restart(o)
			}
		})
	}
	for range 3 {
		f.afterUnlessEnded(100*time.Millisecond, 6*time.Second, func() {
			f.operator.command(func(d objecter.Done) {
				if d.Err == nil && !o.Up() && c.gone[id] {
					f.osdDestroyed(id)
				}
			}, "osd destroy", "id", name, "yes", "true")
		})
	}
}

// osdDestroyed is called when the monitors have allowed an OSD to be destroyed. It checks that other disks hold all of
// that OSD's data (I10).
func (inj *injector) osdDestroyed(id int) {
	if o, ok := inj.c.state().Map().OSD(osdmap.OSDID(id)); !ok || !o.Destroyed {
		return // the reply is stale
	}
	// Check only for lost data. Peering cannot block on a destroyed OSD, because the map shows that the OSD is empty.
	if !inj.needs.hasBackups(id) {
		inj.wrongData("destroyed, and needed (I10)", inj.c.osds[id].name+" has data that no other disk has")
	}
	inj.c.w.Note(inj.c.osds[id].name, "destroyed", "")
	if id == inj.c.lost {
		return // the OSD never comes back
	}
	inj.c.osds[id].Wipe()
	inj.c.mkfs(id)
	inj.c.gone[id] = false
	inj.c.w.After(time.Second, func() { inj.c.restart(inj.c.osds[id]) })
}

// likeFirstPool returns the arguments that create a small pool with the redundancy of the first one.
func (c *Cluster) likeFirstPool(name string) []string {
	args := []string{"name", name, "size", strconv.Itoa(c.cfg.Size), "min_size", strconv.Itoa(c.cfg.MinSize), "pg_num", "2"}
	if c.cfg.K > 0 {
		args = append(args, "profile", c.pools[0].Name, "yes", "true")
	}
	return args
}

// recreatePool deletes a pool that contains an object, creates a new pool with the same name, and checks that the
// object does not reappear.
func recreatePool(f *fault) {
	c := f.c
	if f.recreating {
		return
	}
	f.recreating = true
	create := func(then func(objecter.Done)) { f.operator.command(then, "pool create", c.likeFirstPool("tmp")...) }
	remove := func(then func(objecter.Done)) {
		f.operator.command(then, "pool rm", "name", "tmp", "name2", "tmp", "yes", "true")
	}
	ifOK := func(next func()) func(objecter.Done) {
		return func(d objecter.Done) {
			if f.recreating = d.Err == nil; f.recreating {
				next()
			}
		}
	}
	var written osdmap.PoolID
	recoveries := c.recoveries
	check := func() {
		f.operator.read("tmp", "o", func(d objecter.Done) {
			// If stale monitors have committed the removal, the OSDs never see it, and the first pool still exists.
			isFirstPool := d.PG.Pool == written && (c.followed != nil || c.recoveries != recoveries)
			if reply, ok := d.Body.(*wire.ReadReply); ok && d.Err == nil && !isFirstPool {
				f.wrongData("a pool's object in another pool (I15)", fmt.Sprintf("%d bytes, version %v", len(d.Bulk), reply.Version))
			}
			remove(func(objecter.Done) { f.recreating = false })
		})
	}
	replace := func(d objecter.Done) {
		written = d.PG.Pool
		remove(ifOK(func() { create(ifOK(check)) }))
	}
	create(ifOK(func() { f.operator.write("tmp", "o", replace) }))
}

// raiseLoad adds a burst of concurrent client operations.
func raiseLoad(f *fault) {
	f.c.w.notify("clients", "raise the load", "")
	for _, cl := range f.clients.all {
		cl.beginExtraOperations(f)
	}
}

// beginExtraOperations starts a few extra operations in quick succession.
func (cl *client) beginExtraOperations(f *fault) {
	if cl.c.opt.Ops != nil { // Options.Ops already includes the extra operations
		return
	}
	incarnation := cl.process
	for range 3 + f.rand.IntN(8) {
		cl.ops++
		number := cl.ops
		r := cl.randOf(number)
		f.after(0, 2*time.Second, func() {
			if cl.process == incarnation {
				cl.beginRandom(number, r, false)
			}
		})
	}
}

// queryStatus sends a series of read-only commands from operators and clients while other faults change the cluster.
func queryStatus(f *fault) {
	for range 3 + f.rand.IntN(12) {
		cl := f.operator.client
		if i := f.rand.IntN(len(f.clients.all) + 1); i < len(f.clients.all) {
			cl = f.clients.all[i]
		}
		f.after(0, 3*time.Second, func() {
			if cl.n.Up() {
				cl.command(nil, "flag ls")
			}
		})
	}
}
