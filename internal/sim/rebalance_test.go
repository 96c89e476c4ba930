package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// What a join or a drain may cost with the balancer on.
const (
	maxExcess  = 0.10 // of the fullest OSD over its share
	maxTraffic = 1.15 // as a multiple of the change in the OSDs' shares
)

// rebalancing is an idle cluster with data, in which hosts join and are drained.
type rebalancing struct {
	*Running
	t    *testing.T
	sent float64 // bytes of the messages that backfill targets received
}

// startRebalancing returns a balanced cluster. It has objects of 256 KiB, and recovery is throttled so that
// a change takes half a minute or more. The OSDs get the weights in turn.
func startRebalancing(t *testing.T, seed uint64, cluster string, objects int, weights ...int) *rebalancing {
	s, err := scenario.Parse("rebalance", fmt.Appendf(nil, `name: rebalance
cluster: {mons: 1, %s}
data: {objects: %d, size: 256KiB}
workload: {writers: 0, readers: 0}
settings: {osd_heartbeat_interval: 2s, osd_heartbeat_grace: 10s}
seconds: 3600`, cluster, objects))
	if err != nil {
		t.Fatal(err)
	}
	o := Options{Seed: seed, Scenario: s, Quiet: true}
	o.generateScenario()
	settings := o.settings()
	r := &rebalancing{Running: newRunning(settings, o), t: t}
	if !r.startCluster() || !r.startExperiment() {
		t.Fatal(r.findings.violations)
	}
	r.c.w.onArrival = func(_, _ *Node, class wire.Class, m *message) {
		_, isRecovery := recoveryPool(class, m)
		_, isRelayed := m.body.(*wire.SubReadReply) // a shard travels through its primary, with any placement
		if isRecovery && !isRelayed {
			r.sent += float64(m.size())
		}
	}
	r.command("balancer on")
	r.setWeights(0, weights)
	r.awaitRest()
	r.command("config set", "name", "osd_recovery_max_bytes", "value", "64K")
	return r
}

func (r *rebalancing) command(name string, args ...string) {
	r.operator.runCommand(name, args...)
	if r.operator.setback != "" {
		r.t.Fatal(r.operator.setback)
	}
}

func (r *rebalancing) setWeights(firstOSD int, weights []int) {
	for id := firstOSD; id < len(r.c.osds) && len(weights) > 0; id++ {
		r.command("crush weight", "name", fmt.Sprint("osd.", id), "weight", fmt.Sprint(weights[id%len(weights)]))
	}
}

func (r *rebalancing) awaitRest() {
	for range 1000 {
		r.c.w.Run(r.c.w.now + 2*time.Second)
		if r.conditions.BalancerState() == status.BalancerResting && r.c.allClean() {
			return
		}
	}
	r.t.Fatalf("the balancer does not rest: %+v; %s", r.conditions.balancerStatus(), r.c.uncleanPGs())
}

// join adds hosts, and returns their numbers.
func (r *rebalancing) join(hosts, osdsEach int, weights ...int) (added []int) {
	first := len(r.c.osds)
	for range hosts {
		host := slices.Max(r.c.hosts) + 1
		r.c.addOSDs(&scenario.Step{Count: osdsEach, On: scenario.Selectors{{Kind: scenario.Host, N: host}}})
		added = append(added, host)
	}
	for id := first; id < len(r.c.osds); id++ {
		r.c.runUntil(time.Minute, func() bool { return r.c.state().Map().IsUp(osdmap.OSDID(id)) })
	}
	r.setWeights(first, weights)
	return added
}

func (r *rebalancing) drain(hosts ...int) {
	var ids []string
	for id, host := range r.c.hosts {
		if slices.Contains(hosts, host) {
			ids = append(ids, fmt.Sprint(id))
		}
	}
	r.command("osd drain", "id", strings.Join(ids, ","))
}

// usage returns the bytes that each OSD serves, and those that its weight entitles it to.
func (r *rebalancing) usage() (loads, shares map[osdmap.OSDID]float64) {
	list, err := r.c.log.servingLeader().Core().(*mon.Core).Look("pg ls")
	if err != nil {
		r.t.Fatal(err)
	}
	m := r.c.state().Map()
	loads, shares = map[osdmap.OSDID]float64{}, map[osdmap.OSDID]float64{}
	var bytes, weights float64
	for _, pg := range list.(*status.PGList).PGs {
		pool, _ := m.PoolNamed(pg.Pool)
		size := float64(pg.Bytes) / float64(pool.ReadsNeed())
		for _, id := range pg.Acting {
			loads[id] += size
			bytes += size
		}
	}
	for id := range m.OSDs() {
		w, _ := softstate.CrushWeight(m.Crush(), id)
		shares[id] = float64(w)
		weights += float64(w)
	}
	for id := range shares {
		shares[id] *= bytes / weights
	}
	return loads, shares
}

// measure makes a change, checks that it ends even, and returns its traffic as a multiple of the necessary one.
func (r *rebalancing) measure(name string, change func()) float64 {
	_, before := r.usage()
	began := r.c.w.now
	r.sent = 0
	change()
	r.awaitRest()
	loads, shares := r.usage()
	var necessary, excess float64
	for id, load := range loads {
		necessary += max(0, shares[id]-before[id])
		excess = max(excess, load/shares[id]-1)
	}
	r.t.Logf("%s: fullest %+.1f %%, traffic %.2f, %d upmaps, %.0f s",
		name, 100*excess, r.sent/necessary, r.upmaps(), (r.c.w.now - began).Seconds())
	if excess > maxExcess || len(r.findings.violations) > 0 {
		r.t.Errorf("%s: the fullest OSD is %.1f %% above its share; violations: %v", name, 100*excess, r.findings.violations)
	}
	return r.sent / necessary
}

// upmaps counts the replicas that are not where CRUSH puts them.
func (r *rebalancing) upmaps() (n int) {
	for _, items := range r.c.state().Map().AllUpmapItems() {
		n += len(items)
	}
	return n
}

// checkQuiet checks that no pg_temp is left, and that the map does not change for a while.
func (r *rebalancing) checkQuiet(long time.Duration) {
	m := r.c.state().Map()
	for pg, osds := range m.AllPGTemps() {
		r.t.Errorf("pg %v still has the pg_temp %v", pg, osds)
	}
	r.c.w.Run(r.c.w.now + long)
	if now := r.c.state().Epoch(); now != m.Epoch() {
		r.t.Errorf("a cluster at rest went from epoch %d to %d", m.Epoch(), now)
	}
}

func TestJoinAndDrainEndEven(t *testing.T) {
	t.Parallel()
	for i, tt := range []struct {
		name, cluster            string
		objects, hosts, osdsEach int
		weights                  []int
	}{
		{"fourth host", "osds: 6, hosts: 3, pg_num: 32", 640, 1, 2, nil},
		{"two hosts at once", "osds: 6, hosts: 3, pg_num: 64", 1280, 2, 2, nil},
		{"unequal disks", "osds: 12, hosts: 4, pg_num: 128", 2560, 1, 3, []int{1, 2, 4}},
		{"several pools", "osds: 8, hosts: 4, pools: [{pg_num: 64}, {pg_num: 32}, {pg_num: 16, size: 2}]", 1920, 1, 2, nil},
		{"erasure coding", "osds: 14, hosts: 7, pg_num: 64, k: 4", 2560, 1, 2, nil},
		{"100 OSDs", "osds: 100, hosts: 10, pg_num: 1024", 12288, 1, 10, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if i > 0 {
				testenv.Long(t, "simulates minutes of backfill")
			}
			r := startRebalancing(t, 1, tt.cluster, tt.objects, tt.weights...)
			var hosts []int
			join := r.measure("join", func() { hosts = r.join(tt.hosts, tt.osdsEach, tt.weights...) })
			drain := r.measure("drain", func() { r.drain(hosts...) })
			if max(join, drain) > maxTraffic {
				t.Errorf("the join sent %.2f times the necessary bytes, and the drain %.2f times", join, drain)
			}
			r.checkQuiet(25 * time.Second)
		})
	}
}

// TestUpmapsDoNotPileUp lets twenty hosts join, and drains one after each, while the first two hosts stay.
func TestUpmapsDoNotPileUp(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates an hour of backfill")
	const rounds, replicas = 20, 64 * 3
	r := startRebalancing(t, 1, "osds: 8, hosts: 4, pg_num: 64", 960)
	hosts := []int{0, 1, 2, 3}
	for round := range rounds {
		join := r.measure("join", func() { hosts = append(hosts, r.join(1, 2)...) })
		at := 2 + round%3
		drain := r.measure("drain", func() { r.drain(hosts[at]) })
		hosts = slices.Delete(hosts, at, at+1)
		if max(join, drain) > maxTraffic || r.upmaps() > replicas/4 {
			t.Errorf("round %d: traffic of %.2f and %.2f, and %d upmaps", round, join, drain, r.upmaps())
		}
	}
	r.checkQuiet(11 * time.Minute) // the balancer searches again after ten
}
