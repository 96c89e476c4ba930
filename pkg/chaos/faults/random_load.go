package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"zeph/pkg/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/lab"
)

// crowdFactor is how many extra clients strikeLoad adds for each client of the workload.
const crowdFactor = 10

// The objects that the extra clients use: one that all of them use, and some large ones. Their operations are not
// recorded in the history.
const (
	hotObject   = "crowd.hot"
	hugeObjects = 4
	hugeSize    = 16 << 20
)

func hugeObject(i int) string { return fmt.Sprint("crowd.huge.", i%hugeObjects) }

// strikeLoad adds ten times the clients for a while. They work without pauses, most on one small object, and some write
// large ones.
func (st *striker) strikeLoad(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 1000, 4000)
	seed := r.Uint64()
	if !st.crowding.TryLock() {
		return
	}
	defer st.crowding.Unlock()
	st.operator.restoreLater(st.removeCrowdObjects)
	others := make([]int, crowdFactor*len(st.clients.Clients()))
	for i := range others {
		others[i] = i
	}
	st.journal.Log("%d more clients for %v", len(others), duration)
	limited, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	_ = targets.InParallel(others, func(i int) error { return st.runCrowdClient(limited, i, rand.New(rand.NewPCG(seed, uint64(i)))) })
	if ctx.Err() == nil {
		_ = st.removeCrowdObjects(ctx) // restoreAll does it if this fails
		st.checkMemory()
	}
}

// runCrowdClient is one of the extra clients. It works until ctx is done.
func (st *striker) runCrowdClient(ctx context.Context, i int, r *rand.Rand) error {
	c, err := st.target.Connect(ctx, targets.ClientOptions{Name: fmt.Sprint("crowd", i), KeepOldMap: i%2 == 0})
	if err != nil {
		return err
	}
	defer c.Close()
	pool, err := c.Pool(ctx, st.scenario.AllPools()[0].Name)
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
func (st *striker) removeCrowdObjects(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	pool, err := st.operator.client.Pool(ctx, st.scenario.AllPools()[0].Name)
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

// maxMemory is how much memory a daemon may use: the limit of the containers in docker-compose.yml.
const maxMemory = 512 << 20

// checkMemory logs which daemon has used the most memory so far, where the target can tell, and fails the run if it was
// too much.
func (st *striker) checkMemory() {
	t, ok := st.target.(targets.Meter)
	if !ok {
		return
	}
	name, most := t.Memory()
	st.journal.Log("peak memory use so far: %s, %s", name, mib(most))
	if most > maxMemory {
		st.journal.Fail("%s has used %s of memory: expected at most %s", name, mib(most), mib(maxMemory))
	}
}

// strikeChoke makes everything that an OSD sends to another OSD, to all OSDs, to the monitors or to the clients share a
// severely throttled link. The queues to these receivers fill, and that must not affect other receivers.
func (st *striker) strikeChoke(ctx context.Context, r *rand.Rand) {
	names := st.injector.pickHealthy(r, 2, true)
	f := targets.Fault{Verb: "choke", Way: "out", Rate: 20_000 << r.IntN(5)} // up to 2.5 Mbit/s
	duration := randomDuration(r, 500, 5000)
	switch side := r.IntN(4); {
	case len(names) < 2:
		return
	case side == 0:
		f.From = []string{lab.Clients}
	case side == 1:
		f.From = st.injector.otherDaemons(names[0], "osd.")
	case side == 2:
		f.From = st.injector.otherDaemons(names[0], "mon.")
	default:
		f.From = names[1:]
	}
	st.injector.injectFor(ctx, f, names[:1], duration)
	if ctx.Err() == nil {
		st.checkMemory()
	}
}

func mib(bytes uint64) string { return fmt.Sprintf("%.2f MiB", float64(bytes)/(1<<20)) }
