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
	mostOSDs     = 24
)

// shape is a kind of cluster.
type shape struct {
	hostSizes []int  // the numbers of OSDs that a host may start with
	firstPool string // the keys of the largest pool; empty for three replicas or shards on different hosts
	// leastOSDs is how many OSDs that pool needs on every host that has any. If it is not 0, the operator changes either
	// a whole host or only one of its OSDs.
	leastOSDs     int
	needsAllHosts bool // no host can be drained
}

var (
	ordinary = shape{hostSizes: []int{1, 2, 2, 2, 3}}
	// A few large hosts among small ones leave the balancer little choice.
	lopsided = shape{hostSizes: []int{1, 1, 1, 3, 3}}
	// Two shards can only change their host together.
	nested = shape{hostSizes: []int{3}, firstPool: "k: 4, size: 6, min_size: 4, per_host: 2", leastOSDs: 2}
	// Each host has a shard of every PG, so the OSDs of a large host stay below their share whatever the balancer does.
	wide = shape{hostSizes: []int{2, 2, 3, 4}, firstPool: "k: 4, size: 6, min_size: 5", leastOSDs: 1, needsAllHosts: true}

	shapes = []shape{lopsided, nested, ordinary, wide, ordinary} // taken in turn
)

// plan is a scenario in the making, with what the operator knows about the cluster.
type plan struct {
	shape
	rand  *core.Rand
	hosts []int // of each OSD
	pools []pool
	steps []string
	undos [][]string // the steps that would take back earlier ones

	impaired   []int // hosts
	changed    []int // OSDs that have been taken out of service, or given another weight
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
	p := &plan{shape: shapes[seed%uint64(len(shapes))], rand: core.RandFor(seed, "operator"), dead: -1}
	cluster := p.pickCluster(seed%3 == 0)
	for seed%3 == 0 && len(p.steps) == 0 {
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

// pickCluster picks the hosts and the pools, and returns their keys. isMeasured says that the movement is checked.
func (p *plan) pickCluster(isMeasured bool) string {
	var hosts, pools []string
	for host := range firstHosts {
		for range p.hostSizes[p.rand.IntN(len(p.hostSizes))] {
			p.hosts, hosts = append(p.hosts, host), append(hosts, fmt.Sprint("h", host))
		}
	}
	count := []int{1, 1, 2, 4}[p.rand.IntN(4)]
	if isMeasured && p.firstPool != "" {
		count = 1 // beside small shards, another pool's PGs would each be up to a quarter of an OSD, too coarse for the bound
	}
	for i := range count {
		one := pool{name: fmt.Sprint("p", i), pgs: 16, size: 3, isErasure: p.rand.IntN(3) == 0}
		if i == 0 {
			one.pgs = 64
		}
		kind := "size: 3"
		if one.isErasure {
			kind = "k: 2, size: 3, min_size: 2"
		}
		if i == 0 && p.firstPool != "" {
			kind, one.isErasure, one.pgs = p.firstPool, true, 32
		}
		p.pools, pools = append(p.pools, one), append(pools, fmt.Sprintf("{name: %s, pg_num: %d, %s}", one.name, one.pgs, kind))
	}
	return fmt.Sprintf("osds: %d, osd_hosts: [%s], pools: [%s]", len(hosts), strings.Join(hosts, ", "), strings.Join(pools, ", "))
}

// add appends steps, of which the first follows a pause in milliseconds. The operator does not know whether the monitors
// will accept them. A wait has its own timing.
func (p *plan) add(pause int, steps ...string) {
	for _, step := range steps {
		if strings.HasSuffix(step, "do: wait") {
			p.steps = append(p.steps, fmt.Sprintf("  - {%s}", step))
			continue
		}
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

// mayChange reports whether an OSD may get another weight, and if so, records that it has.
func (p *plan) mayChange(id int) bool {
	isNeighbor := func(other int) bool { return other != id && p.hosts[other] == p.hosts[id] }
	if p.leastOSDs > 0 && slices.ContainsFunc(p.changed, isNeighbor) {
		return false
	}
	p.changed = append(p.changed, id)
	return true
}

// mayLose is like mayChange, for taking the OSD out of service.
func (p *plan) mayLose(id int) bool { return p.mayChange(id) && p.impair(p.hosts[id]) }

// isUnchanged reports whether a host is known to have leastOSDs, and will keep them whatever is undone.
func (p *plan) isUnchanged(host int) bool {
	return p.leastOSDs == 0 || !slices.ContainsFunc(p.changed, func(id int) bool { return p.hosts[id] == host })
}

// command returns the step that sends a command to the monitors.
func command(name string, args ...string) string {
	return fmt.Sprintf("do: command, to: %s, args: [%s]", name, strings.Join(args, ", "))
}
