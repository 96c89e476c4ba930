package client

import (
	"slices"
	"sync"
)

// Limits of a blockCache, in blocks.
const (
	maxAhead  = 64 // maximum number of blocks that have been read ahead but not yet used
	maxBlocks = 96 // total number of blocks; exceeded only if more fetches than this are in flight
)

// blockCache caches the blocks of an open object and reads ahead for sequential readers. The read-ahead window equals
// the amount already read sequentially, so a short read wastes little and a long one soon reaches full speed.
type blockCache struct {
	size      int64 // object size in bytes
	blockSize int64
	fetch     func(off int64, n int) ([]byte, error)

	mu     sync.Mutex
	blocks []*block // oldest first, which is also the order of eviction
}

// block is a range of an object that has been fetched or is being fetched.
type block struct {
	index int64
	// Length, in blocks, of the sequential read that ends at this block. It is 0 if the caller has not read the block
	// yet.
	run    int
	loaded bool // the fetch has succeeded

	done chan struct{} // closed once data and err are set
	data []byte
	err  error
}

// addFirst adds the first block, which was read along with the object's record.
func (c *blockCache) addFirst(data []byte) {
	b := &block{loaded: true, done: make(chan struct{}), data: data}
	close(b.done)
	c.blocks = append(c.blocks, b)
}

// from returns the data from an offset to the end of its block. The caller must not modify the data.
func (c *blockCache) from(off int64) ([]byte, error) {
	b := c.use(off / c.blockSize)
	<-b.done
	if b.err != nil {
		return nil, b.err
	}
	return b.data[off%c.blockSize:], nil
}

// use returns block i, and starts fetching it if it is not cached. The first use of a block also triggers read-ahead.
func (c *blockCache) use(i int64) *block {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.find(i)
	if b != nil && b.run > 0 {
		return b
	}
	run := 1
	if before := c.find(i - 1); before != nil {
		run += before.run
	}
	if b == nil {
		b = c.start(i)
	}
	b.run = run
	room := maxAhead
	for _, other := range c.blocks {
		if other.run == 0 {
			room--
		}
	}
	for next := i + 1; next < i+int64(min(run, maxAhead+1)) && next*c.blockSize < c.size && room > 0; next++ {
		if c.find(next) == nil {
			c.start(next)
			room--
		}
	}
	return b
}

// find returns block i, or nil if it is not cached. The caller must hold mu.
func (c *blockCache) find(i int64) *block {
	for _, b := range slices.Backward(c.blocks) {
		if b.index == i {
			return b
		}
	}
	return nil
}

// start adds block i and fetches it in the background, evicting the oldest blocks to make room. The caller must hold
// mu.
func (c *blockCache) start(i int64) *block {
	excess := len(c.blocks) + 1 - maxBlocks
	c.blocks = slices.DeleteFunc(c.blocks, func(b *block) bool {
		if excess <= 0 || !b.loaded {
			return false
		}
		excess--
		return true
	})
	b := &block{index: i, done: make(chan struct{})}
	c.blocks = append(c.blocks, b)
	go func() {
		defer close(b.done)
		off := i * c.blockSize
		b.data, b.err = c.fetch(off, int(min(c.blockSize, c.size-off)))
		c.mu.Lock()
		defer c.mu.Unlock()
		if b.loaded = b.err == nil; !b.loaded { // errors are not cached, so the next read tries again
			c.blocks = slices.DeleteFunc(c.blocks, func(other *block) bool { return other == b })
		}
	}()
	return b
}
