package bucket

import (
	"context"
	"fmt"
	"io"
	"sync"

	"zeph/pkg/client"
)

// A reader prefetches chunks, so that cluster reads overlap with sending data to the client. Chunks count against a
// shared limit, because thousands of readers would otherwise exhaust memory. A reader that has no chunk may always read
// a smaller one, so slow clients cannot stall the others.
const (
	chunkSize    = client.PieceSize
	smallChunk   = 256 << 10
	chunksAhead  = 3    // per reader, in addition to the chunk being sent
	sharedChunks = 48   // across all readers
	smallChunks  = 1024 // across all readers
)

// ReaderMemory is the most data that a reader holds outside the shared limits, in bytes. The caller must limit the
// number of readers accordingly.
const ReaderMemory = 64 << 10

// extent is a range of a data object.
type extent struct {
	name           string
	offset, length int64
}

// reader reads extents sequentially. It is not safe for concurrent use.
type reader struct {
	ctx     context.Context
	end     func() // cancels reads in flight and unpins the data, so that the cleaner may remove it
	b       *space
	pool    client.Pool // the namespace of the data objects
	key     string
	extents []extent // not yet requested
	chunks  []*chunk // already requested, in order
	now     *chunk   // the chunk that Read is consuming, or nil
	left    []byte   // the bytes of r.now that Read has not yet returned
}

// chunk is a piece of an extent for which a read has been issued.
type chunk struct {
	data    []byte
	release func()        // recycles data's buffer; valid only if err is nil
	done    chan struct{} // closed when the data has arrived or err is set
	err     error
	limit   chan struct{} // the shared limit that the chunk counts against; nil for none
}

// countAgainst counts the chunk against a shared limit, and returns false if that has been reached.
func (c *chunk) countAgainst(limit chan struct{}) bool {
	select {
	case limit <- struct{}{}:
		c.limit = limit
		return true
	default:
		return false
	}
}

// Read returns the next bytes.
func (r *reader) Read(p []byte) (int, error) {
	for len(r.left) == 0 {
		if err := r.advance(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.left)
	r.left = r.left[n:]
	return n, nil
}

// WriteTo writes the remaining bytes to w directly from the receive buffers, without copying them.
func (r *reader) WriteTo(w io.Writer) (total int64, _ error) {
	for {
		n, err := w.Write(r.left)
		total, r.left = total+int64(n), r.left[n:]
		if err != nil {
			return total, err
		}
		if err := r.advance(); err == io.EOF {
			return total, nil
		} else if err != nil {
			return total, err
		}
	}
}

// advance waits for the next chunk, and prefetches further chunks.
func (r *reader) advance() error {
	r.free(r.now)
	r.now = nil
	r.request()
	if len(r.chunks) == 0 {
		r.end()
		return io.EOF
	}
	next := r.chunks[0]
	<-next.done
	if next.err != nil {
		r.end()
		return fmt.Errorf("read %s/%s: %w", r.b.Name, r.key, next.err)
	}
	r.now, r.left, r.chunks = next, next.data, r.chunks[1:]
	r.request()
	return nil
}

// request starts fetching as many chunks as the prefetch limits allow.
func (r *reader) request() {
	for len(r.extents) > 0 && len(r.chunks) < chunksAhead {
		e := &r.extents[0]
		// Do not let a read cross a boundary between the chunks into which the cluster splits a large object.
		n := min(e.length, chunkSize-e.offset%chunkSize)
		idle := r.now == nil && len(r.chunks) == 0
		c := &chunk{done: make(chan struct{})}
		switch store := r.b.store; {
		case idle && n <= ReaderMemory:
		case (!idle || n > smallChunk) && c.countAgainst(store.ahead):
		case !idle:
			return
		case c.countAgainst(store.small):
			n = min(n, smallChunk)
		default:
			n = ReaderMemory
		}
		name, offset := e.name, uint64(e.offset)
		r.chunks = append(r.chunks, c)
		if e.offset, e.length = e.offset+n, e.length-n; e.length == 0 {
			r.extents = r.extents[1:]
		}
		go func() {
			defer close(c.done)
			c.data, c.release, c.err = r.pool.ReadChunk(r.ctx, name, offset, int(n))
			short := c.err == nil && int64(len(c.data)) < n
			if c.err == io.EOF || short {
				c.err = fmt.Errorf("%w: %s ends before byte %d", client.ErrDamaged, name, offset+uint64(n))
			}
		}()
	}
}

// free releases a chunk.
func (r *reader) free(c *chunk) {
	if c == nil {
		return
	}
	<-c.done
	if c.err == nil {
		c.release()
	}
	if c.limit != nil {
		<-c.limit
	}
}

// Close cancels requests in flight.
func (r *reader) Close() error {
	r.end()
	r.free(r.now)
	for _, c := range r.chunks {
		r.free(c)
	}
	r.now, r.left, r.chunks, r.extents = nil, nil, nil, nil
	return nil
}

// readers counts the readers of each data object, so that the cleaner does not remove an object that is being read.
type readers struct {
	mu     sync.Mutex
	byData map[string]int
}

// add registers a reader of a data object. The returned function unregisters the reader, and is safe to call more than
// once.
func (r *readers) add(data string) (remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byData[data]++
	return sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.byData[data]--; r.byData[data] == 0 {
			delete(r.byData, data)
		}
	})
}

// has reports whether a data object has readers.
func (r *readers) has(data string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byData[data] > 0
}
