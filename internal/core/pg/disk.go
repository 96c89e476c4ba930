package pg

import (
	"zeph/internal/core"
	"zeph/internal/core/sched"
)

// Data waits for room in the store's queue before it becomes a transaction (16.8), at a point where waiting changes no
// order: a client's write before it gets a version, a sub-write together with all later ones of its PG, and a part of
// an object as if it were still in the network.

// diskAdmits reports whether n bytes of data may be submitted now.
func (h *host) diskAdmits(n int) bool { return h.cfg.Disk == nil || h.cfg.Disk.Admits(n, h.now.Mono) }

// awaitDisk calls w.Resume once the disk admits the data, unless the interval ends first.
func (h *host) awaitDisk(w sched.Waiter) {
	intervalSeq, resume := h.intervalSeq, w.Resume
	w.PG, w.Resume = h.cfg.PG, func() {
		if h.intervalSeq == intervalSeq && h.rejection == nil { // the PG catches up with the osdmap before it resumes
			resume()
		}
	}
	h.cfg.Disk.Wait(w)
}

// leaveDiskQueue drops the data that waits for the disk, when the interval ends.
func (h *host) leaveDiskQueue() {
	if h.cfg.Disk != nil {
		h.cfg.Disk.Withdraw(h.cfg.PG)
	}
}

// chargeDisk records that the transaction that was submitted last holds n bytes of admitted data.
func (h *host) chargeDisk(n int) {
	if h.cfg.Disk != nil && h.rejection == nil {
		last := core.Token{PG: h.cfg.PG, N: h.submitted[len(h.submitted)-1].token}
		h.cfg.Disk.Submitted(last, n, h.now.Mono)
	}
}

// awaitRoom is the step of startWrite that waits for the primary's own disk. It comes before the write is encoded, so
// that a waiting write holds no shards.
func (ws *writer) awaitRoom(w *write) outcome {
	o := w.obj
	w.admitted = len(w.bulk) / max(1, int(ws.pool.K))
	switch {
	case o.awaitsDisk:
		return waiting
	case ws.host.diskAdmits(w.admitted):
		return undecided
	}
	o.awaitsDisk = true
	ws.host.awaitDisk(sched.Waiter{Bytes: w.admitted, Since: w.op.since, Resume: func() {
		o.awaitsDisk = false
		ws.queue.runKey(o.key)
	}})
	return waiting
}
