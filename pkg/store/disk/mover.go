package disk

import (
	"errors"
	"time"

	"zeph/pkg/store"
)

// migration converts format 1 objects to the current format in the background.
type migration struct {
	*env
	views *views
	queue *queue

	chunked uint64        // number of format 1 objects found by Open
	ended   chan struct{} // closed when the migration stops; nil if it was never started
}

func (m *migration) start() {
	m.ended = make(chan struct{})
	go func() {
		defer close(m.ended)
		m.run()
	}()
}

// run migrates the data of format 1 objects to the block file, one object at a time. Each move is an ordinary
// transaction, so a crash leaves every object intact. It returns when all objects are migrated or the store is closed;
// an unfinished migration resumes after the next Open.
func (m *migration) run() {
	for from, refused := []byte(nil), false; ; {
		k, next, err := m.nextChunked(from)
		finished := next == nil && !refused
		if err != nil || finished {
			m.migrating.Store(err != nil)
			m.wakeCommitter() // so that the committer reclaims the space of the last objects migrated
			return
		}
		from = next
		if next == nil {
			refused = false // rescan for objects that were skipped while the store was full
			continue
		}
		began, before := time.Now(), m.meter.txns.Load()
		pause := time.Duration(0)
		switch err := m.move(k); {
		case errors.Is(err, store.ErrFull):
			refused, pause = true, m.cfg.fullPause
		case err != nil:
			return
		// other transactions are running, so pause to limit the migration to 1/4 of the time
		case m.meter.txns.Load() > before+1:
			pause = 3 * time.Since(began)
		}
		select {
		case <-time.After(pause):
		case <-m.committerEnded:
			return
		}
	}
}

// nextChunked returns the next format 1 object and the position after it.
func (m *migration) nextChunked(from []byte) (k store.Key, next []byte, err error) {
	err = m.views.look(func(r *reader) error {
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
func (m *migration) move(k store.Key) error {
	t, outcome := new(store.Txn), make(chan error, 1)
	t.Zero(k, 0, 0)
	for {
		err := m.queue.submit(t, func(err error) { outcome <- err }, true)
		if err == nil {
			return <-outcome
		}
		if !errors.Is(err, store.ErrBusy) {
			return err
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-m.committerEnded:
			return err
		}
	}
}
