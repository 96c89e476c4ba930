package scenario

import "time"

// Scenario describes one run. Fill sets defaults where a value is zero. With Swarm, the simulator draws such values
// by seed instead.
//
// TestReference copies the comments of all fields into docs/experiment/simulator.md.
type Scenario struct {
	Name  string `json:"name" yaml:"name"`             // lower-case letters, digits and dashes
	About string `json:"about,omitempty" yaml:"about"` // what the scenario shows, in one line
	Swarm bool   `json:"swarm,omitempty" yaml:"swarm"` // draw by seed everything that the file does not set, as in a run without a scenario

	Mons    int           `json:"mons" yaml:"cluster.mons"`                               // number of monitors, which must be odd; default 3
	OSDs    int           `json:"osds" yaml:"cluster.osds"`                               // number of OSDs; default 5. osd.N is on host N modulo hosts
	Hosts   int           `json:"hosts" yaml:"cluster.hosts"`                             // number of hosts, named h0 and so on; default one for each OSD
	Racks   int           `json:"racks,omitempty" yaml:"cluster.racks"`                   // number of racks, named r0 and so on; default none. Host N is in rack N modulo racks
	PGs     int           `json:"pg_num" yaml:"cluster.pg_num"`                           // placement groups of the pool; default 8
	Size    int           `json:"size" yaml:"cluster.size"`                               // copies of each object; default 3
	MinSize int           `json:"min_size" yaml:"cluster.min_size"`                       // copies that must be available for clients to be served; default 2
	Pools   []Pool        `json:"pools,omitempty" yaml:"cluster.pools"`                   // several pools, instead of pg_num, size and min_size
	Lease   time.Duration `json:"read_lease_interval" yaml:"cluster.read_lease_interval"` // duration of leases in all pools: a primary may serve for that long without contact to its replicas; default 800ms, or 0.4 of osd_heartbeat_grace if that is less

	Heartbeat time.Duration `json:"osd_heartbeat_interval" yaml:"settings.osd_heartbeat_interval"`       // time between pings; default 500ms
	Grace     time.Duration `json:"osd_heartbeat_grace" yaml:"settings.osd_heartbeat_grace"`             // an OSD is reported when it has been silent for this time; default 2s
	DownOut   time.Duration `json:"mon_osd_down_out_interval" yaml:"settings.mon_osd_down_out_interval"` // an OSD that is down is marked out after this time; default 10m
	MinLog    int           `json:"osd_min_pg_log_entries" yaml:"settings.osd_min_pg_log_entries"`       // entries that the log of a placement group keeps; default 1000
	MinMaps   int           `json:"mon_min_osdmap_epochs" yaml:"settings.mon_min_osdmap_epochs"`         // old maps that the monitors keep; default 500

	Workload Workload `json:"workload" yaml:"workload"` // what clients do during the run

	Seconds int           `json:"seconds" yaml:"seconds"`         // for how long faults strike; default 30, or until ten seconds after the last step
	Faults  []Fault       `json:"faults,omitempty" yaml:"faults"` // random faults, each kind with its own rate
	Pace    time.Duration `json:"pace,omitempty" yaml:"pace"`     // instead of faults, with swarm: the seed draws the kinds, and this is the mean time between two faults; default drawn from 300ms to 3s
	Steps   []Step        `json:"steps,omitempty" yaml:"steps"`   // what happens, in this order; may be combined with faults
	End     End           `json:"end" yaml:"end"`                 // healed (default): all OSDs come back; lost: one OSD is gone for good; few: for a while too few OSDs are left to serve
	Heal    int           `json:"heal" yaml:"heal"`               // seconds after the faults within which everything must be healthy again; default 90
	Expect  []Claim       `json:"expect,omitempty" yaml:"expect"` // further expectations: see below
}

// Pool describes one of several pools.
type Pool struct {
	Name    string `json:"name" yaml:"name"`                               // name; default sim, then sim2 and so on. The first pool has the number 1, so its placement groups are 1.0, 1.1 and so on
	PGs     int    `json:"pg_num" yaml:"pg_num"`                           // placement groups; default 8
	Size    int    `json:"size" yaml:"size"`                               // copies of each object; default 3
	MinSize int    `json:"min_size" yaml:"min_size"`                       // copies that must be available for clients to be served; default 2
	Domain  string `json:"failure_domain,omitempty" yaml:"failure_domain"` // no two copies are on the same: host (default), rack or osd
}

// Workload describes what clients do.
type Workload struct {
	Writers int           `json:"writers" yaml:"writers"`           // clients that mostly write, and receive each new map at once; default 2
	Readers int           `json:"readers" yaml:"readers"`           // clients that mostly read, and keep their map until an OSD sends them a newer one; default 2
	Tenants int           `json:"tenants,omitempty" yaml:"tenants"` // clients that may use only a part of the objects, and try all; only sim. If there are any, all daemons and clients have keys
	Lanes   int           `json:"lanes" yaml:"lanes"`               // operations that one client runs at a time; default 1
	Objects int           `json:"objects" yaml:"objects"`           // objects that clients write and swap; default 16. A quarter as many objects are appended to
	Hot     Percent       `json:"hot,omitempty" yaml:"hot"`         // share of operations that use a tenth of the objects; default: all objects are used equally
	Think   time.Duration `json:"think" yaml:"think"`               // longest pause between two operations of a lane; default 100ms
	Rate    int           `json:"rate,omitempty" yaml:"rate"`       // approximate operations per second of all clients together, instead of think
	Append  Percent       `json:"append,omitempty" yaml:"append"`   // share of operations on objects that are appended to; default 25 %
	Swap    Percent       `json:"cas,omitempty" yaml:"cas"`         // share of the other writes that compare the value before they set it; default 30 %, or 0 if remove is set
	Remove  Percent       `json:"remove,omitempty" yaml:"remove"`   // share of the other writes that remove the object; default 10 %, or 0 if cas is set
}

// Pick draws which one of several objects an operation uses, as a number from 0 up to, but not including, of.
func (w *Workload) Pick(r interface{ IntN(int) int }, of int) int {
	one := r.IntN(of)
	if w.Hot > 0 && r.IntN(100_00) < int(w.Hot) {
		one %= (of + 9) / 10
	}
	return one
}

// Fault is a kind of random fault, with its rate.
type Fault struct {
	Kind  string        `json:"kind" yaml:"kind"`   // one of the kinds below
	Every time.Duration `json:"every" yaml:"every"` // mean time between two faults of this kind; default 2s
}

// End is the way in which a run ends.
type End string

// These are the ways in which a run can end.
const (
	Healed End = "healed" // all OSDs come back
	Lost   End = "lost"   // one OSD is gone for good
	Few    End = "few"    // for a while fewer OSDs are left than a PG needs
)

// Ends lists all ways in which a run can end.
var Ends = []End{Healed, Lost, Few}
