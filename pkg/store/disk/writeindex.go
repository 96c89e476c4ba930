package disk

import (
	"go.etcd.io/bbolt"

	"zeph/pkg/boltmeta"
)

// writeIndex writes the frozen table to the index in several commits. Only the last commit records the newest journal
// batch that the checkpoint covers, so if the store crashes before that commit, the next Open replays all of the
// checkpoint's batches.
func (s *Store) writeIndex(frozen *table, covering uint64) error {
	if err := s.writeHeldBlocks(); err != nil {
		return err
	}
	if err := s.blocks.Sync(); err != nil { // the rows refer to blocks that were written without a sync
		return err
	}
	c := frozen.seek(row{})
	// Each entry may need a new index page, so limit the entries per commit to what fits in the disk space reserved for
	// the index.
	most := min(s.cfg.sliceRows, max(64, int(s.blocks.kept()/2)))
	slice := append(make([]row, 0, most+1), numberRow(startedKey, covering))
	for last := false; !last; {
		for ; c.at != nil && len(slice) < most; c.next() {
			slice = append(slice, c.row)
		}
		more := c.at != nil
		if !more {
			slice = append(slice, numberRow(checkpointKey, covering))
		}
		for len(slice) > 0 {
			n, err := s.commitSome(slice)
			if err != nil {
				return err
			}
			slice = slice[:copy(slice, slice[n:])]
			last = !more && len(slice) == 0
			if err := s.renewIndex(last); err != nil {
				return err
			}
			if err := s.shrinkIndex(); err != nil {
				return err
			}
		}
	}
	if s.rebuilding {
		return s.rebuildIndex()
	}
	return nil
}

// commitRows writes rows to the index in one commit.
func (s *Store) commitRows(rows []row) error {
	if err := s.paths.Begin(); err != nil {
		return explainMap(err)
	}
	s.cfg.committing(s.db.Path())
	err := boltmeta.Update(s.db, func(tx *bbolt.Tx) error {
		w := indexWriter{tx: tx, paths: s.paths}
		for n, r := range rows {
			if err := w.write(r); err != nil {
				return err
			}
			s.shrinks = s.shrinks || r.bucket == bucketData[0]
			if n%64 == 0 {
				s.keepAlive()
			}
		}
		return nil
	})
	if err == nil {
		s.cfg.committed(s.db.Path())
		s.keepAlive()
	}
	return explainMap(err)
}

// shrinkIndex returns free index pages to the file system after format 1 object data has been deleted from the index.
// Otherwise bbolt would keep the pages for new entries. A reader that still has an older commit open may need those
// pages, in which case shrinking is deferred to a later call.
func (s *Store) shrinkIndex() error {
	s.mu.Lock()
	used := s.openIndexes > 1
	s.mu.Unlock()
	if !s.shrinks || used {
		return nil
	}
	s.shrinks = false
	_, err := boltmeta.PunchFree(s.db.Path())
	return err
}

// keepAlive reports progress on behalf of a write that is waiting for the checkpoint, so that the write does not look
// stalled.
func (s *Store) keepAlive() {
	if since := s.since.Load(); since > 0 && !s.indexFull.Load() {
		s.since.CompareAndSwap(since, s.sinceStart())
	}
}

// renewIndex switches readers to the newest index commit. If that is the checkpoint's last commit, it also drops the
// frozen table, whose entries are now all in the index.
func (s *Store) renewIndex(last bool) error {
	newest, err := openIndexCommit(s.db, s.indexFile)
	if err != nil {
		return err
	}
	s.reserveIndex(newest.Bytes())
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.shown
	s.shown = &view{before.recent, before.frozen, newest, before.tombstones}
	s.openIndexes++
	if last {
		s.shown.frozen = nil
	}
	s.releaseIndex(before.index)
	return nil
}

// indexWriter writes entries to bbolt. It first validates the pages that bbolt will replace, because a corrupt page
// could make bbolt overwrite unrelated pages.
type indexWriter struct {
	tx     *bbolt.Tx
	paths  *boltmeta.Paths
	name   byte // name of the current bucket
	bucket *bbolt.Bucket
}

func (w *indexWriter) write(r row) error {
	name := []byte{r.bucket}
	if err := w.paths.Check(name, r.key, r.value == nil); err != nil {
		return err
	}
	if w.name != r.bucket {
		w.name, w.bucket = r.bucket, w.tx.Bucket(name)
	}
	if r.value == nil {
		return w.bucket.Delete(r.key)
	}
	return w.bucket.Put(r.key, r.value)
}
