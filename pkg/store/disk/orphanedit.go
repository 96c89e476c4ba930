package disk

import (
	"context"
	"errors"
	"slices"

	"zeph/pkg/store"
)

// orphanEditor changes orphans, which transactions cannot do. It commits ordinary batches of bounded size, so after a
// crash each orphan is intact under either its old or its new key.
type orphanEditor struct {
	c *committer
	b *batch
}

// editOrphans calls edit for each orphan, and makes the changes durable. The committer must not be running.
func (s *Store) editOrphans(edit func(*orphanEditor, store.Key) error) error {
	e := &orphanEditor{c: s.committer}
	e.begin()
	defer func() { e.b.recycle() }()
	err := s.eachOrphan(func(it store.Item) error {
		if err := edit(e, it.Key); err != nil {
			return err
		}
		return e.commitIfLarge()
	})
	if err == nil {
		err = e.commit()
	}
	if err != nil {
		_ = s.kill(err) // fatal, because the in-memory rows now include a batch that is not durable
	}
	return err
}

func (e *orphanEditor) begin() {
	e.b = e.c.newBatch()
	e.b.eager = e.c.cfg.eagerBytes
}

func (e *orphanEditor) commitIfLarge() error {
	e.b.flushObjects()
	if len(e.b.changed) < batchRows && e.b.length() < min(batchBytes, int(e.c.wal.journal.Longest()/2)) {
		return nil
	}
	return e.commit()
}

func (e *orphanEditor) commit() error {
	if err := e.b.flush(); err != nil || len(e.b.changed) == 0 {
		return err
	}
	defer e.c.since.Store(0)
	if err := e.c.persist(e.b); err != nil {
		return err
	}
	err := e.c.checkpoints.startIfDue()
	e.b.recycle()
	e.begin()
	return err
}

func (e *orphanEditor) remove(k store.Key) error {
	return e.b.applyObject(&store.Op{Kind: store.OpRemove, Key: k}, nil)
}

// setAside gives an orphan a key that no PG can own. It copies the omap in slices, and then hands over the blocks
// without copying them. The new object has no version until it is complete.
func (e *orphanEditor) setAside(k store.Key) error {
	if isAside(k) {
		return nil
	}
	aside, err := e.freeKey(k)
	if err != nil {
		return err
	}
	for {
		from, err := e.inBlocks(k)
		if err != nil {
			return err
		}
		to, err := e.b.object(aside)
		if err != nil {
			return err
		}
		copied := to.record.info.OmapRows
		if err := e.b.edit(to, func() error { return e.b.cloneOmap(from, to) }); err != nil {
			return err
		}
		if to.record.info.OmapRows == copied {
			return e.handOver(from, to)
		}
		if err := e.commitIfLarge(); err != nil {
			return err
		}
	}
}

// freeKey returns the key under which to set an orphan aside. It removes what an interrupted attempt has left there.
func (e *orphanEditor) freeKey(k store.Key) (store.Key, error) {
	for {
		k.Pool += asideStep
		o, err := e.b.object(k)
		if err != nil {
			return k, err
		}
		if o.record.info.Version == (store.Version{}) {
			return k, e.remove(k)
		}
	}
}

// inBlocks is like batch.objectInBlocks, but first reserves the blocks that the migration needs.
func (e *orphanEditor) inBlocks(k store.Key) (*object, error) {
	if _, err := e.b.object(k); err != nil {
		return nil, err
	}
	var t store.Txn
	t.Touch(k)
	if need := e.b.blocksFor(&t); need > 0 {
		if err := e.c.blocks.ensure(need); err != nil {
			return nil, err
		}
	}
	return e.b.objectInBlocks(k)
}

// handOver moves everything but the omap to another object, and removes the source without freeing its blocks.
func (e *orphanEditor) handOver(from, to *object) error {
	if err := e.b.shareBlocks(from, to); err != nil {
		return err
	}
	to.record.info, to.record.attrs = from.record.info, slices.Clone(from.record.attrs)
	if to.record.info.Version == (store.Version{}) {
		to.record.info.Version.Seq = 1 // or it would count as unfinished
	}
	from.record.info.Size = 0
	return e.remove(from.key)
}

// setOrphansAside protects and counts the orphans of a store that is being opened.
func (s *Store) setOrphansAside() error {
	if !s.hasUnowned {
		return nil
	}
	if err := s.editOrphans((*orphanEditor).setAside); err != nil {
		return err
	}
	return s.countOrphans()
}

// DiscardOrphans permanently deletes the objects of a stopped store that belong to no PG, and returns their number. If
// it is interrupted, it is safe to call it again.
func DiscardOrphans(ctx context.Context, dir string, progress func(done uint64)) (n uint64, err error) {
	if err := checkOwner(dir); err != nil {
		return 0, err
	}
	s, err := openLocked(dir, Config{})
	if err != nil {
		return 0, err
	}
	err = s.editOrphans(func(e *orphanEditor, k store.Key) error {
		if ctx.Err() != nil {
			return nil // an error would make this an unclean stop
		}
		n++
		progress(n)
		return e.remove(k)
	})
	go s.committer.run() // start the committer, because Close waits for it to exit
	return n, errors.Join(err, ctx.Err(), s.Close())
}
