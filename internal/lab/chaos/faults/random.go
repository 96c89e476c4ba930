package faults

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// striker injects random faults.
type striker struct {
	*cluster

	replacing  sync.Mutex // held while an OSD's disk is replaced
	recreating sync.Mutex // held while a pool is created and removed
	crowding   sync.Mutex // held while strikeLoad runs extra clients
}

// strike is one scheduled occurrence of a random fault. Its start time and its random seed are generated before the run
// starts, so that they depend only on the run's seed. Its choice of daemons, however, also depends on which daemons are
// healthy when it starts.
type strike struct {
	kind string
	at   time.Duration
	rand *rand.Rand
}

// randomKinds has an entry for each fault kind in scenario.Kinds that works on real processes. do injects the fault,
// and needs is the fault verb that the target and the machine must support for it.
var randomKinds = map[string]struct {
	needs string
	do    func(*striker, context.Context, *rand.Rand)
}{
	"all": {"kill", (*striker).strikeAll},
	"block": {"block", func(st *striker, ctx context.Context, r *rand.Rand) {
		port := []string{"cluster.data", "cluster.data", "cluster.control", "cluster.bulk", "public.data"}[r.IntN(5)]
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "block", Text: port}, 500, 15000)
	}},
	"choke":   {"choke", (*striker).strikeChoke},
	"churn":   {"out", (*striker).strikeChurn},
	"client":  {"kill", (*striker).strikeClient},
	"contend": {"kill", (*striker).strikeContend},
	"crash":   {"kill", (*striker).strikeCrash},
	"cut":     {"cut", (*striker).strikeCut},
	"delay":   {"delay", (*striker).strikeDelay},
	"disk":    {"stick", (*striker).strikeDisk},
	"double":  {"kill", (*striker).strikeDouble},
	"eio": {"eio", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "eio"}, 50, 6000)
	}},
	"flap":    {"kill", (*striker).strikeFlap},
	"isolate": {"cut", (*striker).strikeIsolate},
	"lag":     {"delay", (*striker).strikeLag},
	"load":    {"kill", (*striker).strikeLoad},
	"mon":     {"kill", (*striker).strikeMon},
	"out":     {"out", (*striker).strikeOut},
	"pause": {"pause", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "pause"}, 200, 6000)
	}},
	"pool":     {"pool", (*striker).strikePool},
	"purge":    {"kill", (*striker).strikePurge},
	"recreate": {"pool", (*striker).strikeRecreate},
	"refuse": {"refuse", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeBetween(ctx, r, targets.Fault{Verb: "refuse"}, 500, 5000)
	}},
	"replace": {"replace", (*striker).strikeReplace},
	"replay": {"repeat", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "repeat"}, 500, 6000)
	}},
	"reset": {"refuse", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeBetween(ctx, r, targets.Fault{Verb: "refuse"}, 20, 200)
	}},
	"scrub": {"scrub", (*striker).strikeScrub},
	"shrink": {"shrink", func(st *striker, ctx context.Context, r *rand.Rand) {
		f := targets.Fault{Verb: "shrink", Way: []string{"", "", "out", "in"}[r.IntN(4)]}
		st.injector.injectFor(ctx, f, st.injector.pickHealthy(r, 1, r.IntN(5) > 0), randomDuration(r, 500, 15000))
	}},
	"stop": {"stop", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "stop"}, 50, 4000)
	}},
	"twin": {"twin", func(st *striker, ctx context.Context, r *rand.Rand) {
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "twin"}, 500, 6000)
	}},
	"wall": {"wall", func(st *striker, ctx context.Context, r *rand.Rand) {
		by := time.Duration(r.IntN(48*3600)-24*3600) * time.Second
		st.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "wall", By: by}, 500, 6000)
	}},
}

// planStrikes generates all random faults of a run, and sorts them by time.
func planStrikes(s *scenario.Scenario, seed uint64) []strike {
	var all []strike
	for i, f := range s.Faults {
		kind := scenario.KindName(f.Kind)
		r := rand.New(rand.NewPCG(seed, uint64(i)<<32|workload.Hash(kind)))
		for at := time.Duration(0); ; {
			at += time.Duration(r.Int64N(int64(2*f.Every) + 1))
			if at >= time.Duration(s.Seconds)*time.Second {
				break
			}
			all = append(all, strike{kind, at, rand.New(rand.NewPCG(r.Uint64(), r.Uint64()))})
		}
	}
	slices.SortStableFunc(all, func(a, b strike) int { return cmp.Compare(a.at, b.at) })
	return all
}

// runStrikes starts each random fault at its scheduled time.
func (st *striker) runStrikes(ctx context.Context, all []strike) {
	for _, s := range all {
		kind, ok := randomKinds[s.kind]
		if !ok || st.target.Can(kind.needs) != nil {
			continue
		}
		if lab.Sleep(ctx, s.at-st.clients.Now()) != nil || ctx.Err() != nil {
			return
		}
		st.background.Go(func() { kind.do(st, ctx, s.rand) })
	}
}

func randomDuration(r *rand.Rand, low, high int) time.Duration {
	return time.Duration(low+r.IntN(high-low+1)) * time.Millisecond
}

func (st *striker) strikeOSDs(ctx context.Context, r *rand.Rand, n int, f targets.Fault, low, high int) {
	st.injector.injectFor(ctx, f, st.injector.pickHealthy(r, n, true), randomDuration(r, low, high))
}

// strikeCrash kills an OSD at a random time. If the target supports it, half of the time the OSD instead crashes as
// soon as one of its PGs enters a certain state, which puts the crash in the middle of peering, activation, recovery or
// backfill.
func (st *striker) strikeCrash(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: "kill"}
	if r.IntN(2) == 0 && st.target.Can("point") == nil {
		points := []string{"peering", "activating", "backfilling", "recovering"}
		f = targets.Fault{Verb: "point", Text: points[r.IntN(len(points))]}
	}
	st.strikeOSDs(ctx, r, 1, f, 50, 8000)
}

func (st *striker) strikeAll(ctx context.Context, r *rand.Rand) {
	st.injector.injectFor(ctx, targets.Fault{Verb: "kill"}, st.injector.untouchedOSDs(), randomDuration(r, 100, 2000))
}

func (st *striker) strikeFlap(ctx context.Context, r *rand.Rand) {
	names, release := st.injector.reserve(st.injector.pickHealthy(r, 1, true)...)
	defer release()
	for range 2 {
		st.injector.injectReserved(ctx, targets.Fault{Verb: "kill"}, names, randomDuration(r, 20, 300))
	}
}

// strikeDouble kills two OSDs, the second one up to a second after the first. The second victim may be the OSD that has
// just taken over PGs from the first.
func (st *striker) strikeDouble(ctx context.Context, r *rand.Rand) {
	names := st.injector.pickHealthy(r, 2, true)
	for i, name := range names {
		delay, duration := time.Duration(i)*randomDuration(r, 0, 1000), randomDuration(r, 50, 6000)
		include, ok := st.injector.excludeIfHealthy(name)
		if !ok {
			continue
		}
		st.background.Go(func() {
			defer include()
			if lab.Sleep(ctx, delay) == nil {
				st.injector.injectReserved(ctx, targets.Fault{Verb: "kill"}, []string{name}, duration)
			}
		})
	}
}

// strikeBetween injects a network fault on the link between two randomly chosen OSDs.
func (st *striker) strikeBetween(ctx context.Context, r *rand.Rand, f targets.Fault, low, high int) {
	names := st.injector.pickHealthy(r, 2, true)
	if len(names) == 2 {
		f.From = names[1:]
		st.injector.injectFor(ctx, f, names[:1], randomDuration(r, low, high))
	}
}

func (st *striker) strikeDelay(ctx context.Context, r *rand.Rand) {
	st.strikeBetween(ctx, r, targets.Fault{Verb: "delay", Way: "out", By: randomDuration(r, 5, 1500)}, 500, 5000)
}

// strikeIsolate partitions a primary from everything except the clients, by dropping or rejecting packets, and marks it
// down. The primary must not return stale values to clients that have an old map. Half of the time, the PG's other
// replicas are restarted while the primary's lease is still valid, and they must still honor the lease afterwards.
func (st *striker) strikeIsolate(ctx context.Context, r *rand.Rand) {
	pg := st.watch.PGs()[r.IntN(len(st.watch.PGs()))]
	f := targets.Fault{Verb: []string{"cut", "cut", "refuse"}[r.IntN(3)]}
	if st.target.Can(f.Verb) != nil { // a lab without a packet filter can only drop messages
		f.Verb = "cut"
	}
	restart, duration := r.IntN(2) == 0, randomDuration(r, 1500, 5000)
	acting := actingNames(st.watch.NewestMap(), pg)
	names, release := st.injector.reserve(st.injector.pickHealthy(r, 1, true, acting[:min(1, len(acting))]...)...)
	defer release()
	if len(names) == 0 {
		return
	}
	f.From = st.injector.otherDaemons(names[0], "")
	st.background.Go(func() {
		if lab.Sleep(ctx, 100*time.Millisecond) == nil {
			_ = st.operator.command(ctx, "osd down", client.Args{"id": names[0][len("osd."):]})
		}
	})
	for _, other := range acting {
		delay, away := randomDuration(r, 100, 400), randomDuration(r, 30, 400)
		if !restart || other == names[0] {
			continue
		}
		if include, ok := st.injector.excludeIfHealthy(other); ok {
			st.background.Go(func() {
				defer include()
				if lab.Sleep(ctx, delay) == nil {
					st.injector.injectReserved(ctx, targets.Fault{Verb: "kill"}, []string{other}, away)
				}
			})
		}
	}
	st.injector.injectReserved(ctx, f, names, duration)
}

func (st *striker) strikeDisk(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: "stick"}
	if r.IntN(2) == 0 {
		f = targets.Fault{Verb: "slow", By: randomDuration(r, 20, 400)}
	}
	st.injector.injectFor(ctx, f, st.injector.pickHealthy(r, 1, true), randomDuration(r, 500, 5000))
}

// strikeMon kills a monitor, pauses it, partitions it from the others, makes its disk hang, or makes it the leader.
// Half of the time, it targets the current leader.
func (st *striker) strikeMon(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: []string{"kill", "pause", "cut", "stick", "transfer"}[r.IntN(5)]}
	var wanted []string
	if r.IntN(2) == 0 {
		l, _ := st.layout(r) // ignore the error: only the leader is needed, not the daemon list
		wanted = l.Select(scenario.Selector{Kind: scenario.Leader})
	}
	duration := randomDuration(r, 300, 6000)
	names := st.injector.pickHealthy(r, 1, false, wanted...)
	switch {
	case len(names) == 0:
		return
	case f.Verb == "transfer":
		st.journal.Log("transfer leadership to %s", names[0])
		_ = st.operator.command(ctx, "mon transfer", client.Args{"name": strings.TrimPrefix(names[0], "mon.")})
		return
	case st.target.Can(f.Verb) != nil:
		f.Verb = "pause"
	case f.Verb == "cut":
		f.From = st.injector.otherDaemons(names[0], "mon.")
	}
	include, ok := st.injector.excludeIfHealthy(names[0])
	if !ok {
		return
	}
	defer include()
	st.injector.injectReserved(ctx, f, names, duration)
}

func (st *striker) strikeClient(ctx context.Context, r *rand.Rand) {
	u := st.clients.Clients()[r.IntN(len(st.clients.Clients()))]
	st.journal.Log("kill client %s", u.Name())
	u.Kill()
	if lab.Sleep(ctx, randomDuration(r, 10, 1000)) == nil {
		if err := u.Restart(ctx); err != nil && ctx.Err() == nil {
			st.journal.Log("client %s: %v", u.Name(), err)
		}
	}
}

func (st *striker) strikeScrub(ctx context.Context, r *rand.Rand) {
	limited, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	_, _ = st.operator.client.PGCommand(limited, st.watch.PGs()[r.IntN(len(st.watch.PGs()))], []string{"pg scrub", "pg deep-scrub"}[r.IntN(2)], nil)
}
