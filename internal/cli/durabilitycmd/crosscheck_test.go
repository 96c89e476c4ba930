package durabilitycmd

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/durability"
	"zeph/internal/sim/scenario"
)

var wantedLosses = flag.Int("losses", 0, "TestCrossCheck simulates each pool until this many runs have lost data")

// A simulated run stands for a year. osd_recovery_max_bytes makes a rebuild take much longer than peering. Slow disks
// would not, because peering would queue behind the rebuild.
const (
	runSeconds = 60
	shardSize  = 128 << 10
	maxBytes   = "64K"
	// A failed disk is replaced after this long, when its data has usually been rebuilt elsewhere.
	replaceSeconds = 15
	outageSeconds  = 10
)

// crossCheck is a cluster with one OSD per host, and the rates at which things fail in it.
type crossCheck struct {
	name                         string
	hosts, pgs, k, size, minSize int
	// The objects that exist from the start. Without any, a client writes small ones throughout the run.
	objects           int
	downOut           float64 // seconds
	failures, outages float64 // per host and run
}

// TestCrossCheck compares the probability of loss with how often the real code loses data in the simulator.
// docs/internals/validation.md describes the method and has the results.
func TestCrossCheck(t *testing.T) {
	if *wantedLosses == 0 {
		t.Skip("takes minutes; run make check-durability")
	}
	for _, c := range []crossCheck{
		{"replicas", 8, 16, 1, 3, 2, 192, 2, 0.9, 0},
		{"erasure", 9, 8, 4, 6, 5, 96, 2, 0.5, 0},
		{"min_size 1", 6, 8, 1, 2, 1, 0, 12, 0.2, 1.1},
	} {
		t.Run(c.name, func(t *testing.T) {
			predicted, runs, losses := c.predict(t), 0, 0
			for ; losses < *wantedLosses && runs < 15**wantedLosses; runs++ {
				if c.loses(t, uint64(runs+1)) {
					losses++
				}
			}
			p := float64(losses) / float64(runs)
			t.Logf("%d losses in %d runs: %.0f ± %.0f %% simulated, %.0f %% predicted, ratio %.2f",
				losses, runs, 100*p, 196*math.Sqrt(p*(1-p)/float64(runs)), 100*predicted, predicted/p)
			within(t, "simulated probability", p, 0.1, 0.4)
			within(t, "predicted probability", predicted, p/2, p*2)
		})
	}
}

// predict asks zeph durability about the same cluster, with all times and the amount of data stretched to a year.
func (c crossCheck) predict(t *testing.T) float64 {
	stretch := durability.Year.Seconds() / runSeconds
	pool, load := fmt.Sprint(c.size), idleLoad
	if c.k > 1 {
		pool = fmt.Sprintf("%d+%d", c.k, c.size-c.k)
	}
	if c.outages > 0 {
		load = fmt.Sprintf("%s --host-outages %g --downtime %.0fs", lightLoad, c.outages, outageSeconds*stretch)
	}
	line := fmt.Sprintf("--topology hosts=%d --pool %s --min-size %d --pg-num %d --disk nvme --recovery-max-bytes %s --disk-size %.0f --fill 100%% --afr %g%% --down-out %.0fs --load %s",
		c.hosts, pool, c.minSize, c.pgs, maxBytes, float64(max(1, c.objects*shardSize*c.size/c.hosts))*stretch, 100*c.failures, c.downOut*stretch, load)
	p := pools(t, line)[0]
	t.Logf("zeph durability %s\na rebuild takes %.1f s of a run. %s", line, p.Rebuild/stretch, p.Summary)
	return *p.Loss
}

// steps returns the failures of one run. They arrive at random, except that a host that is down does not fail again.
// Nothing can be lost before the first failure or after the last, so the run leaves that time out.
func (c crossCheck) steps(seed uint64) string {
	type step struct {
		at   float64
		text string
	}
	var all []step
	r, first, last := rand.New(rand.NewPCG(seed, 0)), float64(runSeconds), 0.0
	wait := func() float64 { return r.ExpFloat64() * runSeconds / (c.failures + c.outages) }
	for osd := range c.hosts {
		add := func(at float64, verb string) { all = append(all, step{at, fmt.Sprintf("do: %s, osd: %d", verb, osd)}) }
		for at := wait(); at < runSeconds; at += wait() {
			first, last = min(first, at), max(last, at)
			if add(at, "kill"); r.Float64()*(c.failures+c.outages) < c.outages {
				at += outageSeconds
			} else {
				at += replaceSeconds
				add(at, "lose") // the OSD returns with an empty disk
			}
			add(at, "start")
		}
	}
	all = append(all, step{first, "do: wait"})
	slices.SortStableFunc(all, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	var text strings.Builder
	for _, s := range all {
		fmt.Fprintf(&text, "  - {at: %v, %s}\n", time.Duration(1000*(1+max(0, min(s.at, last+0.1)-first)))*time.Millisecond, s.text)
	}
	return text.String()
}

// loses simulates one run, and reports whether it has lost an acknowledged write or left a PG unable to recover.
func (c crossCheck) loses(t *testing.T, seed uint64) bool {
	code, data := "", "workload: {writers: 1, readers: 0, lanes: 4, objects: 32, rate: 12}"
	if c.k > 1 {
		code = fmt.Sprint(", k: ", c.k)
	}
	if c.objects > 0 {
		data = fmt.Sprintf("workload: {writers: 0, readers: 0}\ndata: {objects: %d, size: %d}", c.objects, c.k*shardSize)
	}
	// Fewer heartbeats and leases make the run cheaper. A killed OSD is still noticed at once, because it refuses connections.
	s, err := scenario.Parse(c.name, fmt.Appendf(nil, `
cluster: {mons: 1, osds: %d, pg_num: %d, size: %d, min_size: %d%s, read_lease_interval: 2s}
hardware: {disk: nvme}
%s
settings: {mon_osd_down_out_interval: %gs, mon_osd_max_auto_out_ratio: 1, osd_recovery_max_bytes: %s,
  osd_heartbeat_interval: 3s, osd_heartbeat_grace: 12s}
steps:
%s`, c.hosts, c.pgs, c.size, c.minSize, code, data, c.downOut, maxBytes, c.steps(seed)))
	if err != nil {
		t.Fatal(err)
	}
	s.Seconds = int(s.Steps[len(s.Steps)-1].At/time.Second) + 1
	// The simulator reports an object as lost if too few disks have it, so replicas need no time to heal. An
	// erasure-coded PG also counts as lost if it has enough shards, but can never become clean.
	if c.k == 1 {
		s.Heal = 1
	}
	r := sim.Run(sim.Options{Seed: seed, Scenario: s, Quiet: true})
	for _, v := range r.Violations {
		if c.k > 1 || !strings.Contains(fmt.Sprint(v), "not clean after the faults") {
			t.Errorf("seed %d: %v", seed, v)
		}
	}
	return len(r.Lost) > 0 || c.k > 1 && len(r.Unchecked) > 0
}
