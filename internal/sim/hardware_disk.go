package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/internal/sim/resource"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// The cost of a commit follows pkg/store/disk. A small write goes to the journal, and then to its place; see writeback.
// A large one goes only to free blocks, bypassing the page cache, but needs a sync of its own before the journal's.
const (
	directWrite  = 32 << 10  // the smallest write that bypasses the journal
	directBundle = 320 << 10 // so do small objects that recovery writes, if a batch has this many bytes of them
	commitSlice  = 4 << 20   // reads and other OSDs get the disk between the slices of a commit
	cpuSlice     = 512 << 10 // and other work gets the core
	batchTxns    = 256       // the most transactions in one commit
	// The store commits the large writes that are staged without waiting for later ones. It stages four at a time,
	// and does so during both syncs of the previous commit.
	batchLarge = 32 << 20
)

// sliceTime shortens the slices of a commit on a very slow disk, as in the real store.
const sliceTime = 200 * time.Millisecond

// diskWork is what an OSD has asked of its modeled disk. A crash discards it.
type diskWork struct {
	batches      []batchBytes // of the transactions that wait for a commit
	writeback    writeback
	reads        []waitingRead // in order
	reading      int           // number of reads in progress
	readingBytes int           // the part of recoveryMemory that they use
}

// batchBytes counts the bytes in a batch of transactions.
type batchBytes struct {
	txns                                   int
	metadata, small, smallRecovered, large uint64

	overwrites    []resource.Extent // blocks with earlier content that small writes change; not counted in small
	partialBlocks int               // number of those blocks whose earlier content must be read from the disk
}

func (b *batchBytes) isFull() bool { return b.txns == batchTxns || b.large >= batchLarge }

// waitingRead is a read whose result is known, but which has yet to take its time.
type waitingRead struct {
	meter   *readMeter
	memory  int // how much of recoveryMemory it needs
	deliver func()
}

// isClientWrite reports whether a PG's transaction stems from a client, rather than from recovery.
func isClientWrite(t *store.Txn) bool {
	return slices.ContainsFunc(t.Ops, func(op store.Op) bool { return op.Kind == store.OpAppendLog })
}

func writesData(op *store.Op) bool {
	return op.Kind == store.OpWrite || op.Kind == store.OpWriteFull || op.Kind == store.OpXor
}

// noteSubmitted adds a transaction to the last batch, and updates the host's cache.
func (d *disk) noteSubmitted(t *store.Txn) {
	if n := len(d.work.batches); n == 0 || (d.work.batches[n-1].isFull() && d.n.w.machines.on) {
		d.work.batches = append(d.work.batches, batchBytes{})
	}
	m, b, metadata := d.n.machine(), &d.work.batches[len(d.work.batches)-1], t.Bytes()
	b.txns++
	small := &b.smallRecovered
	if isClientWrite(t) {
		small = &b.small
	}
	for i := range t.Ops {
		op := &t.Ops[i]
		at, n := resource.Extent{OSD: m.osd, Key: op.Key, Offset: op.Off}, uint64(len(op.Data))
		switch {
		case op.Kind == store.OpRemove:
			m.host.Cache.Drop(at)
		case writesData(op) && n >= directWrite:
			b.large, metadata = b.large+n, metadata-n
			m.host.Cache.Drop(at)
		case writesData(op):
			*small, metadata = *small+d.noteOverwrites(b, op), metadata-n
			m.host.Cache.Add(at, n)
		}
	}
	b.metadata += metadata
}

// writeBatch calls done once the hardware has committed the batch.
func (d *disk) writeBatch(b batchBytes, done func()) {
	if b.smallRecovered >= directBundle {
		b.large += b.smallRecovered
	} else {
		b.small += b.smallRecovered
	}
	journal := (blockOf(b.metadata+b.small+store.BlockSize-1) + uint64(len(b.overwrites))) * store.BlockSize
	left, syncs := journal+b.small+b.large, 1
	if b.large > 0 {
		syncs = 2
	}
	w, m := d.n.w, d.n.machine()
	// A core and the disk work at the same time, because the store stages large writes on several threads, and much of
	// a commit's CPU time is spent within the sync.
	working := 2
	finish := func() {
		if working--; working == 0 {
			d.addDirty(b.overwrites, journal, b.large > 0)
			done()
		}
	}
	slice := min(commitSlice, m.disk.WritesIn(sliceTime))
	var write func()
	write = func() {
		d.commitBegan = w.now // a commit counts as stalled only while it makes no progress
		if left < 2*slice {
			d.after(m.disk.Write(w.now, left, syncs)-w.now+d.slow, finish)
			return
		}
		left -= slice
		d.after(m.disk.Write(w.now, slice, 0)-w.now, write)
	}
	d.awaitWriteback(func() {
		if b.partialBlocks > 0 {
			d.after(m.disk.Read(w.now, uint64(b.partialBlocks)*store.BlockSize, b.partialBlocks)-w.now, write)
		} else {
			write()
		}
		d.compute(b.large, syncs, finish)
	})
}

// compute uses a core for a commit with n bytes of large writes and some syncs, and then calls done.
func (d *disk) compute(n uint64, syncs int, done func()) {
	w, slice := d.n.w, min(n, cpuSlice)
	d.commitBegan = w.now
	switch took := d.n.machine().host.Commit(w.now, slice, syncs) - w.now; {
	case took == 0:
		done()
	case slice == n:
		d.after(took, done)
	default:
		d.after(took, func() { d.compute(n-slice, 0, done) })
	}
}

// readMeter is a store.Reader that notes which data must come from the disk. Metadata is assumed to be in memory.
type readMeter struct {
	store.Reader
	n        *Node
	misses   []missedRead
	computed int // bytes decoded from shards
	returned int
}

type missedRead struct {
	resource.Extent
	length uint64
}

// note records a read of n bytes at off. The hole at the end of a shard is not on the disk.
func (r *readMeter) note(k store.Key, info *store.Info, off, n uint64) {
	if info.Shard != 0 {
		code := erasure.Code{K: r.n.w.machines.dataShards(osdmap.PGID{Pool: k.Pool})}
		n = code.Clip(erasure.Range{From: off, To: off + n}, int(info.Shard), info.Size).Len()
	}
	at := resource.Extent{OSD: r.n.machine().osd, Key: k, Offset: off}
	isRepeated := len(r.misses) > 0 && r.misses[len(r.misses)-1].covers(at, n) // a deep scrub reads a shard twice
	if n > 0 && !isRepeated && !r.n.machine().host.Cache.Has(at, n) {
		r.misses = append(r.misses, missedRead{at, n})
	}
}

func (m *missedRead) covers(e resource.Extent, n uint64) bool {
	return m.Key == e.Key && m.Offset <= e.Offset && e.Offset+n <= m.Offset+m.length
}

// Read implements store.Reader.
func (r *readMeter) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	got, info, err := r.Reader.Read(dst, k, off, n)
	r.returned += len(got) - len(dst)
	r.note(k, &info, off, uint64(len(got)-len(dst)))
	return got, info, err
}

// Verify implements store.Reader.
func (r *readMeter) Verify(k store.Key) (store.Verified, error) {
	v, err := r.Reader.Verify(k)
	r.note(k, &v.Info, 0, v.Info.Size)
	return v, err
}

// Extend implements core.Extender.
func (r *readMeter) Extend(dst []byte, n int) ([]byte, error) {
	r.computed += n
	return slices.Grow(dst, n)[:len(dst)+n], nil
}

// readModeled executes a read at once, and delivers its result when the hardware would have it.
func (d *disk) readModeled(e core.Read, from store.Reader, deliver func(result any)) {
	meter := &readMeter{Reader: from, n: d.n}
	result := e.Do(meter)
	r := waitingRead{meter: meter, deliver: func() { deliver(result) }}
	if !e.Client && meter.returned > 64<<10 { // as in the daemon, smaller reads never wait for memory
		r.memory = meter.returned
	}
	if len(meter.misses) == 0 && r.memory == 0 {
		d.after(d.decodeTime(meter), r.deliver)
		return
	}
	d.work.reads = append(d.work.reads, r)
	d.startReads()
}

func (d *disk) decodeTime(meter *readMeter) time.Duration {
	if meter.computed == 0 {
		return 0
	}
	return d.n.machine().host.Compute(d.n.w.now, meter.computed) - d.n.w.now
}

// startReads starts the waiting reads in order, as far as there are readers and memory for them.
func (d *disk) startReads() {
	work, outOfMemory := &d.work, false
	for i := 0; i < len(work.reads) && work.reading < diskReaders; i++ {
		r := work.reads[i]
		if r.memory > 0 {
			used := work.readingBytes + d.n.machine().unsentBulk
			// A little slack, because the queued messages have headers that the daemon does not count.
			exceeds := used > 0 && used+r.memory > recoveryMemory+smallPacket*8
			outOfMemory = outOfMemory || exceeds
			if outOfMemory {
				continue
			}
		}
		work.reads = slices.Delete(work.reads, i, i+1)
		i--
		d.startRead(r)
	}
}

func (d *disk) startRead(r waitingRead) {
	w, m, work := d.n.w, d.n.machine(), &d.work
	work.reading, work.readingBytes = work.reading+1, work.readingBytes+r.memory
	took, bytes := time.Duration(0), uint64(0)
	for _, miss := range r.meter.misses {
		bytes += miss.length
	}
	if bytes > 0 && w.machines.on {
		// With read-ahead, the disk and the core work at the same time.
		took = max(m.disk.Read(w.now, bytes, len(r.meter.misses)), m.host.Fetch(w.now, bytes)) - w.now
	}
	d.after(took, func() {
		for _, miss := range r.meter.misses {
			m.host.Cache.Add(miss.Extent, miss.length)
		}
		r.deliver()
		work.reading--
		d.startReads()
		if r.memory > 0 { // keep the memory until the core has had its turn, and has queued the data
			d.after(max(0, d.n.process.busyUntil-w.now)+modeledTurnDelay, func() {
				work.readingBytes -= r.memory
				d.startReads()
			})
		}
	})
}
