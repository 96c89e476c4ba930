package sim

import (
	"flag"
	"fmt"
	"os"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

var (
	scaleOSDs  = flag.Int("scale-osds", 0, "number of OSDs of a cluster that loses a rack (make sim-scale)")
	scalePGs   = flag.Int("scale-pgs", 32768, "number of its PGs")
	scaleRacks = flag.Int("scale-racks", 20, "number of its racks")
	scaleProf  = flag.String("scale-prof", "", "write a processor profile of each part of the test to files with this prefix")
)

// TestRackLost permanently removes a rack from a large cluster. Every PG must recover all its replicas on the other
// racks.
func TestRackLost(t *testing.T) {
	if *scaleOSDs == 0 {
		t.Skip("takes minutes: make sim-scale")
	}
	s := calmScenario(scenario.Scenario{Mons: 3, OSDs: *scaleOSDs, PGs: *scalePGs,
		Workload: scenario.Workload{Writers: 4, Readers: 4, Lanes: 1, Objects: 2000, Think: 20 * time.Millisecond}})
	s.Racks, s.Hosts = *scaleRacks, max(*scaleRacks, *scaleOSDs/5)
	s.Pools = []scenario.Pool{{Name: "sim", PGs: *scalePGs, Size: 3, MinSize: 2, Domain: "rack"}}
	s.DownOut = 2 * time.Second
	began := time.Now()
	run := newRunning(s, Options{})
	c := run.c
	at := began
	var seen messageCounts
	c.w.onArrival = seen.count
	part := func(name string, do func() bool) {
		t.Helper()
		if *scaleProf != "" {
			f, err := os.Create(*scaleProf + strings.ReplaceAll(name, " ", "-") + ".prof")
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			if err := pprof.StartCPUProfile(f); err != nil {
				t.Fatal(err)
			}
			defer pprof.StopCPUProfile()
		}
		virtual, steps, cpu := c.w.now, c.w.steps, cpuTime()
		seen = messageCounts{}
		states := len(c.log.states)
		ok := do()
		t.Logf("%-24s %8.1f s virtual, %6.1f s, %6.1f s of processors, %9d events, epoch %d, peak %s", name,
			(c.w.now - virtual).Seconds(), time.Since(at).Seconds(), (cpuTime() - cpu).Seconds(), c.w.steps-steps, c.state().Epoch(), peak())
		seen.log(t, c.w.now-virtual)
		logMaps(t, c.log.states[states-1:])
		at = time.Now()
		if !ok || len(run.findings.violations) > 0 {
			t.Fatalf("%s: %v", name, run.findings.violations)
		}
	}
	part("osds boot, pool is clean", run.startCluster)
	run.poll()
	part("clients work", func() bool {
		for _, cl := range run.clients.all {
			cl.start()
		}
		c.w.Run(c.w.now + 2*time.Second)
		return true
	})
	part("a rack is lost", func() bool {
		for id, o := range c.osds {
			if id%s.Hosts%s.Racks == 0 {
				c.gone[id] = true
				o.Crash(true)
			}
		}
		return c.runUntil(60*time.Second, func() bool {
			return !slices.ContainsFunc(c.allPGs(), func(id osdmap.PGID) bool { return !c.canWrite(id) })
		})
	})
	part("it is marked out", func() bool {
		run.operator.runCommand("config set", "who", "mon", "name", "mon_osd_down_out_subtree_limit", "value", "root")
		lost := func() int {
			m, n := c.state().Map(), 0
			for id := range c.osds {
				if c.gone[id] && m.IsOut(osdmap.OSDID(id)) {
					n++
				}
			}
			return n
		}
		return c.runUntil(60*time.Second, func() bool { return lost() == *scaleOSDs / *scaleRacks })
	})
	part("it heals", func() bool {
		if !c.runUntil(600*time.Second, c.allClean) {
			run.findings.violation("not clean", fmt.Sprintf("%.1000s", c.uncleanPGs()))
		}
		return true
	})
	t.Logf("all: %.1f s virtual, %.1f s; %+v, peak %s", c.w.now.Seconds(), time.Since(began).Seconds(), run.ledger.counts, peak())
}

// messageCounts counts the messages that arrive during one part of the test.
type messageCounts struct {
	pings, toMons, fromMons, failures, peering, maps tally
}

type tally struct{ messages, bytes int }

func (tr *messageCounts) count(from, to *Node, _ wire.Class, m *message) {
	if m.body == nil {
		return
	}
	add := func(t *tally) { t.messages, t.bytes = t.messages+1, t.bytes+m.size() }
	switch {
	case to.member != nil:
		add(&tr.toMons)
	case from.member != nil:
		add(&tr.fromMons)
	}
	switch m.body.(type) {
	case *wire.Ping:
		add(&tr.pings)
	case *wire.Failure:
		add(&tr.failures)
	case *wire.PGQuery, *wire.PGNotify, *wire.PGLog, *wire.PGActivate, *wire.PGActivated:
		add(&tr.peering)
	case *wire.Maps:
		add(&tr.maps)
	}
}

// log prints the message totals and rates. Sizes exclude the padding of pings.
func (tr *messageCounts) log(t *testing.T, took time.Duration) {
	t.Helper()
	for _, row := range []struct {
		what string
		tally
	}{
		{"pings", tr.pings}, {"to monitors", tr.toMons}, {"from monitors", tr.fromMons},
		{"failure reports", tr.failures}, {"peering", tr.peering}, {"maps", tr.maps},
	} {
		if row.messages > 0 && took > 0 {
			t.Logf("    %-16s %8d messages, %9s; per second %7.0f messages, %9s", row.what, row.messages,
				units.SizeText(uint64(row.bytes)), float64(row.messages)/took.Seconds(),
				units.SizeText(uint64(float64(row.bytes)/took.Seconds())))
		}
	}
}

// logMaps prints the size of the last state's map, and of the changes that lead to it from the first state's map.
func logMaps(t *testing.T, states []core.State) {
	t.Helper()
	first, last := states[0].(*mon.State), states[len(states)-1].(*mon.State)
	total, largest := 0, 0
	for e := first.Epoch() + 1; e <= last.Epoch(); e++ {
		change, _ := last.Change(e)
		size := len(change)
		total, largest = total+size, max(largest, size)
	}
	full, err := last.Map().Encode()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("    full map %d bytes; %d changes of %d bytes in total, the largest of %d", len(full),
		last.Epoch()-first.Epoch(), total, largest)
}

// peak returns the peak memory use of this process, or "unknown" where there is no /proc.
func peak() string {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return "unknown"
	}
	for line := range strings.Lines(string(status)) {
		var kib int
		if n, _ := fmt.Sscanf(line, "VmHWM: %d kB", &kib); n == 1 {
			return fmt.Sprintf("%d MiB", kib/1024)
		}
	}
	return "unknown"
}
