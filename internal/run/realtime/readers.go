package realtime

import (
	"io"
	"slices"
	"sync"
	"time"
	"unsafe"

	"zeph/internal/core"
	"zeph/internal/net/buffers"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// readers runs store reads outside the loop goroutine, a few at a time, in request order. The data that was read counts
// against a memory budget until it has been sent. A read that would exceed the budget is retried once enough memory is
// free.
type readers struct {
	w      *World
	store  store.Store
	cached store.Reader // cache-only reader, for reads that run directly on the loop goroutine
	onLoop struct {     // wrappers around cached, reused by every read on the loop
		cached  cachedReader
		metered meteredReader
	}

	mu       sync.Mutex
	more     sync.Cond
	queue    []reading
	finished map[core.Token]*readMemory // memory of finished reads, until the core has processed the result
	reserved map[core.Request]*reservation
	budgets  [numBudgets]readBudget
	turns    *readTurns
	held     chan struct{} // signaled when a read has to wait for its turn
	pages    int           // reads with IsPage that are running
	last     uint64
	stopped  bool

	// The numbers of large reads that hold memory for clients that are not known to be fast.
	bySession map[clientSession]int
	byHost    map[string]int
}

// reading is a queued read.
type reading struct {
	core.Read
	memory readMemory // what it has been granted in advance
	order  uint64     // sequence number among all reads
	needs  int        // bytes needed, known after an attempt that ran out of memory; 0 before any attempt
	since  time.Time  // when it started waiting for memory
	heldAt time.Time  // when it started waiting for its turn; see readturns.go

	isHurried bool // it must not wait for its turn
}

// readMemory is the memory that one read uses.
type readMemory struct {
	budget *readBudget
	bytes  int
	buffer []byte // pooled buffer from the buffers package, if any; only client reads and ReadOnce use one
	once   bool   // the read has called ReadOnce

	to        recipient
	isCounted bool // in readers.bySession and readers.byHost
}

func newReaders(w *World, s store.Store) *readers {
	r := &readers{
		w: w, store: s, cached: s.Cached(), budgets: newBudgets(w.cfg.Memory),
		finished: make(map[core.Token]*readMemory), reserved: make(map[core.Request]*reservation),
		bySession: make(map[clientSession]int), byHost: make(map[string]int),
		turns: newReadTurns(w.replies), held: make(chan struct{}, 1),
	}
	r.more.L = &r.mu
	return r
}

// initialMemory returns the memory with which a read starts. It is empty unless the request has a reservation.
func (r *readers) initialMemory(e *core.Read) readMemory {
	if !e.Client {
		return readMemory{budget: &r.budgets[daemons]}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if l := r.reserved[e.For]; l != nil {
		delete(r.reserved, e.For)
		return l.readMemory
	}
	return readMemory{budget: &r.budgets[anyClient], to: recipient{isClient: true, request: e.For}}
}

// add runs a read immediately if it needs no disk I/O, and queues it otherwise. It is called on the loop goroutine.
func (r *readers) add(e core.Read) {
	memory := r.initialMemory(&e)
	if r.turns.isShort() && r.addToLine(e, memory) {
		return
	}
	if r.readCached(e, &memory) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	r.queue = append(r.queue, reading{Read: e, memory: memory, order: r.last})
	r.more.Signal()
}

// addToLine is like waitsForTurn, for a read that is not queued yet.
func (r *readers) addToLine(e core.Read, memory readMemory) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last++
	return r.waitsForTurn(&reading{Read: e, memory: memory, order: r.last})
}

func (r *readers) run(wg *sync.WaitGroup) {
	wg.Go(r.wakeForRoom)
	for range r.w.cfg.Readers {
		wg.Go(func() {
			for e, ok := r.takeNext(); ok; e, ok = r.takeNext() {
				r.read(e)
				r.endPage(&e)
			}
		})
	}
}

// read executes a read, and requeues it if there is not enough memory.
func (r *readers) read(e reading) {
	m := &meteredReader{Reader: r.store, r: r, readMemory: e.memory, left: e.memory.bytes}
	result := r.do(&e.Read, m)
	r.mu.Lock()
	if m.lacking > 0 {
		r.releaseLocked(&m.readMemory, m.bytes)
		e.memory, e.needs = m.forRetry(), m.returned+m.lacking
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
	r.finish(&e.Read, m, result)
	r.mu.Unlock()
	r.deliver(e.Token, result)
}

// deliver passes the result of a read to the core. If the store has died, it stops the world instead. The read's errors
// then say nothing about what was read, and the core would report healthy objects as corrupt. Once this OSD has
// exited, clients resend their requests to the next primary.
func (r *readers) deliver(t core.Token, result any) {
	if err := r.store.Failure(); err != nil {
		r.w.storeFailed(err)
		return
	}
	r.w.box.put(core.ReadDone{Token: t, Result: result, Took: r.w.measured.end(t, r.w.cfg.Clock)})
}

// finish keeps the memory that a successful read has used, and releases the rest. r.mu must be held.
func (r *readers) finish(e *core.Read, m *meteredReader, result any) {
	r.countResult(e, result)
	if _, ok := result.(core.Skipped); ok {
		r.noteLargePage(e)
		m.left, m.reserves = m.bytes, false
	}
	r.releaseLocked(&m.readMemory, m.left)
	switch {
	case m.reserves:
		r.reserve(&m.readMemory)
	case m.bytes > 0:
		r.finished[e.Token] = new(m.readMemory)
	}
}

// forRetry returns the memory without what belongs to a failed attempt.
func (l readMemory) forRetry() readMemory {
	l.buffer, l.once = nil, false
	return l
}

// takeNext dequeues the first runnable read, blocking until there is one.
func (r *readers) takeNext() (reading, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for !r.stopped {
		if i, budget := r.first(); i >= 0 {
			e := r.queue[i]
			r.queue = slices.Delete(r.queue, i, i+1)
			if r.isAbandoned(&e) {
				r.skip(&e)
				continue
			}
			if r.waitsForTurn(&e) {
				continue
			}
			if budget != nil {
				r.grant(&e.memory, budget, e.needs)
			}
			r.beginPage(&e)
			return e, true
		}
		if e, ok := r.turns.next(time.Now(), r.mayBeginPage()); ok {
			r.more.Signal() // the next line may have room too
			r.beginPage(&e)
			return e, true
		}
		r.more.Wait()
	}
	return reading{}, false
}

// isAbandoned reports whether a read is for a client that has disconnected, and may be skipped.
func (r *readers) isAbandoned(e *reading) bool {
	if !e.MaySkip {
		return false
	}
	s := r.w.box.sessionOf(e.For)
	return s != nil && !s.IsOpen()
}

// mayBeginPage reports whether another page would still leave a reader for other reads. A page can take seconds, if a
// listing passes over many objects. r.mu must be held.
func (r *readers) mayBeginPage() bool { return r.pages < max(1, r.w.cfg.Readers-1) }

// beginPage counts a read that is about to run, if it is a page. r.mu must be held.
func (r *readers) beginPage(e *reading) {
	if e.IsPage {
		r.pages++
	}
}

// endPage undoes beginPage.
func (r *readers) endPage(e *reading) {
	if e.IsPage {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.pages--
	}
}

// first returns the index of the first runnable read, or -1, and the budget for the memory that it waits for, if any.
// Each budget serves the reads that it is open to in FIFO order.
func (r *readers) first() (int, *readBudget) {
	var full budgetSet
	for i := range r.queue {
		e := &r.queue[i]
		if e.IsPage && !r.mayBeginPage() {
			continue
		}
		if e.needs == 0 {
			return i, nil
		}
		open := r.openTo(&e.memory.to, e.needs)
		if budget := r.roomIn(open&^full, e.needs); budget != nil {
			return i, budget
		}
		full |= open
	}
	return -1, nil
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
	if l.bytes == 0 && l.isCounted {
		l.isCounted = false
		countDown(r.bySession, l.to.session)
		countDown(r.byHost, l.to.link.Host)
	}
	r.more.Broadcast()
}

// used returns the total bytes held by reads.
func (r *readers) used() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	sum := 0
	for _, b := range r.budgets {
		sum += b.used
	}
	return sum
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
	left     int  // reserved bytes not used yet
	returned int  // bytes returned so far
	lacking  int  // size of a reservation that failed; if nonzero, the read's result is invalid
	reserves bool // the memory is for the request's next read; see ReserveReply

	mustBeSmall bool // there is no room for a large page
	omapBytes   int  // returned so far, if mustBeSmall is set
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
	} else if n < store.BlockSize || (!m.to.isClient && !m.once) || m.buffer != nil {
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
	if n < store.BlockSize || !m.to.isClient || m.buffer != nil {
		return slices.Grow(dst, n)[:len(dst)+n], nil
	}
	m.buffer = buffers.Get(len(dst) + n)
	copy(m.buffer, dst)
	return m.buffer, nil
}

// Locate implements store.Locator. It reserves no memory, because the returned sections only refer to file ranges.
func (m *meteredReader) Locate(k store.Key, off, n uint64) []*io.SectionReader {
	return store.Locate(m.Reader, k, off, n)
}

// take tries to reserve n bytes of memory, and reports whether it succeeded.
func (m *meteredReader) take(n int) bool {
	wanted := n
	if m.once || m.to.isClient { // many small reads count as one large one, and each retry asks for twice as much
		wanted = max(n, m.returned)
	}
	if wanted > fewBytes {
		m.r.identify(&m.to)
	}
	m.r.mu.Lock()
	defer m.r.mu.Unlock()
	if lacking := n - m.left; lacking > 0 {
		budget := m.budget
		isAlone := m.bytes > 0 && budget.used == m.bytes
		if wanted > fewBytes && !isAlone {
			budget = m.r.roomToGrow(&m.readMemory, lacking)
		}
		if budget == nil {
			m.lacking = wanted
			return false
		}
		m.r.grant(&m.readMemory, budget, lacking)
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
