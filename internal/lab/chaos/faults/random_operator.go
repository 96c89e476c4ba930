package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/watch"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// The random faults in this file are operator commands, including ones that a careful operator would avoid.

// injectOut takes an OSD out, lowers its weight or primary affinity, or has it marked down while it is running.
func (rf *randomFaults) injectOut(ctx context.Context, r *rand.Rand) {
	change := []struct{ do, undo string }{
		{"osd down", ""},
		{"osd reweight", "osd reweight"},
		{"osd primary-affinity", "osd primary-affinity"},
		{"osd out", "osd in"},
		{"osd out", "osd in"},
	}[r.IntN(5)]
	names, weight, duration := rf.tracker.pickHealthy(r, 1, true), fmt.Sprint("0.", r.IntN(10)), randomDuration(r, 500, 6000)
	if len(names) == 0 {
		return
	}
	id := names[0][len("osd."):]
	args, before := client.Args{"id": id}, client.Args{"id": id}
	what := strings.TrimPrefix(change.do, "osd ") + " " + names[0]
	if change.do == change.undo {
		args["weight"], before["weight"] = weight, "1"
		what += " to " + weight
	}
	if change.undo == "" {
		rf.journal.Log("%s", what)
		_ = rf.operator.command(ctx, change.do, args)
		return
	}
	undo := func(ctx context.Context) error { return rf.operator.command(ctx, change.undo, before) }
	rf.operator.restoreLater(undo)
	rf.journal.Log("%s for %v", what, duration)
	if rf.operator.command(ctx, change.do, args) == nil && lab.Sleep(ctx, duration) == nil {
		_ = undo(ctx) // on failure, restoreAll retries
	}
}

// injectPool changes a pool's size, min_size, lease duration or CRUSH rule while clients are using the pool. It never
// sets the size below the scenario's min_size.
func (rf *randomFaults) injectPool(ctx context.Context, r *rand.Rand) {
	pools := rf.scenario.AllPools()
	p := pools[r.IntN(len(pools))]
	size := p.MinSize + r.IntN(p.Size-p.MinSize+1)
	if p.K > 0 {
		size = p.Size // an erasure pool's size is fixed
	}
	least := p.MinSize + r.IntN(size-p.MinSize+1)
	lease := []time.Duration{rf.scenario.Lease / 4, rf.scenario.Lease / 2, rf.scenario.Lease, 2 * rf.scenario.Lease}[r.IntN(4)]
	rule := "spread-" + p.Domain
	if p.K > 0 {
		rule = p.Name
	}
	rf.operator.restoreLater(func(ctx context.Context) error {
		return errors.Join(rf.operator.send(ctx, scenario.SetPool(p.Name, p.Size, p.MinSize, rf.scenario.Lease)),
			rf.operator.command(ctx, "pool set", client.Args{"name": p.Name, "rule": rule, "yes": "true"}))
	})
	if r.IntN(3) == 0 && p.K == 0 {
		rf.changeRule(ctx, p.Name)
		return
	}
	rf.journal.Log("set pool %s to size %d, min_size %d, read_lease_interval %v", p.Name, size, least, lease)
	if err := rf.operator.send(ctx, scenario.SetPool(p.Name, size, least, lease)); err != nil && ctx.Err() == nil {
		rf.journal.Log("%v", err)
	}
}

// changeRule switches a pool's failure domain from hosts or racks to OSDs, which moves nearly all of its data.
func (rf *randomFaults) changeRule(ctx context.Context, pool string) {
	const rule = "spread-osd"
	rf.journal.Log("set pool %s to rule %s", pool, rule)
	err := rf.operator.command(ctx, "crush rule create-replicated", client.Args{"name": rule, "root": "default", "type": "osd"})
	if err == nil || errors.Is(err, client.ErrExists) {
		err = rf.operator.command(ctx, "pool set", client.Args{"name": pool, "rule": rule, "yes": "true"})
	}
	if err != nil && ctx.Err() == nil {
		rf.journal.Log("%v", err)
	}
}

// injectRecreate deletes a pool that holds an object and recreates it under the same name. The new pool must not
// contain the object, and a client that still uses the old pool must not reach the new one.
func (rf *randomFaults) injectRecreate(ctx context.Context, _ *rand.Rand) {
	if !rf.recreating.TryLock() {
		return
	}
	defer rf.recreating.Unlock()
	rf.operator.restoreLater(func(ctx context.Context) error {
		if err := rf.operator.removePool(ctx, watch.IgnoredPool); !errors.Is(err, client.ErrNoPool) {
			return err
		}
		return nil
	})
	rf.journal.Log("create, remove and create pool %s", watch.IgnoredPool)
	old, err := rf.createPool(ctx, watch.IgnoredPool)
	if err == nil {
		err = withTimeout(ctx, func(ctx context.Context) error { _, err := old.Append(ctx, "object", []byte("old")); return err })
	}
	if err == nil {
		err = rf.operator.removePool(ctx, watch.IgnoredPool)
	}
	var second client.Pool
	if err == nil {
		second, err = rf.createPool(ctx, watch.IgnoredPool)
	}
	if err != nil { // not a failure: another fault may have broken the monitor quorum or taken OSDs down
		rf.journal.Log("%v", err)
		return
	}
	if withTimeout(ctx, func(ctx context.Context) error { _, _, err := second.Get(ctx, "object"); return err }) == nil {
		rf.journal.Fail("an object of the removed pool %d is in pool %d, which has the same name", old.ID(), second.ID())
	}
	if withTimeout(ctx, func(ctx context.Context) error { _, err := old.Append(ctx, "object", []byte("late")); return err }) == nil {
		rf.journal.Fail("a write to pool %d was acknowledged after the pool had been removed", old.ID())
	}
	_ = rf.operator.removePool(ctx, watch.IgnoredPool) // on failure, restoreAll retries
}

// withTimeout calls a function with a context that expires after targets.OpTimeout.
func withTimeout(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	return do(ctx)
}

func (rf *randomFaults) createPool(ctx context.Context, name string) (p client.Pool, err error) {
	like := rf.scenario.AllPools()[0]
	args := client.Args{"name": name, "size": fmt.Sprint(like.Size), "min_size": fmt.Sprint(like.MinSize), "pg_num": "2"}
	if like.K > 0 {
		args["profile"], args["yes"] = like.Name, "true"
	}
	err = rf.operator.command(ctx, "pool create", args)
	if err != nil {
		return p, err
	}
	err = withTimeout(ctx, func(ctx context.Context) error { p, err = rf.operator.client.Pool(ctx, name); return err })
	return p, err
}

// injectPurge tries to destroy or purge an OSD that PGs still need, both while the OSD is running and while it is down.
// The monitors must reject both attempts.
func (rf *randomFaults) injectPurge(ctx context.Context, r *rand.Rand) {
	command := []string{"osd destroy", "osd purge"}[r.IntN(2)]
	names, release := rf.tracker.reserve(rf.tracker.pickHealthy(r, 1, true)...)
	defer release()
	duration := randomDuration(r, 500, 3000)
	if len(names) == 0 || !rf.isNeeded(names[0]) {
		return
	}
	id := names[0][len("osd."):]
	ask := func() {
		switch err := rf.operator.command(ctx, command, client.Args{"id": id, "yes": "true"}); {
		case err == nil:
			rf.journal.Fail("%s %s succeeded, but PGs need that OSD", command, id)
		case errors.Is(err, client.ErrDenied):
			rf.journal.Log("rejected, as expected: %v", err)
		}
	}
	ask()
	undo := rf.tracker.inject(ctx, []fault.Fault{{Verb: "kill", Side: []string{names[0]}}})
	if lab.Sleep(ctx, duration) != nil {
		return
	}
	if rf.isIn(names[0]) { // no other fault has marked the OSD out
		ask()
	}
	if err := undo(ctx); err != nil && ctx.Err() == nil {
		rf.journal.Fail("undo kill %s: %v", names[0], err)
	}
}

// isNeeded reports whether some PG has a replica on the OSD and would still map to the OSD while it is down. The OSD
// must therefore be marked in. It must also be among the first min_size OSDs of the PG's acting set, so that reducing
// the pool's size cannot drop it from the set.
func (rf *randomFaults) isNeeded(name string) bool {
	m := rf.watch.NewestMap()
	if m == nil || !rf.isIn(name) {
		return false
	}
	return slices.ContainsFunc(rf.watch.PGs(), func(pg osdmap.PGID) bool {
		at := slices.IndexFunc(targets.Acting(m, pg), func(id osdmap.OSDID) bool { return id.String() == name })
		// Only the initial pools count. Pools created by steps have higher ids, and no client uses them.
		pools := rf.scenario.AllPools()
		return at >= 0 && int(pg.Pool) <= len(pools) && at < pools[pg.Pool-1].MinSize
	})
}

func (rf *randomFaults) isIn(name string) bool {
	return slices.ContainsFunc(rf.watch.LastSample().In, func(id int) bool { return fmt.Sprint("osd.", id) == name })
}

// injectReplace replaces an OSD's disk with an empty one and declares the old data lost, as an operator would. It
// destroys one replica at a time, and only while all other replicas are complete. It also requires a min_size of at
// least 2, because otherwise the destroyed replica may be the only one that holds an acknowledged write.
func (rf *randomFaults) injectReplace(ctx context.Context, r *rand.Rand) {
	m := rf.watch.NewestMap()
	if m == nil || !rf.replacing.TryLock() {
		return
	}
	defer rf.replacing.Unlock()
	// check the current map rather than the scenario, because a step may have changed min_size
	for pool := range m.Pools() {
		if pool.MinSize <= pool.ReadsNeed() {
			return
		}
	}
	duration := randomDuration(r, 0, 2000)
	s, err := rf.watch.NextSample(ctx)
	names, release := rf.tracker.reserve(rf.tracker.pickHealthy(r, 1, true)...)
	defer release()
	if err != nil || !rf.isHealthy(&s, "") || len(names) == 0 {
		return
	}
	rf.journal.Log("replace the disk of %s", names[0])
	undo := rf.tracker.inject(ctx, []fault.Fault{{Verb: "kill", Side: []string{names[0]}}})
	id := client.Args{"id": names[0][len("osd."):], "yes": "true"}
	// Retry, because the monitors reject the command until the OSD is marked down.
	for rf.operator.command(ctx, "osd lost", id) != nil {
		if lab.Sleep(ctx, 100*time.Millisecond) != nil {
			return // the cleanup at the end of the run restarts the OSD with its old disk
		}
	}
	// Ignore cancellation, because an OSD with a half-replaced disk would not start.
	emptied := rf.tracker.inject(context.WithoutCancel(ctx), []fault.Fault{{Verb: "replace", Side: []string{names[0]}}})
	rf.watch.DiskEmptied(names[0])
	if lab.Sleep(ctx, duration) != nil {
		return
	}
	if err := errors.Join(emptied(ctx), undo(ctx)); err != nil && ctx.Err() == nil {
		rf.journal.Fail("undo replace %s: %v", names[0], err)
	}
}
