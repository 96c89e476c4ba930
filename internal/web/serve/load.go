package serve

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mrand "math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
)

// Parameters of the load generator. The load is light enough for a laptop: 80 operations per second on a 64 MiB working
// set per pool.
const (
	loadNamespace = "load" // separates the load generator's objects from the user's objects
	loadObjects   = 256    // per pool
	loadSize      = 256 << 10
	loadWorkers   = 4
	loadInterval  = 50 * time.Millisecond // interval between one worker's operations
	loadRewrites  = 8                     // one in this many operations overwrites an existing object
	loadLap       = 10 * time.Second      // interval between reports of failures
	loadTime      = 15 * time.Minute      // the load stops after this long, to limit disk wear if it is left on
)

// loadMark starts each of the load generator's objects, because a user's object may have the same name.
const loadMark = "written by the load generator\n"

// load is a load generator that the web UI can start and stop. It reads and writes objects in all pools.
type load struct {
	connect func(context.Context) (*client.Client, error)
	say     func(string) // appends a line to the log

	running atomic.Bool
	mu      sync.Mutex // serializes start and stop
	cancel  context.CancelFunc
	done    sync.WaitGroup
}

// start runs the load in the background until stop is called. ctx limits only the startup.
func (l *load) start(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running.Load() {
		return errors.New("the load is already running")
	}
	// Open a dedicated connection, because the collector closes its own when no browser is open.
	c, err := l.connect(ctx)
	if err != nil {
		return err
	}
	if _, err := pickPool(ctx, c); err != nil {
		return errors.Join(err, c.Close())
	}
	life, cancel := context.WithTimeout(context.Background(), loadTime)
	l.cancel = cancel
	l.running.Store(true)
	l.done.Go(func() {
		defer l.running.Store(false)
		defer c.Close()
		defer cancel()
		l.run(life, c)
	})
	return nil
}

// stop stops the load generator, if it is running, and waits for it to exit.
func (l *load) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cancel != nil {
		l.cancel()
	}
	l.done.Wait()
}

func (l *load) run(ctx context.Context, c *client.Client) {
	data := make([]byte, loadSize)
	_, _ = rand.Read(data) // never fails
	copy(data, loadMark)
	driver := loadgen.Load{
		Workers:  loadWorkers,
		Interval: func() time.Duration { return loadInterval },
		Op:       func(ctx context.Context, _, n int) error { return loadOp(ctx, c, n, data) },
	}.Start(ctx)
	defer driver.Stop()
	laps := time.NewTicker(loadLap)
	defer laps.Stop()
	for {
		select {
		case <-laps.C:
			if _, err := c.Map(ctx, client.MapOptions{}); errors.Is(err, client.ErrNewCluster) {
				l.say("load off, because a new cluster has replaced the old one")
				return
			}
			if lap := driver.Lap(); lap.Failed > 0 {
				l.say(fmt.Sprintf("load: %d failed: %v", lap.Failed, lap.Errors[0]))
			}
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				l.say(fmt.Sprintf("load off after %v", loadTime))
			}
			return
		}
	}
}

// loadOp runs the nth operation. If the chosen object does not exist, loadOp writes it, so the load also populates new
// pools.
func loadOp(ctx context.Context, c *client.Client, n int, data []byte) error {
	pool, err := pickPool(ctx, c)
	if err != nil {
		return err
	}
	name := fmt.Sprint("object.", n%loadObjects)
	old, info, err := pool.Get(ctx, name)
	opt := client.PutOptions{IfVersion: &info.Version}
	switch {
	case errors.Is(err, client.ErrNotFound):
		opt = client.PutOptions{IfAbsent: true}
	case err != nil || mrand.IntN(loadRewrites) > 0 || !bytes.HasPrefix(old, []byte(loadMark)):
		return err
	}
	_, err = pool.Put(ctx, name, bytes.NewReader(data), opt)
	if errors.Is(err, client.ErrExists) || errors.Is(err, client.ErrMismatch) {
		return nil // another worker or a user has written the object meanwhile
	}
	return err
}

// pickPool picks a random pool and returns a handle to the load generator's namespace in it.
func pickPool(ctx context.Context, c *client.Client) (client.Pool, error) {
	m, err := c.Map(ctx, client.MapOptions{})
	if err != nil {
		return client.Pool{}, err
	}
	pools := slices.Collect(m.Pools())
	if len(pools) == 0 {
		return client.Pool{}, errors.New("the cluster has no pool to write to: create one first: zeph pool create NAME")
	}
	pool, err := c.Pool(ctx, pools[mrand.IntN(len(pools))].Name)
	if err != nil {
		return pool, err
	}
	return pool.Namespace(loadNamespace)
}
