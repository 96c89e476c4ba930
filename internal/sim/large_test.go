package sim

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

var largeOSDs = flag.String("large-osds", "30", "sizes of the clusters in TestLargeCluster, such as 30,100,300")

// largeCluster is an idle cluster with five racks, and 48 PG replicas on each OSD.
type largeCluster struct {
	*Cluster
	t   *testing.T
	run *Running
}

const largeRacks = 5

func startLarge(t *testing.T, osds, pgs int) *largeCluster {
	s := calmScenario(scenario.Scenario{Mons: 1, OSDs: osds, PGs: pgs,
		Workload: scenario.Workload{Writers: 4, Readers: 4, Lanes: 1, Objects: 4 * pgs, Think: 5 * time.Millisecond}})
	s.Racks, s.Hosts = largeRacks, max(2*largeRacks, osds/10)
	s.useShipped()
	run := newRunning(s, Options{})
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	c := &largeCluster{run.c, t, run}
	c.settle(12 * time.Second)
	return c
}

// settle waits until all OSDs are up and the PGs are clean, and then lets the cluster idle.
func (c *largeCluster) settle(idle time.Duration) {
	c.t.Helper()
	if !c.runUntil(2*time.Minute, func() bool { return c.haveAllBooted() && c.allClean() }) {
		c.t.Fatalf("the cluster has not recovered: %.500s", c.uncleanPGs())
	}
	c.w.Run(c.w.now + idle)
}

// observe lets time pass, and calls see for each request or one-way message that an OSD has sent.
func (c *largeCluster) observe(d time.Duration, see func(from, to *Node, body any)) {
	c.w.onArrival = func(from, to *Node, _ wire.Class, m *message) {
		if m.kind == requested || m.kind == oneWay {
			see(from, to, m.body)
		}
	}
	c.w.Run(c.w.now + d)
	c.w.onArrival = nil
}

// pingers returns the OSDs that ping one while the cluster is idle.
func (c *largeCluster) pingers(id int) []int {
	seen := map[int]bool{}
	c.observe(time.Second, func(from, to *Node, body any) {
		if _, isPing := body.(*wire.Ping); isPing && to == c.osds[id] {
			seen[slices.Index(c.osds, from)] = true
		}
	})
	return slices.Sorted(maps.Keys(seen))
}

func (c *largeCluster) osdsWhere(has func(host int) bool) (ids []int) {
	for id := range c.osds {
		if has(c.hostOf(id)) {
			ids = append(ids, id)
		}
	}
	return ids
}

// detect injects a fault into some OSDs, and returns how long the monitors take to mark all of them down. It then ends
// the fault, and checks that no other OSD has been marked down.
func (c *largeCluster) detect(fault string, ids []int) time.Duration {
	c.t.Helper()
	before, began := c.state().Map(), c.w.now
	for _, id := range ids {
		switch o := c.osds[id]; fault {
		case "killed":
			o.Crash(false)
		case "paused":
			o.Pause()
		default:
			for _, other := range c.w.nodes {
				if !slices.Contains(ids, slices.Index(c.osds, other)) {
					c.cutBothWays(o, other, wire.AllClasses)
				}
			}
		}
	}
	c.runUntil(time.Minute, func() bool {
		return !slices.ContainsFunc(ids, func(id int) bool { return c.state().Map().IsUp(osdmap.OSDID(id)) })
	})
	took := c.w.now - began
	c.w.Run(c.w.now + 2*time.Second)
	c.w.HealAll()
	for _, id := range ids {
		if o := c.osds[id]; o.Up() {
			o.Resume()
		} else {
			c.restart(o)
		}
	}
	c.settle(10 * time.Second)
	c.requireStayedUp(before, ids)
	return took
}

func (c *largeCluster) cutBothWays(a, b *Node, classes wire.Classes) {
	c.w.Cut(a, b, classes)
	c.w.Cut(b, a, classes)
}

func (c *largeCluster) requireStayedUp(since *osdmap.Map, except []int) {
	c.t.Helper()
	for id, o := range c.state().Map().OSDs() {
		if o.DownAt > since.Epoch() && !slices.Contains(except, int(id)) {
			c.t.Errorf("%v was marked down, although only %v have failed", id, except)
		}
	}
}

// TestLargeCluster checks that an OSD's idle traffic is bounded, and that failures are still detected as quickly as if
// each OSD pinged all of its peers (protocol 15.17). With -v, it prints the figures.
func TestLargeCluster(t *testing.T) {
	testenv.Long(t, "simulates minutes of a large cluster")
	for size := range strings.SplitSeq(*largeOSDs, ",") {
		t.Run(size, func(t *testing.T) {
			osds := must(strconv.Atoi(size))
			c := startLarge(t, osds, 16*osds)
			c.checkIdleTraffic()
			c.checkDetection()
			if found := c.run.findings.violations; len(found) > 0 {
				t.Error(found)
			}
		})
	}
}

func (c *largeCluster) checkIdleTraffic() {
	const seconds, limit = 20, 25
	sent := map[*Node]int{}
	c.observe(seconds*time.Second, func(from, _ *Node, _ any) { sent[from]++ })
	most, all := 0, 0
	for _, o := range c.osds {
		most, all = max(most, sent[o]), all+sent[o]
	}
	cpu := cpuTime()
	c.w.Run(c.w.now + time.Minute)
	c.t.Logf("idle: %d requests a second from an OSD, at most %d; a minute takes %v of CPU time",
		all/len(c.osds)/seconds, most/seconds, cpuTime()-cpu)
	if most > limit*seconds {
		c.t.Errorf("an idle OSD sends %d requests a second, expected at most %d", most/seconds, limit)
	}
}

func (c *largeCluster) checkDetection() {
	// Each fault has its own victims, because the monitors are more patient with an OSD that has flapped.
	for i, fault := range []string{"killed", "paused", "partitioned"} {
		limit := 2500 * time.Millisecond
		if fault == "killed" {
			limit = 500 * time.Millisecond
		}
		check := func(what string, ids []int) {
			took := c.detect(fault, ids)
			c.t.Logf("%-42s %3d OSDs are down after %v", fmt.Sprintf("%s %s:", fault, what), len(ids), took)
			if took > limit {
				c.t.Errorf("%s %s: detected after %v, expected at most %v", fault, what, took, limit)
			}
		}
		lone := c.osdsWhere(func(host int) bool { return host == largeRacks+3 })[i]
		pingers := c.pingers(lone)
		check("OSD with most of its watchers", append(pingers[:min(len(pingers)-1, 8)], lone))
		check("OSD", c.osdsWhere(func(host int) bool { return host == 3 })[i:i+1])
		check("host", c.osdsWhere(func(host int) bool { return host == []int{3, 4, largeRacks + 4}[i] }))
		check("rack", c.osdsWhere(func(host int) bool { return host%largeRacks == i }))
	}
}

// unwatchedPair returns the primary and a replica of some PG that do not ping each other while they are idle.
func (c *largeCluster) unwatchedPair() (pg osdmap.PGID, primary, replica int) {
	for _, pg := range c.allPGs() {
		acting := c.mapping(pg).Acting
		if !slices.Contains(c.pingers(int(acting[0])), int(acting[1])) {
			return pg, int(acting[0]), int(acting[1])
		}
	}
	c.t.Fatal("all OSDs that share a PG ping each other")
	return
}

// TestBrokenLinkIsNoticedWhenNeeded breaks a link that no idle OSD tests, for all classes or only for data.
func TestBrokenLinkIsNoticedWhenNeeded(t *testing.T) {
	t.Parallel()
	for _, classes := range []wire.Classes{wire.AllClasses, wire.Classes(0).With(wire.Data)} {
		c := startLarge(t, 30, 8)
		_, primary, replica := c.unwatchedPair()
		before := c.state().Map()
		c.cutBothWays(c.osds[primary], c.osds[replica], classes)
		var isReported bool
		see := func(from, _ *Node, body any) {
			if f, ok := body.(*wire.Failure); ok && from == c.osds[primary] && int(f.Target) == replica {
				isReported = !f.Withdraw
			}
		}
		for _, cl := range c.run.clients.all {
			cl.start()
		}
		if c.observe(2500*time.Millisecond, see); !isReported {
			t.Errorf("classes %v: the primary has not reported its replica", classes)
		}

		// The link stays under observation without the clients, until it works again.
		for _, cl := range c.run.clients.all {
			cl.stopped = true
		}
		c.w.Run(c.w.now + time.Minute)
		isReported = false
		if c.observe(2*time.Second, see); !isReported {
			t.Errorf("classes %v: the primary has stopped reporting its replica", classes)
		}
		c.w.HealAll()
		if c.observe(20*time.Second, see); isReported {
			t.Errorf("classes %v: the report has not been withdrawn", classes)
		}
		if slices.Contains(c.pingers(replica), primary) {
			t.Errorf("classes %v: the primary still pings its replica", classes)
		}
		c.requireStayedUp(before, nil)
	}
}
