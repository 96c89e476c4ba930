package disk

import (
	"errors"
	"sync"

	"zeph/internal/disk/boltmeta"
	"zeph/pkg/store"
)

// views publishes the store's last durable state to readers, while the committer builds the next one.
type views struct {
	*env

	// These fields include the changes of the current batch. Only the committer uses them.
	working     *table // rows changed since the last checkpoint started
	tombstones  tombstones
	omapChanges map[store.Key]omapChange

	placing sync.RWMutex // write-locked while blocks are overwritten in place

	mu          sync.Mutex              // guards the fields below
	shown       *view                   // the last durable state, which is what readers see
	openIndexes int                     // number of index snapshots that readers have open
	omapSizes   map[store.Key]*omapSize // cached OmapBytes results for large omaps
}

// init publishes the first view, which consists of the index alone.
func (vs *views) init(newest *index) {
	vs.shown, vs.openIndexes = &view{recent: vs.working.snapshot(), index: newest}, 1
}

// show makes the committer's changes visible to readers.
func (vs *views) show() {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.shown = &view{vs.working.snapshot(), vs.shown.frozen, vs.shown.index, vs.tombstones.copy(), nil}
	vs.showOmapChanges()
}

// freeze starts a new table for changed rows, and returns the visible rows of the old one, for a checkpoint to write.
func (vs *views) freeze() (frozen *table) {
	vs.working = newTable()
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.shown = &view{vs.working.snapshot(), vs.shown.recent, vs.shown.index, vs.shown.tombstones, nil}
	return vs.shown.frozen
}

// setIndex switches readers to a newer snapshot of the index. If thaw is true, it also drops the frozen table, so the
// snapshot must contain all the frozen rows.
func (vs *views) setIndex(newest *index, thaw bool) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	before := vs.shown
	vs.shown = &view{before.recent, before.frozen, newest, before.tombstones, nil}
	vs.openIndexes++
	if thaw {
		vs.shown.frozen = nil
	}
	vs.releaseIndex(before.index)
}

// usesOldIndex reports whether a reader still has a snapshot of the index other than the newest.
func (vs *views) usesOldIndex() bool {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	return vs.openIndexes > 1
}

// current returns the view that readers see. Unlike acquire, it does not keep the view's index open.
func (vs *views) current() *view {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	return vs.shown
}

// latest returns the committer's view, which includes changes that are not durable yet. The caller must release it.
func (vs *views) latest() *view {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.shown.index.users++
	return &view{vs.working, vs.shown.frozen, vs.shown.index, vs.tombstones, vs.shown.index.Cursor(bucketObjects)}
}

// acquire returns a view of the store's last durable state. The caller must release the view.
func (vs *views) acquire() (*view, error) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	return vs.acquireLocked()
}

// acquireLocked is acquire for callers that hold mu.
func (vs *views) acquireLocked() (*view, error) {
	if err := vs.alive(); err != nil {
		return nil, err
	}
	vs.shown.index.users++
	return vs.shown, nil
}

func (vs *views) release(v *view) {
	if v.objects != nil {
		v.objects.Free()
	}
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.releaseIndex(v.index)
}

// releaseIndex drops a reference to an index snapshot, and closes the snapshot when no references remain. mu must be
// held.
func (vs *views) releaseIndex(i *index) {
	if i.users--; i.users == 0 {
		_ = i.Close()
		vs.openIndexes--
	}
}

// look runs a read against the last durable state. If the read finds corruption, it is retried while in-place writes
// are blocked, because a block may have been overwritten since the read started. If the corruption persists, a final
// attempt bypasses the page cache.
func (vs *views) look(read func(r *reader) error) error {
	err := vs.lookOnce(read, fromCache)
	if !isCorruption(err) {
		return err
	}
	vs.placing.RLock()
	defer vs.placing.RUnlock()
	if err = vs.lookOnce(read, fromCache); isCorruption(err) {
		err = vs.lookOnce(read, fromDisk)
	}
	if errors.Is(err, boltmeta.ErrDamaged) {
		err = &store.CorruptError{Part: store.PartIndex, Why: err.Error()}
	}
	if isCorruption(err) {
		vs.damaged.Add(1)
	}
	return err
}

func isCorruption(err error) bool {
	var corrupt *store.CorruptError
	return errors.As(err, &corrupt) || errors.Is(err, boltmeta.ErrDamaged)
}

func (vs *views) lookOnce(read func(r *reader) error, way readWay) error {
	v, err := vs.acquire()
	if err != nil {
		return err
	}
	defer vs.release(v)
	return read(&reader{view: v, blocks: vs.blocks, way: way})
}
