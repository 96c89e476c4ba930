// Package operations generates the scenarios of an operator who keeps changing a cluster, and often changes their mind.
//
// The commands overlap, but they are legal: every pool keeps enough failure domains, and OSDs are stopped and purged only
// with a guard's consent. A third of the seeds make one change only, so that the data that it moves can be compared with
// the least possible. Each scenario has "end: settled", which checks the outcome.
package operations

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core"
)

const (
	firstHosts = 6
	racks      = 3 // host N belongs into rack N modulo racks, once the operator has made racks
	// mostImpaired is how many hosts may be without some of their OSDs. Each is in another rack, which leaves every rule
	// four hosts, or three racks.
	mostImpaired = 2
	mostOSDs     = 20
)

// plan is a scenario in the making, with what the operator knows about the cluster.
type plan struct {
	rand  *core.Rand
	hosts []int // of each OSD
	pools []pool
	steps []string
	undos [][]string // the steps that would take back earlier ones

	impaired   []int // hosts
	dead       int   // an OSD that has died, or -1
	hasRacks   bool
	hasClasses bool
}

type pool struct {
	name      string
	pgs, size int
	isErasure bool
	isByRack  bool
}

// Scenario returns the text of the scenario for a seed.
func Scenario(seed uint64) []byte {
	p := &plan{rand: core.RandFor(seed, "operator"), dead: -1}
	cluster := p.pickCluster(seed%5 == 0)
	if seed%3 == 0 {
		p.add(0, singleChanges[p.rand.IntN(len(singleChanges))](p)...)
	}
	for wanted := 5 + p.rand.IntN(10); seed%3 != 0 && len(p.steps) < wanted; {
		pause := []int{200, 500, 1000, 3000, 8000}[p.rand.IntN(5)]
		p.add(pause, changes[p.rand.IntN(len(changes))](p)...)
	}
	return fmt.Appendf(nil, `name: operator
about: an operator changes the cluster, and it must settle by itself
cluster: {mons: 1, %s}
data: {objects: 512, size: 256KiB}
workload: {writers: 0, readers: 0}
settings:
  osd_heartbeat_interval: 2s
  osd_heartbeat_grace: 10s
  mon_osd_down_out_interval: 15s
  balancer_interval: 2s
steps:
  - {do: balancer, to: "on"}
  - {when: balancer resting, within: 5m, do: wait}
  - {when: all pgs clean, within: 5m, do: wait}
  - {do: command, to: config set, args: [name=osd_recovery_max_bytes, value=64K]}
  - {after: 5s, do: wait}
%s
end: settled
`, cluster, strings.Join(p.steps, "\n"))
}

// pickCluster picks the hosts and the pools, and returns their keys. A lopsided cluster has a few large hosts among small
// ones, which leaves the balancer little choice.
func (p *plan) pickCluster(isLopsided bool) string {
	var hosts, pools []string
	sizes := []int{1, 2, 2, 2, 3}
	if isLopsided {
		sizes = []int{1, 1, 1, 3, 3}
	}
	for host := range firstHosts {
		for range sizes[p.rand.IntN(len(sizes))] {
			p.hosts, hosts = append(p.hosts, host), append(hosts, fmt.Sprint("h", host))
		}
	}
	for i := range []int{1, 1, 2, 4}[p.rand.IntN(4)] {
		one := pool{name: fmt.Sprint("p", i), pgs: 16, size: 3, isErasure: p.rand.IntN(3) == 0}
		if i == 0 {
			one.pgs = 64
		}
		kind := "size: 3"
		if one.isErasure {
			kind = "k: 2, size: 3, min_size: 2"
		}
		p.pools, pools = append(p.pools, one), append(pools, fmt.Sprintf("{name: %s, pg_num: %d, %s}", one.name, one.pgs, kind))
	}
	return fmt.Sprintf("osds: %d, osd_hosts: [%s], pools: [%s]", len(hosts), strings.Join(hosts, ", "), strings.Join(pools, ", "))
}

// add appends steps, of which the first follows a pause in milliseconds. The operator does not know whether the monitors
// will accept them.
func (p *plan) add(pause int, steps ...string) {
	for _, step := range steps {
		p.steps = append(p.steps, fmt.Sprintf("  - {after: %dms, %s, outcome: any}", max(pause, 200), step))
		pause = 0
	}
}

func (p *plan) anyOSD() int { return p.rand.IntN(len(p.hosts)) }

func (p *plan) anyPool() *pool { return &p.pools[p.rand.IntN(len(p.pools))] }

func (p *plan) osdsOn(host int) (ids []int) {
	for id, h := range p.hosts {
		if h == host {
			ids = append(ids, id)
		}
	}
	return ids
}

// impair reports whether a host may lose OSDs, and if so, records that it has.
func (p *plan) impair(host int) bool {
	if host >= firstHosts || slices.Contains(p.impaired, host) {
		return true
	}
	sharesRack := slices.ContainsFunc(p.impaired, func(h int) bool { return h%racks == host%racks })
	if sharesRack || len(p.impaired) == mostImpaired {
		return false
	}
	p.impaired = append(p.impaired, host)
	return true
}

// command returns the step that sends a command to the monitors.
func command(name string, args ...string) string {
	return fmt.Sprintf("do: command, to: %s, args: [%s]", name, strings.Join(args, ", "))
}
