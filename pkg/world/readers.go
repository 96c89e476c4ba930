package world

import (
	"io"
	"slices"
	"sync"
	"time"
	"unsafe"

	"zeph/pkg/buffers"
	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// readers runs store reads outside the loop goroutine, a few at a time, in request order. The data that was read counts
// against a memory budget until it has been sent. A read that would exceed the budget is retried once enough memory is
// free.
type readers struct {
	w      *World
	store  store.Reader
	cached store.Reader // cache-only reader, for reads that run directly on the loop goroutine
	onLoop struct {     // wrappers around cached, reused by every read on the loop
		cached  cachedReader
		metered meteredReader
	}

	mu       sync.Mutex
	more     sync.Cond
	queue    []reading
	finished map[core.Token]*readMemory // memory of finished reads, until the core has processed the result
	budgets  [2]readBudget              // one budget for client reads and one for all other reads
	last     uint64
	stopped  bool
}

// reading is a queued read.
type reading struct {
	core.Read
	order uint64    // sequence number among all reads
	needs int       // bytes needed, known after an attempt that ran out of memory; 0 before any attempt
	since time.Time // when it started waiting for memory
}

// readBudget limits the bytes that reads of one kind may use.
type readBudget struct{ limit, used int }

// fits reports whether a read may use n more bytes. A read is always allowed if no other read is using this budget,
// even if n exceeds the limit.
func (l *readBudget) fits(n int) bool { return l.used == 0 || l.used+n <= l.limit }

// readMemory is the memory that one read uses.
type readMemory struct {
	budget *readBudget
	bytes  int
	buffer []byte // pooled buffer from the buffers package, if any; only client reads and ReadOnce use one
	once   bool   // the read has called ReadOnce
}

func newReaders(w *World, s store.Store) *readers {
	r := &readers{w: w, store: s, cached: s.Cached(), finished: make(map[core.Token]*readMemory)}
	r.more.L = &r.mu
	r.budgets = [2]readBudget{{limit: int(w.cfg.Memory / 16 * 3)}, {limit: int(w.cfg.Memory / 16)}}
	return r
}

func (r *readers) budgetOf(e *core.Read) *readBudget {
	if e.Client {
		return &r.budgets[0]
	}
	return &r.budgets[1]
}

// add runs a read immediately if it needs no disk I/O, and queues it otherwise. It is called on the loop goroutine.
func (r *readers) add(e core.Read) {
	if r.readCached(e) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	r.queue = append(r.queue, reading{Read: e, order: r.last})
	r.more.Signal()
}

func (r *readers) run(wg *sync.WaitGroup) {
	for range r.w.cfg.Readers {
		wg.Go(func() {
			for e, ok := r.takeNext(); ok; e, ok = r.takeNext() {
				r.read(e)
			}
		})
	}
}

// read executes a read, and requeues it if there is not enough memory.
func (r *readers) read(e reading) {
	m := &meteredReader{Reader: r.store, r: r, readMemory: readMemory{budget: r.budgetOf(&e.Read), bytes: e.needs}, left: e.needs}
	result := e.Do(m)
	r.mu.Lock()
	if m.lacking > 0 {
		r.releaseLocked(&m.readMemory, m.bytes)
		e.needs = m.returned + m.lacking
		if e.since.IsZero() {
			e.since = time.Now()
		}
		i := slices.IndexFunc(r.queue, func(later reading) bool { return later.order > e.order })
		if i < 0 {
			i = len(r.queue)
		}
		r.queue = slices.Insert(r.queue, i, e)
		r.mu.Unlock()
		return
	}
	r.releaseLocked(&m.readMemory, m.left)
	if m.bytes > 0 {
		r.finished[e.Token] = &m.readMemory
	}
	r.mu.Unlock()
	r.w.box.put(core.ReadDone{Token: e.Token, Result: result, Took: r.w.measured.end(e.Token, r.w.cfg.Clock)})
}

// takeNext dequeues the first runnable read, blocking until there is one.
func (r *readers) takeNext() (reading, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for !r.stopped {
		if i := r.first(); i >= 0 {
			e := r.queue[i]
			r.queue = slices.Delete(r.queue, i, i+1)
			r.budgetOf(&e.Read).used += e.needs
			return e, true
		}
		r.more.Wait()
	}
	return reading{}, false
}

// first returns the index of the first runnable read, or -1. Memory is granted to waiting reads in FIFO order.
func (r *readers) first() int {
	var full [2]bool
	for i := range r.queue {
		e := &r.queue[i]
		l := r.budgetOf(&e.Read)
		behind := &full[0]
		if !e.Client {
			behind = &full[1]
		}
		switch {
		case e.needs == 0, !*behind && l.fits(e.needs):
			return i
		default:
			*behind = true
		}
	}
	return -1
}

// waits reports whether any read is waiting for memory from budget l. r.mu must be held.
func (r *readers) waits(l *readBudget) bool {
	return slices.ContainsFunc(r.queue, func(e reading) bool { return e.needs > 0 && r.budgetOf(&e.Read) == l })
}

// starving reports whether a client's read has waited for memory for longer than the given duration.
func (r *readers) starving(patience time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.queue, func(e reading) bool { return e.Client && e.needs > 0 && time.Since(e.since) > patience })
}

// takeMemory removes and returns the memory used by a finished read, or nil if the read uses none. The caller must
// release the memory.
func (r *readers) takeMemory(t core.Token) *readMemory {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.finished[t]
	delete(r.finished, t)
	return l
}

// release releases n bytes of a read's memory.
func (r *readers) release(l *readMemory, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.releaseLocked(l, n)
}

// releaseLocked is like release, but r.mu must be held.
func (r *readers) releaseLocked(l *readMemory, n int) {
	if n == 0 {
		return
	}
	l.bytes -= n
	l.budget.used -= n
	r.more.Broadcast()
}

// used returns the total bytes held by reads.
func (r *readers) used() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.budgets[0].used + r.budgets[1].used
}

func (r *readers) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	r.more.Broadcast()
}

// meteredReader wraps the store for a single read, and counts the bytes that it returns.
type meteredReader struct {
	store.Reader
	r *readers
	readMemory
	left     int // reserved bytes not used yet
	returned int // bytes returned so far
	lacking  int // size of a reservation that failed; if nonzero, the read's result is invalid
}

// fewBytes is the number of bytes that a read may always use without waiting for memory.
const fewBytes = 64 << 10

func (m *meteredReader) Read(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	if n > fewBytes { // cap the reservation at the object's size, since most callers ask for more
		info, err := m.Reader.Stat(k)
		if err != nil {
			return dst, store.Info{}, err
		}
		n = min(n, info.Size-min(off, info.Size))
	}
	if !m.take(int(n)) {
		return dst, store.Info{}, store.ErrBusy
	}
	got, info, err := m.readPooled(dst, k, off, n)
	if err != nil { // reuse the reservation, because a caller that reads around corrupt blocks may fail many times
		m.left, m.returned = m.left+int(n), m.returned-int(n)
	}
	return got, info, err
}

// ReadOnce implements store.OnceReader. If the core sends the data in exactly one message, the core must not keep a
// reference to the data, because the buffer is reused after the send.
func (m *meteredReader) ReadOnce(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	m.once = true
	return m.Read(dst, k, off, n)
}

// grownBuffer returns the new size of a buffer that must hold n bytes and will probably keep growing. The sizes include
// the size of a full bundle of 4 KiB objects.
func grownBuffer(n int) int {
	size := wire.MaxBundled * store.BlockSize / 16
	for size < n {
		size *= 4
	}
	return size
}

// readPooled is like Read, but assumes that the memory is already reserved. For a client request or ReadOnce, the first
// read of at least one block goes into a pooled buffer. If ReadOnce appends to that buffer, a larger one replaces it.
func (m *meteredReader) readPooled(dst []byte, k store.Key, off, n uint64) ([]byte, store.Info, error) {
	read := store.Reader.Read
	if m.once {
		read = store.ReadOnce
	}
	blocks := (off%store.BlockSize + n + store.BlockSize - 1) / store.BlockSize // stores read whole blocks
	size := len(dst) + int(blocks)*store.BlockSize
	outgrows := m.once && size > cap(dst) && len(dst) > 0 && unsafe.SliceData(dst) == unsafe.SliceData(m.buffer)
	if outgrows {
		size = grownBuffer(size)
	} else if n < store.BlockSize || (m.budget != &m.r.budgets[0] && !m.once) || m.buffer != nil {
		return read(m.Reader, dst, k, off, n)
	}
	into := append(buffers.Get(size)[:0], dst...)
	got, info, err := read(m.Reader, into, k, off, n)
	if err != nil {
		buffers.Put(into)
		return dst, info, err
	}
	if outgrows {
		buffers.Put(dst)
	}
	m.buffer = got
	return got, info, nil
}

// Extend implements core.Extender.
func (m *meteredReader) Extend(dst []byte, n int) ([]byte, error) {
	if !m.take(n) {
		return dst, store.ErrBusy
	}
	if n < store.BlockSize || m.budget != &m.r.budgets[0] || m.buffer != nil {
		return slices.Grow(dst, n)[:len(dst)+n], nil
	}
	m.buffer = buffers.Get(len(dst) + n)
	copy(m.buffer, dst)
	return m.buffer, nil
}

// OmapBytes implements store.OmapSizer by forwarding to the wrapped reader. Embedding store.Reader does not promote
// this optional method.
func (m *meteredReader) OmapBytes(k store.Key) (uint64, error) { return store.OmapBytes(m.Reader, k) }

// Kept implements store.KeptLister by forwarding to the wrapped reader.
func (m *meteredReader) Kept(pg osdmap.PGID) ([]store.KeptWrite, error) {
	return store.Kept(m.Reader, pg)
}

// Locate implements store.Locator. It reserves no memory, because the returned sections only refer to file ranges.
func (m *meteredReader) Locate(k store.Key, off, n uint64) []*io.SectionReader {
	return store.Locate(m.Reader, k, off, n)
}

// take tries to reserve n bytes of memory, and reports whether it succeeded.
func (m *meteredReader) take(n int) bool {
	m.r.mu.Lock()
	defer m.r.mu.Unlock()
	if lacking := n - m.left; lacking > 0 {
		wanted := n
		if m.once { // many small reads count as one large one, and each retry asks for twice as much
			wanted = max(n, m.returned)
		}
		if wanted > fewBytes && (!m.budget.fits(lacking) || m.r.waits(m.budget)) && m.budget.used > m.bytes {
			m.lacking = wanted
			return false
		}
		m.budget.used += lacking
		m.bytes += lacking
		m.left += lacking
	}
	m.left -= n
	m.returned += n
	return true
}

// SamplePG implements store.Sampler by forwarding to the wrapped reader.
func (m *meteredReader) SamplePG(pg osdmap.PGID) (store.Sample, error) {
	return store.SamplePG(m.Reader, pg)
}
