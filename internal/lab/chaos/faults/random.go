package faults

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
)

// randomFaults injects random faults.
type randomFaults struct {
	*cluster

	replacing  sync.Mutex // held while an OSD's disk is replaced
	recreating sync.Mutex // held while a pool is created and removed
	crowding   sync.Mutex // held while injectLoad runs extra clients
}

// occurrence is one scheduled random fault. Its start time and its random seed are generated before the run
// starts, so that they depend only on the run's seed. Its choice of daemons, however, also depends on which daemons are
// healthy when it starts.
type occurrence struct {
	kind string
	at   time.Duration
	rand *rand.Rand
}

// randomKinds has an entry for each fault kind in scenario.Kinds that works on real processes. do injects the fault,
// and needs is the fault verb that the target and the machine must support for it.
var randomKinds = map[string]struct {
	needs string
	do    func(*randomFaults, context.Context, *rand.Rand)
}{
	"all": {"kill", (*randomFaults).injectAll},
	"block": {"block", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		port := []string{"cluster.data", "cluster.data", "cluster.control", "cluster.bulk", "public.data"}[r.IntN(5)]
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "block", Port: port}, 500, 15000)
	}},
	"choke":   {"choke", (*randomFaults).injectChoke},
	"churn":   {"out", (*randomFaults).injectChurn},
	"client":  {"kill", (*randomFaults).injectClient},
	"contend": {"kill", (*randomFaults).injectContend},
	"crash":   {"kill", (*randomFaults).injectCrash},
	"cut":     {"cut", (*randomFaults).injectCut},
	"delay":   {"delay", (*randomFaults).injectDelay},
	"disk":    {"stick", (*randomFaults).injectDisk},
	"double":  {"kill", (*randomFaults).injectDouble},
	"eio": {"eio", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "eio"}, 50, 6000)
	}},
	"flap":    {"kill", (*randomFaults).injectFlap},
	"isolate": {"cut", (*randomFaults).injectIsolate},
	"lag":     {"delay", (*randomFaults).injectLag},
	"load":    {"kill", (*randomFaults).injectLoad},
	"mon":     {"kill", (*randomFaults).injectMon},
	"out":     {"out", (*randomFaults).injectOut},
	"pause": {"pause", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "pause"}, 200, 6000)
	}},
	"pool":     {"pool", (*randomFaults).injectPool},
	"purge":    {"kill", (*randomFaults).injectPurge},
	"recreate": {"pool", (*randomFaults).injectRecreate},
	"refuse": {"refuse", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectBetween(ctx, r, fault.Fault{Verb: "refuse"}, 500, 5000)
	}},
	"replace": {"replace", (*randomFaults).injectReplace},
	"replay": {"repeat", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "repeat"}, 500, 6000)
	}},
	"reset": {"refuse", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectBetween(ctx, r, fault.Fault{Verb: "refuse"}, 20, 200)
	}},
	"scrub": {"scrub", (*randomFaults).injectScrub},
	"shrink": {"shrink", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		f := fault.Fault{Verb: "shrink", Way: []string{"", "", "out", "in"}[r.IntN(4)]}
		rf.tracker.injectFor(ctx, f, rf.tracker.pickHealthy(r, 1, r.IntN(5) > 0), randomDuration(r, 500, 15000))
	}},
	"stop": {"stop", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "stop"}, 50, 4000)
	}},
	"twin": {"twin", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "twin"}, 500, 6000)
	}},
	"wall": {"wall", func(rf *randomFaults, ctx context.Context, r *rand.Rand) {
		by := time.Duration(r.IntN(48*3600)-24*3600) * time.Second
		rf.injectOSDs(ctx, r, 1, fault.Fault{Verb: "wall", Delay: by}, 500, 6000)
	}},
}

// planFaults generates all random faults of a run, and sorts them by time.
func planFaults(s *scenario.Scenario, seed uint64) []occurrence {
	var all []occurrence
	for i, f := range s.Faults {
		kind := scenario.KindName(f.Kind)
		r := rand.New(rand.NewPCG(seed, uint64(i)<<32|workload.Hash(kind)))
		for at := time.Duration(0); ; {
			at += time.Duration(r.Int64N(int64(2*f.Every) + 1))
			if at >= time.Duration(s.Seconds)*time.Second {
				break
			}
			all = append(all, occurrence{kind, at, rand.New(rand.NewPCG(r.Uint64(), r.Uint64()))})
		}
	}
	slices.SortStableFunc(all, func(a, b occurrence) int { return cmp.Compare(a.at, b.at) })
	return all
}

// run starts each random fault at its scheduled time.
func (rf *randomFaults) run(ctx context.Context, all []occurrence) {
	for _, s := range all {
		kind, ok := randomKinds[s.kind]
		if !ok || rf.target.Can(kind.needs) != nil {
			continue
		}
		if lab.Sleep(ctx, s.at-rf.clients.Now()) != nil || ctx.Err() != nil {
			return
		}
		rf.background.Go(func() { kind.do(rf, ctx, s.rand) })
	}
}

func randomDuration(r *rand.Rand, low, high int) time.Duration {
	return time.Duration(low+r.IntN(high-low+1)) * time.Millisecond
}

func (rf *randomFaults) injectOSDs(ctx context.Context, r *rand.Rand, n int, f fault.Fault, low, high int) {
	rf.tracker.injectFor(ctx, f, rf.tracker.pickHealthy(r, n, true), randomDuration(r, low, high))
}

// injectCrash kills an OSD at a random time. If the target supports it, half of the time the OSD instead crashes as
// soon as one of its PGs enters a certain state, which puts the crash in the middle of peering, activation, recovery or
// backfill.
func (rf *randomFaults) injectCrash(ctx context.Context, r *rand.Rand) {
	f := fault.Fault{Verb: "kill"}
	if r.IntN(2) == 0 && rf.target.Can("point") == nil {
		points := []string{"peering", "activating", "backfilling", "recovering"}
		f = fault.Fault{Verb: "point", Text: points[r.IntN(len(points))]}
	}
	rf.injectOSDs(ctx, r, 1, f, 50, 8000)
}

func (rf *randomFaults) injectAll(ctx context.Context, r *rand.Rand) {
	rf.tracker.injectFor(ctx, fault.Fault{Verb: "kill"}, rf.tracker.untouchedOSDs(), randomDuration(r, 100, 2000))
}

func (rf *randomFaults) injectFlap(ctx context.Context, r *rand.Rand) {
	names, release := rf.tracker.reserve(rf.tracker.pickHealthy(r, 1, true)...)
	defer release()
	for range 2 {
		rf.tracker.injectReserved(ctx, fault.Fault{Verb: "kill"}, names, randomDuration(r, 20, 300))
	}
}

// injectDouble kills two OSDs, the second one up to a second after the first. The second victim may be the OSD that has
// just taken over PGs from the first.
func (rf *randomFaults) injectDouble(ctx context.Context, r *rand.Rand) {
	names := rf.tracker.pickHealthy(r, 2, true)
	for i, name := range names {
		delay, duration := time.Duration(i)*randomDuration(r, 0, 1000), randomDuration(r, 50, 6000)
		include, ok := rf.tracker.excludeIfHealthy(name)
		if !ok {
			continue
		}
		rf.background.Go(func() {
			defer include()
			if lab.Sleep(ctx, delay) == nil {
				rf.tracker.injectReserved(ctx, fault.Fault{Verb: "kill"}, []string{name}, duration)
			}
		})
	}
}

// injectBetween injects a network fault on the link between two randomly chosen OSDs.
func (rf *randomFaults) injectBetween(ctx context.Context, r *rand.Rand, f fault.Fault, low, high int) {
	names := rf.tracker.pickHealthy(r, 2, true)
	if len(names) == 2 {
		f.From = names[1:]
		rf.tracker.injectFor(ctx, f, names[:1], randomDuration(r, low, high))
	}
}

func (rf *randomFaults) injectDelay(ctx context.Context, r *rand.Rand) {
	rf.injectBetween(ctx, r, fault.Fault{Verb: "delay", Way: "out", Delay: randomDuration(r, 5, 1500)}, 500, 5000)
}

// injectIsolate partitions a primary from everything except the clients, by dropping or rejecting packets, and marks it
// down. The primary must not return stale values to clients that have an old map. Half of the time, the PG's other
// replicas are restarted while the primary's lease is still valid, and they must still honor the lease afterwards.
func (rf *randomFaults) injectIsolate(ctx context.Context, r *rand.Rand) {
	pg := rf.watch.PGs()[r.IntN(len(rf.watch.PGs()))]
	f := fault.Fault{Verb: []string{"cut", "cut", "refuse"}[r.IntN(3)]}
	if rf.target.Can(f.Verb) != nil { // a lab without a packet filter can only drop messages
		f.Verb = "cut"
	}
	restart, duration := r.IntN(2) == 0, randomDuration(r, 1500, 5000)
	acting := actingNames(rf.watch.NewestMap(), pg)
	names, release := rf.tracker.reserve(rf.tracker.pickHealthy(r, 1, true, acting[:min(1, len(acting))]...)...)
	defer release()
	if len(names) == 0 {
		return
	}
	f.From = rf.tracker.otherDaemons(names[0], "")
	rf.background.Go(func() {
		if lab.Sleep(ctx, 100*time.Millisecond) == nil {
			_ = rf.operator.command(ctx, "osd down", client.Args{"id": names[0][len("osd."):]})
		}
	})
	for _, other := range acting {
		delay, away := randomDuration(r, 100, 400), randomDuration(r, 30, 400)
		if !restart || other == names[0] {
			continue
		}
		if include, ok := rf.tracker.excludeIfHealthy(other); ok {
			rf.background.Go(func() {
				defer include()
				if lab.Sleep(ctx, delay) == nil {
					rf.tracker.injectReserved(ctx, fault.Fault{Verb: "kill"}, []string{other}, away)
				}
			})
		}
	}
	rf.tracker.injectReserved(ctx, f, names, duration)
}

func (rf *randomFaults) injectDisk(ctx context.Context, r *rand.Rand) {
	f := fault.Fault{Verb: "stick"}
	if r.IntN(2) == 0 {
		f = fault.Fault{Verb: "slow", Delay: randomDuration(r, 20, 400)}
	}
	rf.tracker.injectFor(ctx, f, rf.tracker.pickHealthy(r, 1, true), randomDuration(r, 500, 5000))
}

// injectMon kills a monitor, pauses it, partitions it from the others, makes its disk hang, or makes it the leader.
// Half of the time, it targets the current leader.
func (rf *randomFaults) injectMon(ctx context.Context, r *rand.Rand) {
	f := fault.Fault{Verb: []string{"kill", "pause", "cut", "stick", "transfer"}[r.IntN(5)]}
	var wanted []string
	if r.IntN(2) == 0 {
		l, _ := rf.layout(r) // ignore the error: only the leader is needed, not the daemon list
		wanted = l.Select(scenario.Selector{Kind: scenario.Leader})
	}
	duration := randomDuration(r, 300, 6000)
	names := rf.tracker.pickHealthy(r, 1, false, wanted...)
	switch {
	case len(names) == 0:
		return
	case f.Verb == "transfer":
		rf.journal.Log("transfer leadership to %s", names[0])
		_ = rf.operator.command(ctx, "mon transfer", client.Args{"name": strings.TrimPrefix(names[0], "mon.")})
		return
	case rf.target.Can(f.Verb) != nil:
		f.Verb = "pause"
	case f.Verb == "cut":
		f.From = rf.tracker.otherDaemons(names[0], "mon.")
	}
	include, ok := rf.tracker.excludeIfHealthy(names[0])
	if !ok {
		return
	}
	defer include()
	rf.tracker.injectReserved(ctx, f, names, duration)
}

func (rf *randomFaults) injectClient(ctx context.Context, r *rand.Rand) {
	u := rf.clients.Clients()[r.IntN(len(rf.clients.Clients()))]
	rf.journal.Log("kill client %s", u.Name())
	u.Kill()
	if lab.Sleep(ctx, randomDuration(r, 10, 1000)) == nil {
		if err := u.Restart(ctx); err != nil && ctx.Err() == nil {
			rf.journal.Log("client %s: %v", u.Name(), err)
		}
	}
}

func (rf *randomFaults) injectScrub(ctx context.Context, r *rand.Rand) {
	limited, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	_, _ = rf.operator.client.PGCommand(limited, rf.watch.PGs()[r.IntN(len(rf.watch.PGs()))], []string{"pg scrub", "pg deep-scrub"}[r.IntN(2)], nil)
}
