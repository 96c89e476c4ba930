package sim

import (
	"errors"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

// disk is a node's store together with a model of commit latency. Transactions that arrive during one commit are
// batched into the next. The disk outlives the process, but a crash loses whatever was not yet durable.
type disk struct {
	n               *Node
	store           *mem.Store
	queued          []core.Submit // not yet accepted by the store
	outcomes        []*outcome    // outcomes not yet delivered to the core, in Submit order
	overrun         error         // the ErrFull that the store has returned to this process, if any
	committing      bool
	commitBegan     time.Duration // when the current commit started
	stuck           bool
	slow            time.Duration // added to each commit
	onResume        []func()      // called once neither the disk nor the process is stalled
	crashes         int           // how often the process has crashed
	rollbacks       int           // how often it has returned to an earlier state
	uncleanStops    uint64        // number of unclean shutdowns, reported in store.Stats
	failed          bool          // the disk reported an error, so the process must exit
	decays          int           // how often PG metadata has been corrupted
	corruptMetadata bool          // the metadata of some PG is corrupt
	wasCorrupted    bool          // a fault has corrupted an object, which may have been repaired since
	stale           bool          // the disk was rolled back, or is a clone
	home            *Node         // the node that last ran an OSD from this disk, or that created it
	work            diskWork
}

// outcome is the outcome of a submitted transaction.
type outcome struct {
	token core.Token
	txn   *store.Txn // valid only until done is set
	done  bool
	err   error
}

func newDisk(n *Node) *disk {
	return &disk{n: n, home: n, store: mem.New(mem.Config{Stepped: true, Filler: n.w.filler})}
}

// crash simulates a crash: a random-length prefix of the pending transactions becomes durable, and the rest are lost.
func (d *disk) crash() {
	keep := 0
	if p := d.store.Pending(); p > 0 {
		keep = d.n.random().IntN(p + 1)
	}
	d.store.Crash(keep)
	d.queued, d.outcomes, d.overrun, d.committing, d.onResume = nil, nil, nil, false, nil
	d.work = diskWork{}
	d.crashes++
}

// submit queues a transaction from the core.
func (d *disk) submit(e core.Submit) {
	d.queued = append(d.queued, e)
	d.submitQueued()
}

// submitQueued passes the queued transactions to the store in order, stopping when the store reports that it is busy.
// Once the store has rejected a transaction as full, all later ones fail too, as they do in a real OSD's strict store
// (disk.Config.Strict). Otherwise a smaller write could still fit, and leave a gap in its PG's log.
func (d *disk) submitQueued() {
	for len(d.queued) > 0 {
		e := d.queued[0]
		o := &outcome{token: e.Token, txn: e.Txn}
		err := d.overrun
		if err == nil {
			err = d.store.Submit(e.Txn, func(err error) { o.done, o.err = true, err })
		}
		if errors.Is(err, store.ErrBusy) {
			break
		}
		if errors.Is(err, store.ErrFull) {
			d.overrun = err
		}
		d.queued[0] = core.Submit{}
		d.queued = d.queued[1:]
		if err != nil {
			o.done, o.err = true, err
		} else if d.n.w.machines != nil {
			d.noteSubmitted(e.Txn)
		}
		d.outcomes = append(d.outcomes, o)
	}
	d.passOutcomes()
	d.commit()
}

// passOutcomes delivers outcomes to the core in Submit order, stopping at the first one that is still pending.
func (d *disk) passOutcomes() {
	for len(d.outcomes) > 0 && d.outcomes[0].done {
		o := d.outcomes[0]
		d.outcomes = d.outcomes[1:]
		d.n.process.put(core.Durable{Token: o.token, Err: o.err})
	}
}

// commit starts committing the pending transactions, unless a commit is already in progress.
func (d *disk) commit() {
	n := d.store.Pending()
	if d.committing || n == 0 {
		return
	}
	d.committing, d.commitBegan = true, d.n.w.now
	done := func() {
		d.store.Commit(n)
		d.committing = false
		d.n.w.trace.begin(d.n.w.now, d.n.name, "durable").num("txns", uint64(n)).end(nil)
		d.submitQueued()
	}
	var batch batchBytes
	if waiting := d.work.batches; len(waiting) > 1 {
		batch, d.work.batches, n = waiting[0], waiting[1:], min(n, waiting[0].txns)
	} else if len(waiting) == 1 {
		batch, d.work.batches = waiting[0], waiting[:0]
	}
	if d.n.w.isModeled() {
		d.writeBatch(batch, done)
		return
	}
	d.after(d.n.w.cfg.Commit+randomDuration(d.n.random(), 0, d.n.w.cfg.Commit)+time.Duration(n)*10*time.Microsecond+d.slow, done)
}

// after calls do after a delay, unless the process crashes first. The call is deferred while the disk is stuck or the
// process is paused.
func (d *disk) after(after time.Duration, do func()) {
	incarnation := d.crashes
	d.n.w.After(after, func() {
		switch {
		case d.crashes != incarnation || d.n.disk != d:
		case d.stuck || d.n.paused:
			d.onResume = append(d.onResume, do)
		default:
			do()
		}
	})
}

// resume runs the calls that were deferred while the disk was stuck or the process was paused.
func (d *disk) resume() {
	if d.stuck || d.n.paused {
		return
	}
	waiting := d.onResume
	d.onResume = nil
	for _, do := range waiting {
		do()
	}
}

// read executes a read for the core after a short delay.
func (d *disk) read(proc *process, e core.Read) {
	reader := func() store.Reader {
		if d.n.w.readerOf != nil {
			return d.n.w.readerOf(d.store)
		}
		return d.store
	}
	deliver := func(result any) {
		if proc.alive() {
			proc.put(core.ReadDone{Token: e.Token, Result: result})
		}
	}
	if d.n.w.isModeled() {
		d.after(0, func() { d.readModeled(e, reader(), deliver) })
		return
	}
	d.after(randomDuration(d.n.random(), 5*time.Microsecond, 2*d.n.w.cfg.Commit), func() {
		result := e.Do(reader())
		d.after(randomDuration(d.n.random(), 0, 100*time.Microsecond), func() { deliver(result) })
	})
}

// sendStats sends the store's statistics to the core once a second.
func (d *disk) sendStats(proc *process) {
	if !proc.alive() {
		return
	}
	proc.put(core.StoreStats{Stats: d.stats()})
	d.n.w.After(time.Second, func() { d.sendStats(proc) })
}

// stats returns the store's statistics, including how long the current commit has been running.
func (d *disk) stats() store.Stats {
	s := d.store.Stats()
	s.UncleanStops = d.uncleanStops
	if d.committing {
		s.Stalled = d.n.w.now - d.commitBegan
	}
	return s
}

// Stick makes the node's disk hang until Unstick.
func (n *Node) Stick() {
	n.disk.stuck, n.fault().stuck = true, true
	n.w.Note(n.name, "disk", "stuck")
}

// Unstick makes the node's disk work again.
func (n *Node) Unstick() {
	n.disk.stuck = false
	n.faults.edit(func(f *nodeFaults) { f.stuck = false })
	n.w.Note(n.name, "disk", "moves")
	n.disk.resume()
}

// SlowDisk adds d to the latency of each commit. Zero restores normal speed.
func (n *Node) SlowDisk(d time.Duration) {
	n.fault().slow = d
	if d == 0 {
		n.faults.edit(func(f *nodeFaults) { f.slow = 0 })
	}
	n.setSlow(d)
}

func (n *Node) setSlow(d time.Duration) {
	n.disk.slow = d
	n.w.Note(n.name, "disk", "slower by "+d.String())
}

// limitDisk limits the size of the disk. Zero removes all limits.
func (n *Node) limitDisk(size uint64) {
	n.fault().size = size
	if size == 0 {
		n.faults.edit(func(f *nodeFaults) { f.size = 0 })
	}
	n.wasLimited = n.wasLimited || size > 0
	n.Store().SetSize(size)
}
