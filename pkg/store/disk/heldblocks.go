package disk

import (
	"bytes"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// heldBlocks is an in-memory copy of blocks that are durable in the journal but could not be written to the block file,
// because the file is read-only or the disk is full. Even an overwrite can fail on a full disk if the file system is
// copy-on-write or the block is in a hole. Reads of held blocks are served from memory, and a checkpoint must write
// them to the file before it trims the journal.
type heldBlocks struct {
	any atomic.Bool // fast check for whether any block is held

	mu sync.RWMutex
	at map[uint64][]byte // content by address
}

// write writes adjacent blocks that are already in the journal. If they cannot be written, it holds them in memory; see
// heldBlocks. Only one goroutine may call it.
func (b *blockFile) write(at uint64, content []byte) error {
	h := &b.held
	if !b.readOnly && !h.any.Load() {
		if _, err := b.WriteAt(content, int64(at*store.BlockSize)); !diskspace.IsFull(err) {
			b.writeback.add(extent{at, uint64(len(content) / store.BlockSize)})
			return err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.at == nil {
		h.at = make(map[uint64][]byte)
	}
	for block := range slices.Chunk(content, store.BlockSize) {
		h.at[at] = bytes.Clone(block)
		at++
	}
	h.any.Store(true)
	return nil
}

// writeHeld writes all currently held blocks to the file.
func (b *blockFile) writeHeld() error {
	b.held.mu.RLock()
	places := slices.Sorted(maps.Keys(b.held.at))
	b.held.mu.RUnlock()
	for _, at := range places {
		if err := b.writeOneHeld(at); err != nil {
			return err
		}
	}
	return nil
}

func (b *blockFile) writeOneHeld(at uint64) error {
	h := &b.held
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, err := b.WriteAt(h.at[at], int64(at*store.BlockSize)); err != nil {
		return err
	}
	delete(h.at, at)
	h.any.Store(len(h.at) > 0)
	return nil
}

// heldEnd returns the address after the last held block, or 0.
func (b *blockFile) heldEnd() (end uint64) {
	b.held.mu.RLock()
	defer b.held.mu.RUnlock()
	for at := range b.held.at {
		end = max(end, at+1)
	}
	return end
}

// copyHeld copies a held block into a buffer. It reports false if the block is not held.
func (b *blockFile) copyHeld(into []byte, at uint64) bool {
	b.held.mu.RLock()
	defer b.held.mu.RUnlock()
	return copy(into, b.held.at[at]) > 0
}
