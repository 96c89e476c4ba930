package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"

	"zeph/internal/disk/blockio"
	"zeph/pkg/store"
)

// A packer moves the data at the end of the block file into free blocks nearer its start, so that the file can be
// truncated. It commits ordinary batches, so a crash leaves each object intact at either its old or its new address.
type packer struct {
	s          *Store
	end        uint64 // the size that the file will have, in blocks
	moved, all uint64 // blocks moved so far, and total blocks to move
	needsSpace bool   // true if some free blocks may not be preallocated, so writing to them can use disk space
	buffer     []byte
	kept       map[*keptWrite]bool // kept writes whose blocks the current batch has moved
}

// The packer adds no more objects to a batch once the batch reaches either of these limits.
const (
	packBlocks  = 8192 // blocks moved (32 MiB)
	packObjects = 1024 // objects examined
)

var errNoRoom = errors.New("the disk has no room for moving more data")

// pack makes the block file as small as possible. The committer must not be running. If the disk is too full to move
// all data, the remaining free blocks become holes.
func (s *Store) pack(ctx context.Context, progress func(step string, done, all uint64)) error {
	f := s.blocks
	p := &packer{s: s, needsSpace: f.inHoles > 0 || !f.ownsSpace, buffer: blockio.Buffer(groupBytes)}
	p.kept = make(map[*keptWrite]bool)
	f.forgetHoles()
	p.end = f.inUse
	for free := range f.used.gaps(extent{0, p.end}) {
		p.all += free.n
	}
	for from := []byte{}; from != nil && p.moved < p.all; {
		progress("move data", p.moved, p.all)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		var err error
		if from, err = p.commit(from); err != nil {
			return fmt.Errorf("move data: %w", err)
		}
	}
	for _, w := range s.committer.sharing.kept.all() {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := p.moveKept(w); err != nil {
			return fmt.Errorf("move data: %w", err)
		}
	}
	b := s.committer.newBatch()
	err := s.checkpoints.runNow(b)
	s.views.release(b.view)
	if err != nil || s.checkpoints.replayed {
		return err
	}
	progress("truncate the file "+blockName, 0, 0)
	for below := uint64(math.MaxUint64); below > 0 && ctx.Err() == nil; {
		below = f.shed(below, math.MaxUint64)
	}
	return ctx.Err()
}

// commit moves a batch of objects, starting at a key. It returns the key to continue from, or nil when it is done.
func (p *packer) commit(from []byte) (next []byte, err error) {
	b := p.s.committer.newBatch()
	defer b.recycle()
	c := b.view.cursor(bucketObjects)
	k, _ := c.seek(from)
	for limit := p.moved + packBlocks; k != nil && p.moved < limit && len(b.objects) < packObjects; k, _ = c.next() {
		if err := p.moveObject(b, k); errors.Is(err, errNoRoom) {
			k = nil
			break
		} else if err != nil {
			return nil, err
		}
	}
	next = bytes.Clone(k)
	if err := c.err(); err != nil {
		return nil, err
	}
	return next, p.persist(b)
}

// moveKept relocates those blocks of a kept write that lie past the new end of the file. It uses a separate batch.
func (p *packer) moveKept(w *keptWrite) error {
	b := p.s.committer.newBatch()
	defer b.recycle()
	for _, n := range w.numbers() {
		if err := p.moveGroup(b, w.Key, n, w.groups[n]); errors.Is(err, errNoRoom) {
			break
		} else if err != nil {
			return err
		}
	}
	return p.persist(b)
}

// persist commits a batch if it has moved any blocks.
func (p *packer) persist(b *batch) (err error) {
	if !b.placed {
		return nil
	}
	for w := range p.kept {
		b.put(w.encode())
	}
	clear(p.kept)
	if err = b.flush(); err == nil {
		err = p.s.committer.persist(b)
	}
	if err != nil {
		_ = p.s.kill(err) // fatal, because the in-memory rows now include a batch that is not durable
		return err
	}
	return p.s.checkpoints.startIfDue()
}

// moveObject relocates an object's blocks that lie past the new end of the file.
func (p *packer) moveObject(b *batch, row []byte) error {
	key, _, err := splitObject(row)
	if err != nil {
		return err
	}
	o, err := b.object(key)
	if err != nil {
		return err
	}
	for n := uint32(0); uint64(n)*groupBytes < o.record.info.Size; n++ {
		g, err := o.group(b.view, n)
		if err != nil {
			return err
		}
		if err := p.moveGroup(b, key, n, g); err != nil {
			return err
		}
	}
	return nil
}

// moveGroup relocates the blocks of g, the nth group of the object k or of one of its kept writes.
func (p *packer) moveGroup(b *batch, k store.Key, n uint32, g *blockGroup) error {
	for i := range g.n {
		if g.at[i] < p.end {
			continue
		}
		members, err := b.families.members(k, n)
		if err != nil {
			return err
		}
		if err := p.moveRun(b, g, i, members); err != nil {
			return err
		}
	}
	return nil
}

// moveRun moves block i of a group, and as many of the adjacent blocks after it as fit into the next free extent. Block
// hashes do not cover the address, so they stay valid, and a corrupt block stays corrupt. All members of the group's
// family that share a block get its new address.
func (p *packer) moveRun(b *batch, g *blockGroup, i int, members []member) error {
	f := p.s.blocks
	if p.needsSpace && f.disk() < f.kept()+packBlocks {
		return errNoRoom
	}
	to, err := f.allocateReserved(uint64(g.adjacent(i))) // searches from the start of the file
	if err != nil {
		return err
	}
	off, n := to.bytes()
	if err := f.read(p.buffer[:n], g.at[i], int(n), fromDisk); err != nil {
		return err
	}
	if err := f.WriteDirect(p.buffer[:n], off); err != nil {
		return err
	}
	for at := to.start; at < to.end(); at, i = at+1, i+1 {
		from := g.at[i]
		b.free(from)
		for _, m := range members {
			if m.group.at[i] == from {
				m.group.set(i, at, m.group.sum[i])
				p.noteMoved(b, m)
			}
		}
	}
	p.moved += to.n
	return nil
}

// noteMoved records that a family member's blocks have moved, so the batch must store their new addresses.
func (p *packer) noteMoved(b *batch, m member) {
	b.placed = true
	if m.kept != nil {
		p.kept[m.kept] = true
		return
	}
	m.object.dirty = true
	if pg := b.owner(m.object.key); pg != nil {
		// moving blocks changes the object's record hash, and the PG's record holds the sum of these hashes
		pg.dirty = true
	}
}
