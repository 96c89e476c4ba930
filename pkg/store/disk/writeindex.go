package disk

import (
	"errors"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/boltmeta"
)

// write writes the frozen table to the index in several commits. Only the last commit records the newest journal
// batch that the checkpoint covers, so if the store crashes before that commit, the next Open replays all of the
// checkpoint's batches. If rebuild is set, the index is then replaced with a compacted copy.
func (x *indexDB) write(frozen *table, covering uint64, rebuild bool) error {
	if err := x.writeHeldBlocks(); err != nil {
		return err
	}
	x.blocks.writeback.flush(x.keepAlive)
	if err := x.blocks.Sync(); err != nil { // the rows refer to blocks that were written without a sync
		return err
	}
	rows := frozen.seek(row{})
	// Each entry may need a new index page, so limit the entries per commit to what fits in the disk space reserved for
	// the index.
	most := min(x.cfg.sliceRows, max(64, int(x.blocks.kept()/2)))
	slice := append(make([]row, 0, most+1), numberRow(startedKey, covering))
	for last := false; !last; {
		for ; rows.at != nil && len(slice) < most; rows.next() {
			slice = append(slice, rows.row)
		}
		more := rows.at != nil
		if !more {
			slice = append(slice, numberRow(checkpointKey, covering))
		}
		for len(slice) > 0 {
			n, err := x.commitSome(slice)
			if err != nil {
				return err
			}
			slice = slice[:copy(slice, slice[n:])]
			last = !more && len(slice) == 0
			if err := x.renew(last); err != nil {
				return err
			}
			if err := x.shrink(); err != nil {
				return err
			}
		}
	}
	if rebuild {
		return x.rebuild()
	}
	return nil
}

// commitRows writes a prefix of rows to the index in one commit, and returns its length, which is at least 1. The
// prefix ends at Config.commitResident, because in a large index every row is in a different part of bbolt's memory
// map, and all those parts stay resident until the commit ends.
func (x *indexDB) commitRows(rows []row) (n int, err error) {
	if err := x.paths.Begin(); err != nil {
		return 0, explainMap(err)
	}
	check := commitCheck{x: x}
	if err := guard(func() error { return check.run(rows) }); err != nil {
		return 0, explainMap(err)
	}
	x.cfg.committing(x.db.Path())
	err = boltmeta.Update(x.db, func(tx *bbolt.Tx) error {
		w := indexWriter{tx: tx}
		for _, r := range check.fixes {
			if err := w.write(r); err != nil {
				return err
			}
		}
		for ; n < len(check.rows); n++ {
			r := rows[n]
			if err := w.write(r); err != nil {
				return err
			}
			x.shrinks = x.shrinks || r.bucket == bucketData[0]
			if n%64 == 0 {
				x.keepAlive()
			}
		}
		return nil
	})
	if err != nil {
		return 0, explainMap(err)
	}
	x.cfg.committed(x.db.Path())
	x.keepAlive()
	return n, guard(func() error {
		return x.db.View(func(tx *bbolt.Tx) error { x.paths.Trim(tx); return nil })
	})
}

// shrink returns free index pages to the file system after format 1 object data has been deleted from the index.
// Otherwise bbolt would keep the pages for new entries. A reader that still has an older commit open may need those
// pages, in which case shrinking is deferred to a later call.
func (x *indexDB) shrink() error {
	if !x.shrinks || x.views.usesOldIndex() {
		return nil
	}
	x.shrinks = false
	_, err := boltmeta.PunchFree(x.db.Path())
	return err
}

// keepAlive reports progress on behalf of a write that is waiting for the checkpoint, so that the write does not look
// stalled.
func (x *indexDB) keepAlive() {
	if !x.full.Load() {
		x.env.keepAlive()
	}
}

// renew switches readers to the newest index commit. If that is the checkpoint's last commit, it also drops the
// frozen table, whose entries are now all in the index.
func (x *indexDB) renew(last bool) error {
	newest, err := x.openCommit()
	if err != nil {
		return err
	}
	if err := newest.checkComplete(); err != nil {
		return errors.Join(err, newest.Close())
	}
	x.reserve(newest.Bytes())
	x.views.setIndex(newest, last)
	return nil
}

// indexWriter writes entries to bbolt. A commitCheck must have validated their pages.
type indexWriter struct {
	tx     *bbolt.Tx
	name   byte // name of the current bucket
	bucket *bbolt.Bucket
}

func (w *indexWriter) write(r row) error {
	if w.name != r.bucket {
		w.name, w.bucket = r.bucket, w.tx.Bucket([]byte{r.bucket})
	}
	if r.value == nil {
		return w.bucket.Delete(r.key)
	}
	return w.bucket.Put(r.key, r.value)
}
