package bucket

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"zeph/gateway/s3/internal/clock"
	"zeph/pkg/client"
)

// runsObject is the object, in the default namespace, in which gateway incarnations (runs) register. Its omap has an
// entry run/ID for each run that is alive or still needs cleanup, and an entry wrote/ID/BUCKET for each bucket that the
// run has written to.
const (
	runsObject = "runs"
	rowRun     = "run/"
	rowWrote   = "wrote/"
)

// run is one incarnation of a gateway. The names of the data objects that it writes include its ID, so that another
// gateway can find them if this one crashes.
//
// A run writes a heartbeat periodically. If its heartbeats stop for a while, another run marks it as dead and removes
// its unreferenced data. A gateway that was merely paused sees the mark, continues under a new ID, and verifies that
// the data it wrote earlier still exists.
type run struct {
	pool  client.Pool // the default namespace
	home  string      // see homeOf
	clock *clock.Clock
	times times
	names atomic.Uint64 // number of data object names generated so far
	// set if this run may have left behind unreferenced data that is older than the unnamedFor window
	left atomic.Bool

	masterKeys atomic.Pointer[[]string] // see Store.Announce

	mu      sync.Mutex
	id      string
	begun   time.Time // when the first heartbeat was stored; zero until then
	beaten  time.Time // start time of the last successful heartbeat write
	buckets map[string]*touched
}

// times holds a run's heartbeat timing.
type times struct {
	beat time.Duration // heartbeat interval
	dead time.Duration // time without a heartbeat after which other gateways declare the run dead
}

// touched is a bucket that the run has written to or is about to write to.
type touched struct {
	mu    sync.Mutex
	noted bool // true once the bucket's wrote/ID/BUCKET entry is stored in runsObject
}

// runRow is a run's entry in runsObject.
type runRow struct {
	Begun time.Time `json:"begun"`
	Last  time.Time `json:"last"` // time of the last heartbeat
	// set if the run may have left behind unreferenced data that is older than the unnamedFor window
	Left bool `json:"left,omitempty"`
	// Ended is set if the gateway has exited and any garbage that it left is recorded in the bucket indexes.
	Ended bool `json:"ended,omitempty"`
	// Dead is set if another gateway has declared this run dead and is removing its unreferenced data.
	Dead bool `json:"dead,omitempty"`

	Features   []Feature `json:"features,omitempty"`    // the features that the gateway supports; none in release 0.2
	Revision   int       `json:"revision,omitempty"`    // see revision; 0 in releases 0.2 and 0.3
	MasterKeys []string  `json:"master_keys,omitempty"` // see Store.Announce
	Starting   bool      `json:"starting,omitempty"`    // the gateway has yet to announce its master keys
	Home       string    `json:"home,omitempty"`        // see homeOf; empty in releases 0.2 and 0.3
}

func (r *runRow) encode() []byte {
	b, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	return b
}

func newRun(pool client.Pool, c *clock.Clock, t times) *run {
	return &run{pool: pool, clock: c, times: t, id: randomText(10), buckets: map[string]*touched{}}
}

// now returns the run's current ID and start time.
func (r *run) now() (id string, begun time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id, r.begun
}

// leave records that this run may have left unreferenced data, so that another gateway sweeps for it after the run
// exits.
func (r *run) leave() { r.left.Store(true) }

// row returns the run's entry for a heartbeat. It has the later of the two times, so that no reader takes the gateway
// for gone. If the clocks disagree, that time says nothing about the age of the run's data.
func (r *run) row(begun time.Time) runRow {
	now := r.clock.Now()
	left := r.left.Load() || now.Skewed()
	row := runRow{Begun: begun, Last: now.Latest(), Left: left, Features: knownFeatures, Revision: revision,
		Home: r.home, Starting: true}
	if keys := r.masterKeys.Load(); keys != nil {
		row.MasterKeys, row.Starting = *keys, false
	}
	return row
}

// beat writes a heartbeat. If another run has marked this one dead, it switches to a new ID.
func (r *run) beat(ctx context.Context) error {
	start := time.Now()
	id, begun := r.now()
	next := r.row(begun)
	if begun.IsZero() {
		next.Begun = next.Last
	}
	err := changeRun(ctx, r.pool, id, func(old *runRow) *runRow {
		if !begun.IsZero() && (old == nil || old.Dead) {
			return nil
		}
		return &next
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case errors.Is(err, errRefused):
		r.id, r.begun, r.beaten, r.buckets = randomText(10), time.Time{}, time.Time{}, map[string]*touched{}
		r.mu.Unlock()
		err = r.beat(ctx)
		r.mu.Lock()
		return err
	case err != nil:
		return fmt.Errorf("note that the gateway runs: %w", err)
	}
	r.begun, r.beaten = next.Begun, start
	return nil
}

// errRefused is returned by changeRun when the callback declines the update by returning nil.
var errRefused = errors.New("the row of the run is not as expected")

// changeRun updates a run's entry atomically. f receives nil if there is none, and may be called several times.
func changeRun(ctx context.Context, pool client.Pool, id string, f func(*runRow) *runRow) error {
	for {
		now, err := pool.State(ctx, runsObject)
		if err != nil {
			return err
		}
		var old *runRow
		value, err := pool.GetOmap(ctx, runsObject, rowRun+id)
		if err == nil {
			old = &runRow{}
			err = json.Unmarshal(value, old)
		}
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return err
		}
		next := f(old)
		if next == nil {
			return errRefused
		}
		// The object's version was read before the entry, so if the version still matches, the entry has not changed
		// since it was read.
		_, err = pool.Apply(ctx, runsObject, new(client.Write).IsVersion(now.Version).SetOmap(rowRun+id, next.encode()))
		if errors.Is(err, client.ErrUnknown) || !errors.Is(err, client.ErrMismatch) {
			return err
		}
	}
}

// owns reports whether the named data object was written by this run and is certain to still exist.
func (r *run) owns(data string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.HasPrefix(data, r.id+"-") && r.beatRecently()
}

// registered reports whether other gateways are certain to see this run as alive.
func (r *run) registered() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.beatRecently()
}

// beatRecently reports whether the last heartbeat is too recent for another gateway to have declared the run dead. The
// caller must hold r.mu.
func (r *run) beatRecently() bool { return !r.beaten.IsZero() && age(r.beaten) < r.times.dead/2 }

// age returns the time since t on the monotonic or the wall clock, whichever is longer, because the monotonic clock may
// stop during suspend and the wall clock may be stepped.
func age(t time.Time) time.Duration { return max(time.Since(t), time.Now().Round(0).Sub(t.Round(0))) }

// touch records that the run writes to a bucket, and must precede the first write. It returns the run's ID, for use in
// data object names.
func (r *run) touch(ctx context.Context, bucket string) (id string, err error) {
	r.mu.Lock()
	id = r.id
	t := r.buckets[bucket]
	if t == nil {
		t = &touched{}
		r.buckets[bucket] = t
	}
	r.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.noted {
		return id, nil
	}
	if err := r.pool.SetOmap(ctx, runsObject, map[string][]byte{rowWrote + id + "/" + bucket: nil}); err != nil {
		return "", fmt.Errorf("note the first write to the bucket %s: %w", bucket, err)
	}
	t.noted = true
	return id, nil
}

// end unregisters the run from runsObject, but keeps the entries that another gateway needs in order to clean up after
// it. If the run may have left unreferenced data, all entries are kept; otherwise only the entries for buckets that
// still have garbage are.
func (r *run) end(ctx context.Context, garbage map[string]time.Time) error {
	id, begun := r.now()
	if left := r.left.Load(); left || len(garbage) > 0 {
		next := r.row(begun)
		next.Left, next.Ended = left, !left
		if err := r.pool.SetOmap(ctx, runsObject, map[string][]byte{rowRun + id: next.encode()}); err != nil || left {
			return err
		}
	}
	return forgetRun(ctx, r.pool, id, garbage)
}

// rowsAtOnce is the number of entries removed per request.
const rowsAtOnce = 500

// forgetRun removes a run's entries. If keep lists any buckets, their entries and the run's own entry are retained.
func forgetRun(ctx context.Context, pool client.Pool, id string, keep map[string]time.Time) error {
	buckets, err := bucketsOf(ctx, pool, id)
	if err != nil {
		return err
	}
	var rows []string
	for _, bucket := range buckets {
		if _, ok := keep[bucket]; !ok {
			rows = append(rows, rowWrote+id+"/"+bucket)
		}
	}
	if len(keep) == 0 {
		// remove the run's own entry last, so that another run can resume an interrupted cleanup
		rows = append(rows, rowRun+id)
	}
	for some := range slices.Chunk(rows, rowsAtOnce) {
		if err := pool.RemoveOmap(ctx, runsObject, some...); err != nil {
			return err
		}
	}
	return nil
}

// bucketsOf returns the buckets to which a run has written.
func bucketsOf(ctx context.Context, pool client.Pool, id string) (buckets []string, err error) {
	prefix := rowWrote + id + "/"
	for row, err := range pool.Omap(ctx, runsObject, prefix) {
		if err != nil {
			return nil, err
		}
		bucket, ok := strings.CutPrefix(row.Key, prefix)
		if !ok {
			break
		}
		buckets = append(buckets, bucket)
	}
	return buckets, nil
}

// others returns the entries of all other gateway incarnations (runs), keyed by run ID.
func (r *run) others(ctx context.Context) (map[string]runRow, error) {
	mine, _ := r.now()
	all, err := readRuns(ctx, r.pool)
	delete(all, mine)
	return all, err
}

// readRuns returns the entries of all registered gateway incarnations (runs), keyed by run ID.
func readRuns(ctx context.Context, pool client.Pool) (map[string]runRow, error) {
	all := map[string]runRow{}
	for row, err := range pool.Omap(ctx, runsObject, rowRun) {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		if err != nil {
			return nil, err
		}
		id, ok := strings.CutPrefix(row.Key, rowRun)
		if !ok {
			break
		}
		var other runRow
		if err := json.Unmarshal(row.Value, &other); err != nil {
			return nil, fmt.Errorf("parse the row %s of the object %s: %w", row.Key, runsObject, err)
		}
		all[id] = other
	}
	return all, nil
}
