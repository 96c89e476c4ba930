package sim

import (
	"fmt"
	"strconv"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/wire"
)

// churn moves OSDs between hosts and changes their weights, in quick succession.
func (st *striker) churn() {
	for i := range 1 + st.rand.IntN(6) {
		id := st.rand.IntN(len(st.c.osds))
		args := []string{"crush weight", "name", fmt.Sprint("osd.", id), "weight", fmt.Sprint("0.", 1+st.rand.IntN(9))}
		if st.chance(40) {
			args = []string{"crush move", "name", fmt.Sprint("osd.", id), "location", fmt.Sprint("host=h", st.rand.IntN(st.c.cfg.Hosts))}
		}
		st.after(time.Duration(i)*100*time.Millisecond, time.Duration(i+1)*400*time.Millisecond, func() {
			if !st.faultsEnded { // a change made after the fault phase would never be reverted
				st.c.operator.command(nil, args[0], args[1:]...)
			}
		})
	}
}

// unchurn restores the host and weight of an OSD.
func (c *Cluster) unchurn(id int) {
	name := fmt.Sprint("osd.", id)
	c.commandUntilDone("crush move", "name", name, "location", fmt.Sprint("host=h", c.hostOf(id)))
	c.commandUntilDone("crush weight", "name", name, "weight", "1")
}

// transfer hands monitor leadership to a random monitor.
func (st *striker) transfer() {
	m := st.c.monList[st.rand.IntN(len(st.c.mons))]
	st.c.operator.command(nil, "mon transfer", "name", m.Name)
}

// longOutage keeps an OSD down while the map advances by many epochs, possibly more than the monitors retain.
func (st *striker) longOutage() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	o := c.osds[id]
	if c.gone[id] || !o.Up() {
		return
	}
	o.Crash(st.chance(50))
	for i := range 5 + st.rand.IntN(60) {
		other := strconv.Itoa(st.rand.IntN(len(c.osds)))
		st.after(0, 6*time.Second, func() {
			c.operator.command(nil, "osd primary-affinity", "id", other, "weight", fmt.Sprintf("0.%d", 50+i%50))
		})
	}
	st.after(4*time.Second, 15*time.Second, func() { c.restart(o) })
}

// grow adds an empty OSD on a new host, at most twice in a run (R35).
func (st *striker) grow() {
	if len(st.c.osds) < st.c.cfg.OSDs+2 {
		st.addOSDs(&scenario.Step{Count: 1})
	}
}

// purge tries to destroy an OSD that may still be needed, in which case the monitors must reject the command. If they
// accept the command, the OSD comes back with an empty disk.
func (st *striker) purge() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	if c.gone[id] {
		return
	}
	o := c.osds[id]
	name := strconv.Itoa(id)
	if st.chance(50) { // mark the OSD out, so that it may become safe to destroy
		o.Crash(st.chance(50))
		c.gone[id] = true
		starts := o.starts
		c.operator.command(nil, "osd out", "id", name)
		st.after(6*time.Second, 15*time.Second, func() {
			// Restart the OSD only if its start count is unchanged. Otherwise it has restarted in the meantime and is
			// now down for another reason.
			if c.gone[id] && o.starts == starts {
				c.gone[id] = false
				c.restart(o)
			}
		})
	}
	for range 3 {
		st.after(100*time.Millisecond, 6*time.Second, func() {
			if st.faultsEnded {
				return
			}
			c.operator.command(func(d objecter.Done) {
				if d.Err == nil && !o.Up() && c.gone[id] {
					c.osdDestroyed(id)
				}
			}, "osd destroy", "id", name, "yes", "true")
		})
	}
}

// osdDestroyed is called when the monitors have allowed an OSD to be destroyed. It checks that other disks hold all of
// that OSD's data (I10).
func (c *Cluster) osdDestroyed(id int) {
	if o, ok := c.state().Map().OSD(osdmap.OSDID(id)); !ok || !o.Destroyed {
		return // the reply is stale
	}
	// Check only for lost data. Peering cannot block on a destroyed OSD, because the map shows that the OSD is empty.
	if !c.hasFaultyDisk() && !c.hasBackups(id) {
		c.violation("destroyed, and needed (I10)", c.osds[id].name+" has data that no other disk has")
	}
	c.w.Note(c.osds[id].name, "destroyed", "")
	if id == c.lost {
		return // the OSD never comes back
	}
	c.osds[id].Wipe()
	c.mkfs(id)
	c.gone[id] = false
	c.w.After(time.Second, func() { c.restart(c.osds[id]) })
}

// recreate deletes a pool that contains an object, creates a new pool with the same name, and checks that the object
// does not reappear (R32).
func (st *striker) recreate() {
	c := st.c
	if c.recreating {
		return
	}
	c.recreating = true
	again := func() { c.recreating = false }
	pool := []string{"name", "tmp", "size", strconv.Itoa(c.cfg.Size), "min_size", strconv.Itoa(c.cfg.MinSize), "pg_num", "2"}
	if c.cfg.K > 0 {
		pool = append(pool, "profile", c.pools[0].Name, "yes", "true")
	}
	c.operator.command(func(d objecter.Done) {
		if d.Err != nil {
			again()
			return
		}
		c.operator.write("tmp", "o", func(objecter.Done) {
			c.operator.command(func(d objecter.Done) {
				if d.Err != nil {
					again()
					return
				}
				c.operator.command(func(d objecter.Done) {
					if d.Err != nil {
						again()
						return
					}
					c.operator.read("tmp", "o", func(d objecter.Done) {
						if reply, ok := d.Body.(*wire.ReadReply); ok && d.Err == nil {
							c.violation("a pool's object in another pool (R32)", fmt.Sprintf("%d bytes, version %v", len(d.Bulk), reply.Version))
						}
						c.operator.command(func(objecter.Done) { again() }, "pool rm", "name", "tmp", "name2", "tmp", "yes", "true")
					})
				}, "pool create", pool...)
			}, "pool rm", "name", "tmp", "name2", "tmp", "yes", "true")
		})
	}, "pool create", pool...)
}

// load adds a burst of concurrent client operations.
func (st *striker) load() {
	st.c.w.notify("clients", "raise the load", "")
	for _, cl := range st.c.clients {
		cl.beginExtraOperations(st)
	}
}

// beginExtraOperations starts a few extra operations in quick succession.
func (cl *client) beginExtraOperations(st *striker) {
	if cl.c.opt.Ops != nil { // Options.Ops already includes the extra operations
		return
	}
	life := cl.process
	for range 3 + st.rand.IntN(8) {
		cl.ops++
		number := cl.ops
		r := cl.randOf(number)
		st.after(0, 2*time.Second, func() {
			if cl.process == life {
				cl.beginRandom(number, r, false)
			}
		})
	}
}

// write writes one byte to an object and passes the result to the then callback. The write is not recorded in the
// history.
func (cl *client) write(pool, object string, then func(objecter.Done)) {
	cl.submit(func(t core.Token) core.Event {
		return objecter.Write{Token: t, Object: objecter.Object{Pool: objecter.Pool{Name: pool}, Name: object}, Timeout: 5 * time.Second,
			Steps: []wire.Step{{Op: wire.StepWriteFull, Length: 1}}, Bulk: []byte("x")}
	}, then)
}

// read reads an object and passes the result to the then callback. The read is not recorded in the history.
func (cl *client) read(pool, object string, then func(objecter.Done)) {
	cl.submit(func(t core.Token) core.Event {
		return objecter.Read{Token: t, Object: objecter.Object{Pool: objecter.Pool{Name: pool}, Name: object}, Timeout: 5 * time.Second,
			Steps: []wire.Step{{Op: wire.StepRead}}, Expect: 1 << 10}
	}, then)
}

// submit sends an event with a new token to the objecter, and passes the result to the then callback.
func (cl *client) submit(event func(core.Token) core.Event, then func(objecter.Done)) {
	cl.next++
	cl.open[cl.next] = &request{done: then}
	cl.n.Put(event(core.Token{N: cl.next}))
}
