package messenger

import (
	"zeph/internal/net/buffers"
	"zeph/pkg/wire"
)

// batch is a sequence of encoded frames that are written to the connection together. Small pieces of data are copied
// back to back into pooled buffers called chunks. Large bulk payloads are referenced rather than copied.
type batch struct {
	bytes      int           // unwritten message bytes, which count against the send queue limits
	count      int           // number of messages
	urgent     int           // bytes of the messenger's own control frames, which are exempt from the queue limits
	parts      [][]byte      // byte slices to write, in order
	next       int           // index of the first part that is not fully written
	chunks     []*slab       // buffers that hold the copied parts
	frees      []pendingFree // release callbacks for the parts that were not copied
	freed      int           // number of entries in frees that have been called
	plain      []plainBulk   // parts that must be encrypted before they are written, in order
	sealed     int           // number of entries in plain that have been encrypted
	files      []filePart    // parts of the batch whose bytes are sent from files, in order
	filesDone  int           // number of entries in files that are known to be written
	partStart  int           // offset within the last chunk at which the last part starts
	used       int           // bytes of the last chunk that are in use
	extendable bool          // the last part ends at offset b.used, so it can be extended
}

// pendingFree is a function to call when a part has been written.
type pendingFree struct {
	part int
	free func()
}

// zeros supplies message padding, and placeholders for data that is sent from files or in slices. It is never modified,
// so it needs no physical memory.
var zeros [1 * mib]byte

// chunkSize is the minimum size in bytes of all chunks except the first.
const chunkSize = 64 * kib

// reserve returns an empty slice at the end of the last chunk, with a capacity of n bytes. It adds a chunk if
// necessary.
func (b *batch) reserve(n int) []byte {
	if len(b.chunks) == 0 || b.used+n > len(b.lastChunk().b) {
		b.chunks = append(b.chunks, getSlab(max(n, b.nextChunkSize())))
		b.used, b.extendable = 0, false
	}
	return b.lastChunk().b[b.used:b.used]
}

func (b *batch) lastChunk() *slab { return b.chunks[len(b.chunks)-1] }

// nextChunkSize returns a small size for the first chunk, because most batches have only one or two messages.
func (b *batch) nextChunkSize() int {
	if len(b.chunks) == 0 {
		return 8 * kib
	}
	return chunkSize
}

// commit adds p to the batch. p must be a slice obtained from reserve and filled by appending.
func (b *batch) commit(p []byte) {
	if !b.extendable {
		b.parts = append(b.parts, nil)
		b.partStart, b.extendable = b.used, true
	}
	b.used += len(p)
	b.parts[len(b.parts)-1] = b.lastChunk().b[b.partStart:b.used]
}

// addReference adds bytes without copying them. free is called when they have been written.
func (b *batch) addReference(p []byte, free func()) {
	b.parts = append(b.parts, p)
	b.extendable = false
	if free != nil {
		b.frees = append(b.frees, pendingFree{len(b.parts) - 1, free})
	}
}

// plainBulk is a part that is not encrypted yet.
type plainBulk struct {
	part int
	key  partSealer
	free func() // optional; called once the part has been encrypted or is no longer needed

	freeLate bool // see Message.FreeLate
}

// partSealer encrypts parts of a batch, in order. It is an *auth.LaterBulk or a *slicer.
type partSealer interface{ Seal(dst, part []byte) []byte }

// addPlain adds plaintext by reference, without copying it. sealNext encrypts it before it is written.
func (b *batch) addPlain(p []byte, key partSealer, free func()) {
	b.addReference(p, nil)
	b.plain = append(b.plain, plainBulk{part: len(b.parts) - 1, key: key, free: free})
}

// isSealed reports whether all parts that need encryption have been encrypted.
func (b *batch) isSealed() bool { return b.sealed == len(b.plain) }

// sealNext encrypts the next plaintext part once the previous one has been written, so a batch needs memory for only
// one encrypted part at a time. A part is never encrypted twice, even if it takes several writes.
func (b *batch) sealNext() {
	if b.isSealed() || (b.sealed > 0 && b.plain[b.sealed-1].part >= b.next) {
		return
	}
	p := &b.plain[b.sealed]
	b.sealed++
	memory := buffers.Get(len(b.parts[p.part]) + wire.TagSize)
	b.parts[p.part] = p.key.Seal(memory[:0], b.parts[p.part])
	b.frees = append(b.frees, pendingFree{p.part, func() { buffers.Put(memory) }})
	switch {
	case p.free == nil:
	case p.freeLate:
		b.frees = append(b.frees, pendingFree{p.part, p.free})
	default:
		p.free()
	}
}

// unwritten returns the parts that remain to be written, up to the first one that is not encrypted yet.
func (b *batch) unwritten() [][]byte {
	if !b.isSealed() {
		return b.parts[b.next:b.plain[b.sealed].part]
	}
	return b.parts[b.next:]
}

// advance marks n more bytes as written, and calls the free functions of the parts that are now fully written.
func (b *batch) advance(n int) {
	for n > 0 {
		p := b.parts[b.next]
		if n < len(p) {
			b.parts[b.next] = p[n:]
			break
		}
		n -= len(p)
		b.parts[b.next] = nil
		b.next++
	}
	for b.freed < len(b.frees) && b.frees[b.freed].part < b.next {
		b.freed++
		b.frees[b.freed-1].free()
	}
}

// deductWritten subtracts up to n written bytes from b.bytes and returns the amount subtracted. That can be less than
// n, because n includes frame headers and b.bytes does not.
func (b *batch) deductWritten(n int) int {
	n = min(n, b.bytes)
	if b.empty() {
		n = b.bytes
	}
	b.bytes -= n
	return n
}

func (b *batch) empty() bool { return b.next == len(b.parts) }

// isWorthSending reports whether the batch is large enough to write even though more messages are coming. Writing early
// lets the peer start processing these messages, so that the two sides work in parallel instead of taking turns.
func (b *batch) isWorthSending() bool {
	return b.bytes >= worthSendingBytes || b.count >= worthSendingCount
}

const (
	worthSendingBytes = 32 * kib
	worthSendingCount = 32
)

// release frees all memory and leaves an empty batch.
func (b *batch) release(poison bool) {
	for i, c := range b.chunks {
		c.put(poison)
		b.chunks[i] = nil
	}
	for _, d := range b.frees[b.freed:] {
		d.free()
	}
	for _, p := range b.plain[b.sealed:] {
		if p.free != nil {
			p.free()
		}
	}
	clear(b.parts)
	clear(b.frees)
	clear(b.plain)
	clear(b.files)
	*b = batch{parts: b.parts[:0], chunks: b.chunks[:0], frees: b.frees[:0], plain: b.plain[:0], files: b.files[:0]}
}

// queue is a FIFO queue of messages.
type queue struct {
	items []outgoing
	head  int
}

func (q *queue) empty() bool      { return q.head == len(q.items) }
func (q *queue) front() *outgoing { return &q.items[q.head] }

func (q *queue) push(w outgoing) {
	if q.head > 0 && q.head == len(q.items) {
		q.items, q.head = q.items[:0], 0
	}
	q.items = append(q.items, w)
}

func (q *queue) pop() outgoing {
	w := q.items[q.head]
	q.items[q.head] = outgoing{}
	q.head++
	if q.head > 64 && q.head*2 > len(q.items) {
		n := copy(q.items, q.items[q.head:])
		clear(q.items[n:])
		q.items, q.head = q.items[:n], 0
	}
	return w
}
