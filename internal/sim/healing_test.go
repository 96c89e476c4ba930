package sim

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/headroom"
	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

var healingSeeds = flag.Uint64("healing", 60, "number of random clusters in TestRandomClustersHeal")

var mishaps = []string{"disk dies", "host dies", "pool grows", "autoscaler"}

// healing is a balanced cluster with limited disks, which has to get over a mishap without a command.
type healing struct {
	*rebalancing
	dead []int // OSDs
}

// startHealing returns a cluster whose fullest disk is filled to the given percentage.
func startHealing(t *testing.T, seed uint64, cluster string, objects int, percent uint64, weights ...int) *healing {
	t.Logf("%s; weights %v; %d %% full", cluster, weights, percent)
	h := &healing{rebalancing: startRebalancing(t, seed, cluster, objects, weights...)}
	h.command("config set", "name", "osd_recovery_max_bytes", "value", "1M")
	h.command("config set", "name", "mon_osd_down_out_interval", "value", "5s")
	h.command("config set", "name", "mon_osd_max_auto_out_ratio", "value", "0.5")
	weight := func(id int) uint64 { return uint64(weights[id%len(weights)]) }
	var unit uint64
	for id, o := range h.c.osds {
		unit = max(unit, o.Store().Stats().Used*100/percent/weight(id))
	}
	for id, o := range h.c.osds {
		o.Store().SetSize(unit * weight(id))
	}
	h.c.w.Run(h.c.w.now + 3*time.Second)
	return h
}

func (h *healing) suffer(mishap string, victim int) {
	switch pool := h.c.pools[0].Name; mishap {
	case "pool grows":
		h.command("pool set", "name", pool, "key", "pg_num", "value", "64", "yes", "true")
	case "autoscaler":
		h.command("config set", "name", "osd_pool_default_pg_num", "value", "64")
		h.command("pool set", "name", pool, "key", "pg_autoscale_mode", "value", "on", "yes", "true")
	default:
		for id, o := range h.c.osds {
			if id == victim || (mishap == "host dies" && h.c.hosts[id] == h.c.hosts[victim]) {
				h.dead = append(h.dead, id)
				o.Crash(false)
			}
		}
	}
}

func (h *healing) pgs() []status.PG {
	return look[*status.PGList](h.c.log.servingLeader().Core().(*mon.Core), "pg ls").PGs
}

// hasRoom reports whether an OSD is alive, and would be below its limit for recovery at the given usage.
func (h *healing) hasRoom(id int, used uint64) bool {
	return !slices.Contains(h.dead, id) &&
		!headroom.Of(h.c.state().Map()).StopsRecovery(used, h.c.osds[id].Store().Stats().Size)
}

// fits looks for a placement that leaves every OSD room for its largest PG, without any of the balancer's code.
func (h *healing) fits() bool {
	pgs := h.pgs()
	slices.SortStableFunc(pgs, func(a, b status.PG) int {
		return cmp.Or(len(b.Up)-len(a.Up), cmp.Compare(b.DiskBytes(), a.DiskBytes()))
	})
	used, largest := make([]uint64, len(h.c.osds)), make([]uint64, len(h.c.osds))
	fill := func(id int) float64 { return float64(used[id]) / float64(h.c.osds[id].Store().Stats().Size) }
	for _, pg := range pgs {
		var hosts []int
		pool, _ := h.c.state().Map().PoolNamed(pg.Pool)
		for range pool.Size {
			best, size := -1, pg.DiskBytes()
			for id, host := range h.c.hosts {
				mayTake := !slices.Contains(hosts, host) && h.hasRoom(id, used[id]+size+max(size, largest[id]))
				if mayTake && (best < 0 || fill(id) < fill(best)) {
					best = id
				}
			}
			if best < 0 {
				return false
			}
			hosts = append(hosts, h.c.hosts[best])
			used[best] += size
			largest[best] = max(largest[best], size)
		}
	}
	return true
}

// heals writes small objects until the cluster is clean, or until nothing has changed for a minute.
func (h *healing) heals() bool {
	c := h.c
	h.c.w.Run(c.w.now + 6*time.Second) // until the mishap has been noticed
	epoch, changedAt := c.state().Epoch(), c.w.now
	for n := range 1000 {
		h.write(fmt.Sprint("probe", n%8))
		c.w.Run(c.w.now + 2*time.Second)
		pgs := h.pgs()
		isCopying := slices.ContainsFunc(pgs, func(pg status.PG) bool {
			return status.HasState(pg.State, "recovering") || status.HasState(pg.State, "backfilling")
		})
		if c.state().Epoch() != epoch || isCopying {
			epoch, changedAt = c.state().Epoch(), c.w.now
		}
		isClean := !slices.ContainsFunc(pgs, func(pg status.PG) bool { return !status.HasState(pg.State, "clean") })
		areOut := !slices.ContainsFunc(h.dead, func(id int) bool { return c.state().Map().IsIn(osdmap.OSDID(id)) })
		if isClean && areOut && len(c.resizingPools()) == 0 && h.conditions.BalancerState() == status.BalancerResting {
			return true
		}
		if c.w.now > changedAt+time.Minute {
			return false
		}
	}
	h.t.Fatalf("the cluster does not come to rest: %+v", h.conditions.balancerStatus())
	return false
}

func (h *healing) write(name string) {
	write := objecter.Write{
		Object:  objecter.Object{Pool: objecter.Pool{ID: h.c.pools[0].id}, Name: name},
		Steps:   []wire.Step{{Op: wire.StepWriteFull, Length: 100}},
		Bulk:    make([]byte, 100),
		Timeout: clientTimeout,
	}
	isDone := false
	h.clients.admin.submit(func(t core.Token) core.Event { write.Token = t; return write }, func(d objecter.Done) {
		isDone = true
		if d.Err != nil {
			h.t.Errorf("write %s: %v", name, d.Err)
		}
	})
	h.c.runUntil(2*clientTimeout, func() bool { return isDone })
}

// checkCornered checks that a cluster is stuck only in the way that waits.md admits: degraded PGs need room that only
// moving complete replicas could make.
func (h *healing) checkCornered() {
	if len(h.dead) == 0 {
		h.t.Errorf("a pool's growth is stuck: %+v", h.conditions.balancerStatus())
	}
	for _, pg := range h.pgs() {
		if status.HasState(pg.State, "clean") {
			continue
		}
		if !strings.Contains(pg.State, "toofull") {
			h.t.Errorf("pg %s stays %s", pg.PG, pg.State)
		}
		fitsOn := func(id int) bool {
			return h.hasRoom(id, h.c.osds[id].Store().Stats().Used+headroom.WithOverhead(pg.DiskBytes()))
		}
		id, _ := osdmap.ParsePGID(pg.PG)
		full := h.c.osdCore(pg.Primary).PG(id).Stat().TooFull
		for other, host := range h.c.hosts {
			takesHost := func(o osdmap.OSDID) bool { return h.c.hosts[o] == host && !slices.Contains(full, o) }
			if !slices.ContainsFunc(pg.Up, takesHost) && fitsOn(other) {
				h.t.Errorf("pg %s stays %s on %v, although osd.%d has room", pg.PG, pg.State, pg.Up, other)
			}
		}
	}
}

// TestCirclesAreBroken checks that each circle is real, by letting it close before the balancer is turned on.
func TestCirclesAreBroken(t *testing.T) {
	t.Parallel()
	for mishap, percent := range map[string]uint64{"disk dies": 55, "pool grows": 70} {
		t.Run(mishap, func(t *testing.T) {
			h := startHealing(t, 1, "osds: 8, hosts: 4, pg_num: 32, k: 2, size: 3", 256, percent, 1)
			h.command("balancer off")
			h.suffer(mishap, 0)
			h.heals()
			health := look[*status.Status](h.c.log.servingLeader().Core().(*mon.Core), "status").Health
			if !strings.Contains(fmt.Sprint(health), "zeph balancer on") {
				t.Errorf("health does not advise the balancer: %+v", health)
			}
			h.command("balancer on")
			if !h.heals() {
				t.Errorf("the cluster is stuck: %s", h.c.uncleanPGs())
			}
		})
	}
}

func randomHealing(t *testing.T, seed uint64, mishap string) *healing {
	r := rand.New(rand.NewPCG(seed, 0))
	var hosts []string
	var weights []int
	heaviest := 1 + r.IntN(2)
	for host := range 4 + r.IntN(3) {
		for range []int{1, 2, 2, 2, 3}[r.IntN(5)] {
			hosts, weights = append(hosts, fmt.Sprint("h", host)), append(weights, 1+r.IntN(heaviest))
		}
	}
	var pools []string
	for i := range 1 + r.IntN(2) {
		pgs := 32
		if i > 0 || mishap == "autoscaler" {
			pgs = 16
		}
		kind := []string{"size: 3", "size: 2, min_size: 1", "k: 2, size: 3"}[r.IntN(3)]
		pools = append(pools, fmt.Sprintf("{pg_num: %d, %s}", pgs, kind))
	}
	cluster := fmt.Sprintf("osds: %d, osd_hosts: [%s], pools: [%s]",
		len(hosts), strings.Join(hosts, ", "), strings.Join(pools, ", "))
	h := startHealing(t, seed, cluster, 512, 40+r.Uint64N(36), weights...)
	h.suffer(mishap, r.IntN(len(hosts)))
	return h
}

// TestRandomClustersHeal checks that a cluster whose data fits becomes clean, and takes writes meanwhile (22.6).
func TestRandomClustersHeal(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "simulates hours of recovery")
	var ran, fit, cornered int
	healed := map[string]int{}
	for seed := range *healingSeeds {
		mishap := mishaps[int(seed)%len(mishaps)]
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			ran++
			h := randomHealing(t, seed+1, mishap)
			if !h.fits() {
				return
			}
			fit++
			if h.heals() {
				healed[mishap]++
			} else {
				cornered++
				t.Logf("%s, and a command is needed: %s", mishap, h.c.uncleanPGs())
				h.checkCornered()
			}
			if pool, _ := h.c.state().Map().Pool(h.c.pools[0].id); len(h.dead) == 0 && pool.PGPNum != 64 {
				t.Errorf("the pool has pgp_num %d", pool.PGPNum)
			}
			for _, v := range h.findings.violations {
				t.Error(v)
			}
		})
	}
	t.Logf("the data of %d of %d clusters fits; %d need a command; healed: %v", fit, ran, cornered, healed)
	if ran == int(*healingSeeds) && (fit < ran/2 || cornered > fit/20 || len(healed) < len(mishaps)) {
		t.Error("too few clusters qualify or heal")
	}
}

// TestRebootKeepsPlacement checks that a host that was marked out gets its PGs back, whichever disk boots first.
func TestRebootKeepsPlacement(t *testing.T) {
	t.Parallel()
	for _, order := range [][]int{{0, 3}, {3, 0}} {
		h := startHealing(t, 1, "osds: 6, hosts: 3, pg_num: 32", 160, 20, 1)
		upmaps := func() map[osdmap.PGID][]osdmap.UpmapItem { return maps.Collect(h.c.state().Map().AllUpmapItems()) }
		before := upmaps()
		if !strings.Contains(fmt.Sprint(before), "osd.3") {
			t.Fatalf("no upmap names the host: %v", before)
		}
		h.suffer("host dies", 0)
		if !h.c.runUntil(time.Minute, func() bool { return h.c.state().Map().IsOut(0) && h.c.state().Map().IsOut(3) }) {
			t.Fatal("the host was not marked out")
		}
		for _, id := range order {
			h.c.osds[id].Start()
			h.c.w.Run(h.c.w.now + 3*time.Second)
		}
		h.awaitRest()
		if after := upmaps(); !maps.EqualFunc(before, after, slices.Equal) {
			t.Errorf("boot order %v: the upmaps were %v, and are %v", order, before, after)
		}
	}
}
