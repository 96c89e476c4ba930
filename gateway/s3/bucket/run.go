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

	"zeph/pkg/client"
)

// runsObject is the object of the default namespace with the runs of gateways. Its omap has a row run/ID for each run that
// still works or has left something behind, and a row wrote/ID/BUCKET for each bucket to which that run has written.
const (
	runsObject = "runs"
	rowRun     = "run/"
	rowWrote   = "wrote/"
)

// run is one run of a gateway. Its ID is in the names of its data, so another gateway can find what it has left behind.
//
// A run notes again and again that it is alive. If it does not for a while, another one marks it as dead, and then removes its data that
// no row names. A gateway that was only stopped finds the mark. It continues with a new ID, and confirms that older data are still there.
type run struct {
	pool  client.Pool // the default namespace
	times times
	names atomic.Uint64 // number of names that were given out
	left  atomic.Bool   // there may be old data that no row names

	mu      sync.Mutex
	id      string
	begun   time.Time // when the first beat was stored; zero: it was not yet
	beaten  time.Time // when the last beat began that was stored
	buckets map[string]*touched
}

// times are the durations of a run's life.
type times struct {
	beat time.Duration // between two beats
	dead time.Duration // without a beat, after which others sweep the data of the run
}

// touched is a bucket to which the run writes.
type touched struct {
	mu    sync.Mutex
	noted bool // it has its row
}

// runRow is the row of a run.
type runRow struct {
	Begun time.Time `json:"begun"`
	Last  time.Time `json:"last"`            // when the run was alive last
	Left  bool      `json:"left,omitempty"`  // there may be old data that no row names
	Ended bool      `json:"ended,omitempty"` // the gateway has ended, and what it has left behind is in the indexes
	Dead  bool      `json:"dead,omitempty"`  // another run removes the data that no row names

	Decrypts bool `json:"decrypts,omitempty"` // the gateway can decrypt secret keys; false in release 0.2
}

func (r *runRow) encode() []byte {
	b, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	return b
}

func newRun(pool client.Pool, t times) *run {
	return &run{pool: pool, times: t, id: randomText(10), buckets: map[string]*touched{}}
}

// now returns the ID of the run, and when it began.
func (r *run) now() (id string, begun time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id, r.begun
}

// leave notes that there may be data that no row names. So they are swept when the run has ended.
func (r *run) leave() { r.left.Store(true) }

// beat stores that the run is alive. If another run has marked it as dead, it gets a new ID.
func (r *run) beat(ctx context.Context) error {
	start := time.Now()
	id, begun := r.now()
	next := runRow{Begun: begun, Last: start.UTC(), Left: r.left.Load(), Decrypts: true}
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

// errRefused is the error of changeRun if its function has returned nil.
var errRefused = errors.New("the row of the run is not as expected")

// changeRun changes the row of a run in one atomic step. f gets nil if there is none, and may be called several times.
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
		// The row was read after the version, so it is not older than that.
		_, err = pool.Apply(ctx, runsObject, new(client.Write).IsVersion(now.Version).SetOmap(rowRun+id, next.encode()))
		if errors.Is(err, client.ErrUnknown) || !errors.Is(err, client.ErrMismatch) {
			return err
		}
	}
}

// owns reports whether no other run can have taken data for left behind. It counts the time since the last beat by both clocks, because
// one may stop while the machine is suspended, and the other may be set.
func (r *run) owns(data string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	since := max(time.Since(r.beaten), time.Now().Round(0).Sub(r.beaten.Round(0)))
	return strings.HasPrefix(data, r.id+"-") && !r.beaten.IsZero() && since < r.times.dead/2
}

// touch notes that the run writes to a bucket, before the first write. It returns the ID of the run, for the names of the data.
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

// end removes the rows of the run, except those that another run needs: if there may be data that no row names, all of them, and
// otherwise those of the buckets with garbage.
func (r *run) end(ctx context.Context, garbage map[string]time.Time) error {
	id, begun := r.now()
	if left := r.left.Load(); left || len(garbage) > 0 {
		next := runRow{Begun: begun, Last: time.Now().UTC(), Left: left, Ended: !left, Decrypts: true}
		if err := r.pool.SetOmap(ctx, runsObject, map[string][]byte{rowRun + id: next.encode()}); err != nil || left {
			return err
		}
	}
	return forgetRun(ctx, r.pool, id, garbage)
}

// rowsAtOnce is how many rows one request removes.
const rowsAtOnce = 500

// forgetRun removes the rows of a run. If some buckets are to be kept, it keeps their rows and that of the run.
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
		rows = append(rows, rowRun+id) // the last one, so that another run repeats this if it is interrupted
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

// others returns the rows of all other runs, by ID.
func (r *run) others(ctx context.Context) (map[string]runRow, error) {
	mine, _ := r.now()
	all, err := readRuns(ctx, r.pool)
	delete(all, mine)
	return all, err
}

// readRuns returns the rows of all runs, by ID.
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
