package disk

import (
	"errors"
	"time"

	"zeph/pkg/store"
)

// moveChunked migrates the data of format 1 objects to the block file, one object at a time. Each move is an ordinary
// transaction, so a crash leaves every object intact. It returns when all objects are migrated or the store is closed;
// an unfinished migration resumes after the next Open.
func (s *Store) moveChunked() {
	for from, refused := []byte(nil), false; ; {
		k, next, err := s.nextChunked(from)
		if err != nil || next == nil && !refused {
			s.allMoved.Store(err == nil)
			s.wakeCommitter() // so that the committer reclaims the space of the last objects migrated
			return
		}
		from = next
		if next == nil {
			refused = false // rescan for objects that were skipped while the store was full
			continue
		}
		began, before := time.Now(), s.txns.Load()
		pause := time.Duration(0)
		switch err := s.move(k); {
		case errors.Is(err, store.ErrFull):
			refused, pause = true, s.cfg.fullPause
		case err != nil:
			return
		// other transactions are running, so pause to limit the migration to 1/4 of the time
		case s.txns.Load() > before+1:
			pause = 3 * time.Since(began)
		}
		select {
		case <-time.After(pause):
		case <-s.committerEnded:
			return
		}
	}
}

// nextChunked returns the next format 1 object and the position after it.
func (s *Store) nextChunked(from []byte) (k store.Key, next []byte, err error) {
	err = s.look(func(r *reader) error {
		c := r.cursor(bucketObjects)
		for row, value := c.seek(from); row != nil; row, value = c.next() {
			version, _, err := unsealedAs(bucketObjects, row, value)
			if err != nil || version != chunkedRecord {
				continue
			}
			if key, rest, err := splitObject(row); err == nil && len(rest) == 0 {
				k, next = key, after(row)
				return nil
			}
		}
		return c.err()
	})
	return k, next, err
}

// move converts an object from format 1 by submitting a transaction that leaves its content unchanged. It is a no-op if
// the object has been removed in the meantime.
func (s *Store) move(k store.Key) error {
	t, outcome := new(store.Txn), make(chan error, 1)
	t.Zero(k, 0, 0)
	for {
		err := s.submit(t, func(err error) { outcome <- err }, true)
		if err == nil {
			return <-outcome
		}
		if !errors.Is(err, store.ErrBusy) {
			return err
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-s.committerEnded:
			return err
		}
	}
}
