package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/pkg/client"
)

// crowdFactor is the number of extra clients that injectLoad adds per workload client.
const crowdFactor = 10

// The extra clients that injectLoad adds use one hot object, which they all share, and several large objects.
// Operations on these objects are not recorded in the history.
const (
	hotObject   = "crowd.hot"
	hugeObjects = 4
	hugeSize    = 16 << 20
)

func hugeObject(i int) string { return fmt.Sprint("crowd.huge.", i%hugeObjects) }

// injectLoad temporarily adds ten extra clients for each regular one. They run unthrottled: most operate on a single
// small object, and some write large objects.
func (rf *randomFaults) injectLoad(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 1000, 4000)
	seed := r.Uint64()
	if !rf.crowding.TryLock() {
		return
	}
	defer rf.crowding.Unlock()
	rf.operator.restoreLater(rf.removeCrowdObjects)
	others := make([]int, crowdFactor*len(rf.clients.Clients()))
	for i := range others {
		others[i] = i
	}
	rf.journal.Log("%d more clients for %v", len(others), duration)
	limited, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	_ = targets.InParallel(others, func(i int) error { return rf.runCrowdClient(limited, i, rand.New(rand.NewPCG(seed, uint64(i)))) })
	if ctx.Err() == nil {
		_ = rf.removeCrowdObjects(ctx) // on failure, restoreAll retries
		rf.checkMemory()
	}
}

// runCrowdClient runs one of the extra clients until ctx is done.
func (rf *randomFaults) runCrowdClient(ctx context.Context, i int, r *rand.Rand) error {
	c, err := rf.target.Connect(ctx, targets.ClientOptions{Name: fmt.Sprint("crowd", i), KeepOldMap: i%2 == 0})
	if err != nil {
		return err
	}
	defer c.Close()
	pool, err := c.Pool(ctx, rf.scenario.AllPools()[0].Name)
	for err == nil && ctx.Err() == nil {
		switch {
		case i%16 == 0:
			_, err = pool.Apply(ctx, hugeObject(i/16), new(client.Write).WriteAt(0, make([]byte, hugeSize)))
		case r.IntN(4) == 0:
			_, err = pool.Apply(ctx, hotObject, new(client.Write).WriteAt(uint64(r.IntN(1<<16)), make([]byte, 1<<12)))
		default:
			_, _, err = pool.Get(ctx, hotObject)
		}
		if errors.Is(err, client.ErrNotFound) {
			err = nil
		}
	}
	return err
}

// removeCrowdObjects removes the objects that the extra clients wrote.
func (rf *randomFaults) removeCrowdObjects(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	pool, err := rf.operator.client.Pool(ctx, rf.scenario.AllPools()[0].Name)
	if err != nil {
		return err
	}
	objects := []string{hotObject}
	for i := range hugeObjects {
		objects = append(objects, hugeObject(i))
	}
	return targets.InParallel(objects, func(object string) error {
		if err := pool.Remove(ctx, object); !errors.Is(err, client.ErrNotFound) {
			return err
		}
		return nil
	})
}

// maxMemory is the memory limit per daemon, matching the container limit in docker-compose.yml.
const maxMemory = 512 << 20

// checkMemory logs the daemon with the highest peak memory use, if the target can measure it, and fails the run if that
// peak exceeds maxMemory.
func (rf *randomFaults) checkMemory() {
	t, ok := rf.target.(targets.Meter)
	if !ok {
		return
	}
	name, most := t.Memory()
	rf.journal.Log("peak memory use so far: %s, %s", name, mib(most))
	if most > maxMemory {
		rf.journal.Fail("%s has used %s of memory: expected at most %s", name, mib(most), mib(maxMemory))
	}
}

// injectChoke severely throttles an OSD's traffic to one group of receivers: another OSD, all OSDs, the monitors or the
// clients. The send queues for that group fill up, which must not affect traffic to anyone else.
func (rf *randomFaults) injectChoke(ctx context.Context, r *rand.Rand) {
	names := rf.tracker.pickHealthy(r, 2, true)
	f := fault.Fault{Verb: "choke", Way: "out", Rate: 20_000 << r.IntN(5)} // up to 2.5 Mbit/s
	duration := randomDuration(r, 500, 5000)
	switch side := r.IntN(4); {
	case len(names) < 2:
		return
	case side == 0:
		f.From = []string{fault.Clients}
	case side == 1:
		f.From = rf.tracker.otherDaemons(names[0], "osd.")
	case side == 2:
		f.From = rf.tracker.otherDaemons(names[0], "mon.")
	default:
		f.From = names[1:]
	}
	rf.tracker.injectFor(ctx, f, names[:1], duration)
	if ctx.Err() == nil {
		rf.checkMemory()
	}
}

func mib(bytes uint64) string { return fmt.Sprintf("%.2f MiB", float64(bytes)/(1<<20)) }
