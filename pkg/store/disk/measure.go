package disk

import (
	"sync/atomic"
	"time"

	"zeph/pkg/store"
)

const (
	measureEvery = 100 * time.Millisecond // minimum interval between free space queries
	staleAfter   = 500 * time.Millisecond // age of the last measurement at which Stats triggers a new one
)

// headroom is the free space, in bytes, that the store keeps in reserve when even overwrites consume disk space, as
// they do on a copy-on-write file system or in a block file with holes. The store counts as full once less than half of
// the headroom is left.
const headroom = 32 << 20

// capacity tracks how much space the store uses and how much it may use. Only the committer uses the non-atomic fields.
type capacity struct {
	*env
	index *indexDB
	views *views

	size, used atomic.Uint64 // see store.Stats
	spare      atomic.Uint64 // see store.Stats
	diskFree   atomic.Uint64 // see store.Stats
	reserved   atomic.Uint64 // see store.Stats
	diskLow    atomic.Bool   // the disk is nearly full, and even overwrites need free space (see headroom)
	measuredAt atomic.Int64  // when free space was last measured, in ns since start; 0 if never
	free       uint64        // free disk space as of measuredAt, in bytes
	overQuota  bool
	probedAt   time.Time // when overQuota was last checked; zero if never
}

// measure updates the store's used space and capacity.
func (c *capacity) measure() {
	used, waiting := c.blocks.counts()
	total := used*store.BlockSize + c.index.bytes.Load()
	c.used.Store(total)
	if size := c.cfg.Size; size > 0 {
		size -= min(size, c.index.disk+min(size/keptShare, mostKept))
		c.blocks.setLimit(max(1, size/store.BlockSize))
	}
	if at := c.measuredAt.Load(); at > 0 && c.sinceStart()-at < int64(measureEvery) {
		return
	}
	c.measuredAt.Store(c.sinceStart())
	free, err := c.cfg.freeSpace(c.dir)
	if err != nil {
		c.size.CompareAndSwap(0, c.cfg.Size)
		return // keep the previously measured capacity
	}
	if c.isOverQuota(free) {
		free = 0
	}
	c.free = free
	var margin uint64
	if !c.blocks.ownsSpace {
		margin = headroom
	}
	c.diskLow.Store(free < margin/2)
	free -= min(free, margin)
	backed := c.blocks.ownedBlocks()
	reserved := backed - min(backed, used+waiting) // free blocks within the block file
	most := total + free + (reserved+waiting)*store.BlockSize
	c.diskFree.Store(free)
	c.reserved.Store((reserved + waiting) * store.BlockSize)
	keep := min(most/keptShare, mostKept)
	c.blocks.setKeep((margin + keep - min(keep, c.index.spare.Load())) / store.BlockSize)
	if c.cfg.Size > 0 {
		// the capacity is the configured size, or less if the disk has too little free space
		most = min(most, c.cfg.Size)
	}
	c.size.Store(max(1, most)) // at least 1, because 0 would mean no limit
	c.spare.Store(c.spareOf(free, keep))
}

// spareOf returns store.Stats.Spare, given the free disk space and the amount that the block file must leave free.
func (c *capacity) spareOf(free, keep uint64) uint64 {
	const plenty, step = 4, 1 << 20 // Round to a multiple of step, so that small changes are not reported to peers.
	pending := c.views.working.size
	if frozen := c.views.current().frozen; frozen != nil {
		pending += frozen.size
	}
	// The next checkpoints need up to twice the size of the changed rows, because index pages may be half empty.
	spare := free - min(free, keep/2+2*uint64(pending))
	if spare > plenty*c.size.Load() {
		return 0
	}
	return max(1, spare/step*step)
}

// The block file must leave part of the disk free for the index and the journal, because otherwise a full store could
// not even remove objects. The amount left free fits within the margin that store.FullAt already provides.
const (
	keptShare = 40        // leave 1/40 of the capacity free
	mostKept  = 256 << 20 // upper bound, in bytes
)

// space returns the store's capacity and usage.
func (c *capacity) space() store.Stats {
	return store.Stats{Size: c.size.Load(), Used: c.used.Load()}
}

// indexReserve returns how many bytes should be preallocated past the index's last page. It returns 0 while format 1
// objects remain, because their migration needs the disk space and eventually frees more than it uses.
func (c *capacity) indexReserve() uint64 {
	if c.migrating.Load() {
		return 0
	}
	return max(leastReserved, min(mostReserved, c.size.Load()/reserveShare))
}
