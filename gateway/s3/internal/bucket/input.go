package bucket

import (
	"cmp"
	"crypto/md5"
	"encoding/hex"
	"hash"
	"io"
	"sync"

	"zeph/pkg/client"
)

// readSize limits each read from a request body. The underlying readers hash the data and remove chunk headers in
// place, which is fast only while the data fits in the CPU cache.
const readSize = 64 << 10

// minRead is the minimum size of a read from a request body. Tiny reads are slow, because the decoder for signed chunks
// re-parses a chunk's header whenever a read ends inside that header.
const minRead = 1 << 10

// input is a request body whose first bytes have been read ahead. It remembers any error from reading the body.
type input struct {
	r     io.Reader
	limit int64  // maximum size of the body; 0 if unknown
	size  int64  // number of bytes read from r
	buf   []byte // backing buffer for head
	head  []byte // read from r, but not yet returned by Read
	err   error  // the error that r returned, which may be io.EOF
}

// readAhead reads enough of a body to tell whether it can be stored inline. The limit is an upper bound on the body's
// size, or 0 if unknown; see Object.MaxSize.
func readAhead(body io.Reader, limit int64) (*input, error) {
	in := &input{r: body, limit: max(limit, 0)}
	fits := min(cmp.Or(in.limit, maxInline), maxInline)
	in.buf = make([]byte, fits+minRead)
	for in.err == nil && in.size <= fits {
		in.fetch(in.buf[in.size:])
	}
	in.head = in.buf[:in.size]
	return in, in.failure()
}

// ended reports whether the whole body has been received.
func (in *input) ended() bool { return in.err == io.EOF }

// failure returns the error of a body that could not be read to its end.
func (in *input) failure() error {
	if in.ended() {
		return nil
	}
	return in.err
}

// maxSize returns an upper bound on the size of the body, or 0 if there is none.
func (in *input) maxSize() int64 {
	if in.ended() {
		return in.size
	}
	return in.limit
}

// fetch performs a single read from the body and records any error in in.err.
func (in *input) fetch(p []byte) (n int) {
	n, in.err = in.r.Read(p[:min(len(p), readSize)])
	if in.size += int64(n); in.limit > 0 && in.size > in.limit {
		in.err = ErrBodyTooLong
	}
	return n
}

func (in *input) Read(p []byte) (n int, err error) {
	if len(in.head) == 0 && in.err == nil && len(p) < minRead {
		in.head = in.buf[:in.fetch(in.buf)]
	}
	if len(in.head) > 0 {
		n = copy(p, in.head)
		in.head = in.head[n:]
	} else if in.err == nil {
		n = in.fetch(p)
	}
	if n > 0 {
		return n, nil
	}
	return 0, in.err
}

// hashQueue is how many blocks the MD5 computation may lag behind the reads.
const hashQueue = 32

// hashBlocks pools the buffers in hashingReader.queue.
var hashBlocks = sync.Pool{New: func() any { return new([readSize]byte) }}

// hashingReader computes the MD5 of the bytes that are read through it. MD5 is slower than the network, so a large body
// is hashed on another goroutine, while the rest of it is received and replicated.
type hashingReader struct {
	r       io.Reader
	maxSize int64 // 0 if unknown
	sum     hash.Hash

	mu      sync.Mutex // held during Read
	stopped bool
	size    int64       // number of bytes read so far
	queue   chan []byte // blocks to hash; nil until the goroutine has started
	hashing sync.WaitGroup
}

func newHashingReader(r io.Reader, maxSize int64) *hashingReader {
	return &hashingReader{r: r, maxSize: maxSize, sum: md5.New()}
}

// Len returns the size of the buffer that client.Pool.Put should start with.
func (h *hashingReader) Len() int { return int(min(cmp.Or(h.maxSize, readSize), client.PieceSize)) }

func (h *hashingReader) Read(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stopped {
		return 0, io.ErrClosedPipe
	}
	n, err := h.r.Read(p[:min(len(p), readSize)])
	if h.size += int64(n); h.size <= 2*readSize {
		h.sum.Write(p[:n])
		return n, err
	}
	if h.queue == nil {
		h.queue = make(chan []byte, hashQueue)
		h.hashing.Go(func() {
			for block := range h.queue {
				h.sum.Write(block)
				hashBlocks.Put((*[readSize]byte)(block[:readSize]))
			}
		})
	}
	block := hashBlocks.Get().(*[readSize]byte)
	h.queue <- block[:copy(block[:], p[:n])]
	return n, err
}

// stop waits for any Read in progress, rejects further reads, and returns the MD5 in hex. A canceled Put may return
// while its last Read is still running, and the HTTP server reuses the body as soon as the handler returns.
func (h *hashingReader) stop() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stopped = true
	if h.queue != nil {
		close(h.queue)
		h.hashing.Wait()
	}
	return hex.EncodeToString(h.sum.Sum(nil))
}
