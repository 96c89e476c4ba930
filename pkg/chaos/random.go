package chaos

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"zeph/pkg/chaos/targets"
	"zeph/pkg/chaos/workload"
	"zeph/pkg/client"
	"zeph/pkg/lab"
	"zeph/pkg/scenario"
)

// strike is a random fault. Its time and the seed of its random numbers are drawn before the run begins, so that they
// depend only on the run's seed. Its victims also depend on which daemons are healthy at that time.
type strike struct {
	kind string
	at   time.Duration
	rand *rand.Rand
}

// randomKinds are the kinds of random faults for real processes. A target can inject a kind if it has the verb that the
// kind needs.
var randomKinds = map[string]struct {
	needs string
	do    func(*breaker, context.Context, *rand.Rand)
}{
	"all": {"kill", (*breaker).strikeAll},
	"block": {"block", func(b *breaker, ctx context.Context, r *rand.Rand) {
		port := []string{"cluster.data", "cluster.data", "cluster.control", "cluster.bulk", "public.data"}[r.IntN(5)]
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "block", Text: port}, 500, 15000)
	}},
	"choke":  {"choke", (*breaker).strikeChoke},
	"churn":  {"out", (*breaker).strikeChurn},
	"client": {"kill", (*breaker).strikeClient},
	"crash":  {"kill", (*breaker).strikeCrash},
	"cut":    {"cut", (*breaker).strikeCut},
	"delay":  {"delay", (*breaker).strikeDelay},
	"disk":   {"stick", (*breaker).strikeDisk},
	"double": {"kill", (*breaker).strikeDouble},
	"eio": {"eio", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "eio"}, 50, 6000)
	}},
	"flap":    {"kill", (*breaker).strikeFlap},
	"isolate": {"cut", (*breaker).strikeIsolate},
	"load":    {"kill", (*breaker).strikeLoad},
	"mon":     {"kill", (*breaker).strikeMon},
	"out":     {"out", (*breaker).strikeOut},
	"pause": {"pause", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "pause"}, 200, 6000)
	}},
	"pool":     {"pool", (*breaker).strikePool},
	"purge":    {"kill", (*breaker).strikePurge},
	"recreate": {"pool", (*breaker).strikeRecreate},
	"refuse": {"refuse", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeBetween(ctx, r, targets.Fault{Verb: "refuse"}, 500, 5000)
	}},
	"replace": {"replace", (*breaker).strikeReplace},
	"replay": {"repeat", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "repeat"}, 500, 6000)
	}},
	"reset": {"refuse", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeBetween(ctx, r, targets.Fault{Verb: "refuse"}, 20, 200)
	}},
	"scrub": {"scrub", (*breaker).strikeScrub},
	"shrink": {"shrink", func(b *breaker, ctx context.Context, r *rand.Rand) {
		f := targets.Fault{Verb: "shrink", Way: []string{"", "", "out", "in"}[r.IntN(4)]}
		b.strikeWith(ctx, f, b.pickHealthy(r, 1, r.IntN(5) > 0), randomDuration(r, 500, 15000))
	}},
	"stop": {"stop", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "stop"}, 50, 4000)
	}},
	"twin": {"twin", func(b *breaker, ctx context.Context, r *rand.Rand) {
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "twin"}, 500, 6000)
	}},
	"wall": {"wall", func(b *breaker, ctx context.Context, r *rand.Rand) {
		by := time.Duration(r.IntN(48*3600)-24*3600) * time.Second
		b.strikeOSDs(ctx, r, 1, targets.Fault{Verb: "wall", By: by}, 500, 6000)
	}},
}

// planStrikes draws all strikes of a run, and sorts them by time.
func planStrikes(s *scenario.Scenario, seed uint64) []strike {
	var all []strike
	for i, f := range s.Faults {
		r := rand.New(rand.NewPCG(seed, uint64(i)<<32|workload.Hash(f.Kind)))
		for at := time.Duration(0); ; {
			at += time.Duration(r.Int64N(int64(2*f.Every) + 1))
			if at >= time.Duration(s.Seconds)*time.Second {
				break
			}
			all = append(all, strike{f.Kind, at, rand.New(rand.NewPCG(r.Uint64(), r.Uint64()))})
		}
	}
	slices.SortStableFunc(all, func(a, b strike) int { return cmp.Compare(a.at, b.at) })
	return all
}

// runStrikes starts each strike at its time.
func (b *breaker) runStrikes(ctx context.Context, all []strike) {
	for _, s := range all {
		kind, ok := randomKinds[s.kind]
		if !ok || b.target.Can(kind.needs) != nil {
			continue
		}
		if lab.Sleep(ctx, s.at-b.clients.Now()) != nil {
			return
		}
		b.background.Go(func() { kind.do(b, ctx, s.rand) })
	}
}

// maxBroken is how many OSDs random faults may break at a time. With three copies and min_size 2, some PGs then have to
// wait, but none may give a wrong answer.
const maxBroken = 2

// pickHealthy returns up to n running daemons without a fault: OSDs, or monitors as long as a majority stays healthy.
// Wanted daemons come first.
func (b *breaker) pickHealthy(r *rand.Rand, n int, osds bool, wanted ...string) []string {
	daemons, err := b.target.Daemons(context.Background())
	if err != nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var names []string
	broken, total := 0, 0
	for i := range daemons {
		d := &daemons[i]
		switch {
		case d.IsOSD() != osds:
			continue
		case d.State == targets.Running && b.isUntouched(d.Name):
			names = append(names, d.Name)
		default:
			broken++
		}
		total++
	}
	allowed := maxBroken
	if !osds {
		allowed = (total - 1) / 2
	}
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(wanted, b) - slices.Index(wanted, a) })
	return names[:max(0, min(n, allowed-broken, len(names)))]
}

func randomDuration(r *rand.Rand, low, high int) time.Duration {
	return time.Duration(low+r.IntN(high-low+1)) * time.Millisecond
}

// strikeWith injects a fault into daemons, and undoes it after a while.
func (b *breaker) strikeWith(ctx context.Context, f targets.Fault, names []string, duration time.Duration) {
	if len(names) == 0 {
		return
	}
	var faults []targets.Fault
	for _, name := range names {
		f.Daemon = name
		faults = append(faults, f)
	}
	b.log("%s %v for %v", f.Verb, names, duration)
	undo := b.inject(ctx, faults)
	if lab.Sleep(ctx, duration) != nil {
		return
	}
	if err := undo(ctx); err != nil && ctx.Err() == nil {
		b.fail("undo %s %v: %v", f.Verb, names, err)
	}
}

func (b *breaker) strikeOSDs(ctx context.Context, r *rand.Rand, n int, f targets.Fault, low, high int) {
	b.strikeWith(ctx, f, b.pickHealthy(r, n, true), randomDuration(r, low, high))
}

// strikeCrash kills an OSD at a random time. If the target supports it, every other time the OSD instead crashes as
// soon as one of its PGs gets a certain state. So it crashes in the middle of peering, activation, recovery or
// backfill.
func (b *breaker) strikeCrash(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: "kill"}
	if points := []string{"peering", "activating", "backfilling", "recovering"}; r.IntN(2) == 0 && b.target.Can("point") == nil {
		f = targets.Fault{Verb: "point", Text: points[r.IntN(len(points))]}
	}
	b.strikeOSDs(ctx, r, 1, f, 50, 8000)
}

func (b *breaker) strikeAll(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 100, 2000)
	var names []string
	for _, name := range b.daemonNames() {
		b.mu.Lock()
		healthy := b.isUntouched(name)
		b.mu.Unlock()
		if healthy && name[:4] == "osd." {
			names = append(names, name)
		}
	}
	b.strikeWith(ctx, targets.Fault{Verb: "kill"}, names, duration)
}

func (b *breaker) strikeFlap(ctx context.Context, r *rand.Rand) {
	names := b.pickHealthy(r, 1, true)
	for range 2 {
		b.strikeWith(ctx, targets.Fault{Verb: "kill"}, names, randomDuration(r, 20, 300))
	}
}

// strikeDouble kills two OSDs, the second one up to a second after the first. The second may be the one that has just
// taken over.
func (b *breaker) strikeDouble(ctx context.Context, r *rand.Rand) {
	names := b.pickHealthy(r, 2, true)
	for i, name := range names {
		delay, duration := time.Duration(i)*randomDuration(r, 0, 1000), randomDuration(r, 50, 6000)
		include := b.exclude(name)
		b.background.Go(func() {
			defer include()
			if lab.Sleep(ctx, delay) == nil {
				b.strikeWith(ctx, targets.Fault{Verb: "kill"}, []string{name}, duration)
			}
		})
	}
}

// strikeBetween injects a fault between two OSDs.
func (b *breaker) strikeBetween(ctx context.Context, r *rand.Rand, f targets.Fault, low, high int) {
	names := b.pickHealthy(r, 2, true)
	if len(names) == 2 {
		f.From = names[1:]
		b.strikeWith(ctx, f, names[:1], randomDuration(r, low, high))
	}
}

func (b *breaker) strikeDelay(ctx context.Context, r *rand.Rand) {
	b.strikeBetween(ctx, r, targets.Fault{Verb: "delay", Way: "out", By: randomDuration(r, 5, 1500)}, 500, 5000)
}

// strikeIsolate cuts a primary off from everything except the clients, by dropping or refusing packets, and has it
// marked down. The primary must not return old values to clients that have an old map. Every other time, the OSDs with
// copies of its PG restart within its lease: they must not forget that they granted it.
func (b *breaker) strikeIsolate(ctx context.Context, r *rand.Rand) {
	pg := b.watch.PGs()[r.IntN(len(b.watch.PGs()))]
	f := targets.Fault{Verb: []string{"cut", "cut", "refuse"}[r.IntN(3)]}
	restart, duration := r.IntN(2) == 0, randomDuration(r, 1500, 5000)
	acting := actingNames(b.watch.NewestMap(), pg)
	names := b.pickHealthy(r, 1, true, acting[:min(1, len(acting))]...)
	if len(names) == 0 {
		return
	}
	f.From = b.otherDaemons(names[0], "")
	b.background.Go(func() {
		if lab.Sleep(ctx, 100*time.Millisecond) == nil {
			_ = b.command(ctx, "osd down", client.Args{"id": names[0][len("osd."):]})
		}
	})
	for _, other := range acting {
		delay, away := randomDuration(r, 100, 400), randomDuration(r, 30, 400)
		if !restart || other == names[0] {
			continue
		}
		if include, ok := b.excludeIfHealthy(other); ok {
			b.background.Go(func() {
				defer include()
				if lab.Sleep(ctx, delay) == nil {
					b.strikeWith(ctx, targets.Fault{Verb: "kill"}, []string{other}, away)
				}
			})
		}
	}
	b.strikeWith(ctx, f, names, duration)
}

func (b *breaker) strikeDisk(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: "stick"}
	if r.IntN(2) == 0 {
		f = targets.Fault{Verb: "slow", By: randomDuration(r, 20, 400)}
	}
	b.strikeWith(ctx, f, b.pickHealthy(r, 1, true), randomDuration(r, 500, 5000))
}

// strikeMon kills a monitor, pauses it, cuts it off from the others, makes its disk hang, or makes it the leader. Every
// other time the victim is the leading monitor.
func (b *breaker) strikeMon(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: []string{"kill", "pause", "cut", "stick", "transfer"}[r.IntN(5)]}
	var wanted []string
	if r.IntN(2) == 0 {
		wanted = b.layout().Select(scenario.Selector{Kind: scenario.Leader})
	}
	duration := randomDuration(r, 300, 6000)
	names := b.pickHealthy(r, 1, false, wanted...)
	switch {
	case len(names) == 0:
		return
	case f.Verb == "transfer":
		b.log("transfer leadership to %s", names[0])
		_ = b.command(ctx, "mon transfer", client.Args{"name": strings.TrimPrefix(names[0], "mon.")})
		return
	case b.target.Can(f.Verb) != nil:
		f.Verb = "pause"
	case f.Verb == "cut":
		f.From = b.otherDaemons(names[0], "mon.")
	}
	defer b.exclude(names[0])()
	b.strikeWith(ctx, f, names, duration)
	if f.Verb != "stick" || ctx.Err() != nil {
		return
	}
	if err := b.target.Undo(ctx, targets.Fault{Verb: "kill", Daemon: names[0]}); err != nil && ctx.Err() == nil { // it may have exited because of the hanging disk
		b.fail("undo stick %s: %v", names[0], err)
	}
}

func (b *breaker) strikeClient(ctx context.Context, r *rand.Rand) {
	u := b.clients.Clients()[r.IntN(len(b.clients.Clients()))]
	b.log("kill client %s", u.Name())
	u.Kill()
	if lab.Sleep(ctx, randomDuration(r, 10, 1000)) == nil {
		if err := u.Restart(ctx); err != nil && ctx.Err() == nil {
			b.log("client %s: %v", u.Name(), err)
		}
	}
}

func (b *breaker) strikeScrub(ctx context.Context, r *rand.Rand) {
	limited, cancel := context.WithTimeout(ctx, targets.OpTimeout)
	defer cancel()
	_, _ = b.operator.PGCommand(limited, b.watch.PGs()[r.IntN(len(b.watch.PGs()))], []string{"pg scrub", "pg deep-scrub"}[r.IntN(2)], nil)
}
