package sim

import (
	"zeph/internal/sim/resource"
	"zeph/pkg/store"
)

const (
	checkpointJournal = 128 << 20 // size of the journal at which the real store starts a checkpoint
	writebackSlice    = 4         // reads and commits get the disk after this many places
	writebackBacklog  = 64        // commits wait while more places than this are dirty
)

// writeback applies small overwrites from the journal to their places, which costs a seek each.
//
// The real store leaves such blocks in the page cache until a checkpoint, and blocks writers once its journal is full.
// A hard disk thus absorbs tens of thousands of writes and then stalls, and a short run would see only the burst. The
// model does the same work, but starts it at once, so that a run of any length shows the rate that can be sustained.
type writeback struct {
	// paid holds the blocks that have been overwritten since the block file was last synced. Further writes to them
	// cost nothing. It is never iterated.
	paid    map[resource.Extent]bool
	journal uint64 // bytes journaled in that time

	places, blocks int    // still to be written; a place is a run of adjacent blocks
	running        bool   // a slice is in flight
	commit         func() // the commit that waits for the backlog to shrink, if any
}

func blockOf(offset uint64) uint64 { return offset / store.BlockSize }

// noteOverwrites adds the existing blocks that a small write changes to a batch. It returns how many of its
// bytes go to new blocks, which the store allocates one after another.
func (d *disk) noteOverwrites(b *batchBytes, op *store.Op) (fresh uint64) {
	m, end := d.n.machine(), op.Off+uint64(len(op.Data))
	info, _ := d.store.Stat(op.Key) // a missing object has size 0
	if op.Key.Pool == 0 || !d.n.w.machines.on {
		info.Size = 0 // the OSD's own metadata always goes to new blocks
	}
	at := blockOf(op.Off) * store.BlockSize
	for ; at < min(end, info.Size); at += store.BlockSize {
		block, length := resource.Extent{OSD: m.osd, Key: op.Key, Offset: at}, min(store.BlockSize, info.Size-at)
		b.overwrites = append(b.overwrites, block)
		keepsData := op.Kind == store.OpXor || (op.Kind == store.OpWrite && (op.Off > at || end < at+length))
		if keepsData && !m.host.Cache.Has(block, length) {
			b.partialBlocks++
			m.host.Cache.Add(block, length)
		}
	}
	return end - min(end, max(at, op.Off))
}

// addDirty queues the blocks that a commit has overwritten. synced tells whether it has synced the block file.
func (d *disk) addDirty(blocks []resource.Extent, journal uint64, synced bool) {
	wb := &d.work.writeback
	wb.journal += journal
	if wb.paid == nil || (synced && len(wb.paid) > 0) || wb.journal >= checkpointJournal {
		wb.paid, wb.journal = make(map[resource.Extent]bool), 0
	}
	for _, block := range blocks {
		if wb.paid[block] {
			continue
		}
		before := block
		before.Offset -= store.BlockSize
		if !wb.paid[before] {
			wb.places++
		}
		wb.paid[block] = true
		wb.blocks++
	}
	d.writeBack()
}

// writeBack writes the next slice of dirty blocks, unless one is in flight.
func (d *disk) writeBack() {
	w, wb := d.n.w, &d.work.writeback
	if wb.running || wb.blocks == 0 {
		return
	}
	places, blocks := wb.places, wb.blocks
	if places > writebackSlice {
		places, blocks = writebackSlice, blocks*writebackSlice/places
	}
	wb.running = true
	d.after(d.n.machine().disk.Overwrite(w.now, uint64(blocks)*store.BlockSize, places)-w.now, func() {
		wb.running, wb.places, wb.blocks = false, wb.places-places, wb.blocks-blocks
		if commit := wb.commit; commit != nil {
			wb.commit, d.commitBegan = nil, w.now // waiting for a disk that makes progress is not a stall
			d.awaitWriteback(commit)
		}
		d.writeBack()
	})
}

// awaitWriteback calls commit as soon as the backlog allows it.
func (d *disk) awaitWriteback(commit func()) {
	if wb := &d.work.writeback; wb.places > writebackBacklog {
		wb.commit = commit
		return
	}
	commit()
}
