package scenario

import "time"

// Scenario describes one run. Fill replaces zero values with defaults; if Swarm is set, the simulator generates them
// from the seed instead. To ask for zero where the default is something else, list the key in Zeros.
//
// TestReference copies the comments of all fields into docs/reference/scenario-keys.md.
type Scenario struct {
	// Lowercase letters, digits and dashes.
	Name string `json:"name" yaml:"name"`
	// A one-line summary of what the scenario demonstrates.
	About string `json:"about,omitempty" yaml:"about"`
	// Use the seed to generate every value that the file does not set, as in a run without a scenario.
	Swarm bool `json:"swarm,omitempty" yaml:"swarm"`

	// Number of monitors, which must be odd. Default 3.
	Mons int `json:"mons" yaml:"cluster.mons"`
	// Number of OSDs; osd.N is on host N modulo hosts. Default 5.
	OSDs int `json:"osds" yaml:"cluster.osds"`
	// Number of hosts, named h0, h1 and so on. Default: one per OSD.
	Hosts int `json:"hosts" yaml:"cluster.hosts"`
	// Number of racks, named r0, r1 and so on; host N is in rack N modulo racks. Default: none.
	Racks int `json:"racks,omitempty" yaml:"cluster.racks" zero:"plain"`
	// The host of each OSD, such as [h0, h0, h1, h1], instead of N modulo hosts.
	OSDHosts []string `json:"osd_hosts,omitempty" yaml:"cluster.osd_hosts"`
	// The rack of each host, including any that steps add, instead of N modulo racks.
	HostRacks []string `json:"host_racks,omitempty" yaml:"cluster.host_racks"`
	// Number of zones (sites), named z0, z1 and so on; host N is in zone N modulo zones. Default: none. Simulator only.
	Zones int `json:"zones,omitempty" yaml:"cluster.zones" zero:"plain"`
	// Round-trip time between any two zones, on top of the latency within a zone. Default 0.
	RTT time.Duration `json:"rtt,omitempty" yaml:"cluster.rtt" zero:"plain"`
	// Maximum random delay added to each message between zones. Default 0.
	Jitter time.Duration `json:"jitter,omitempty" yaml:"cluster.jitter" zero:"plain"`
	// A list of zone pairs that have their own round-trip time.
	Links []Link `json:"links,omitempty" yaml:"cluster.links"`
	// The zone of each monitor, such as [z0, z1, z1]. Default: mon.a is in z0, mon.b in z1 and so on.
	MonZones []string `json:"mon_zones,omitempty" yaml:"cluster.mon_zones"`
	// The zones that clients are assigned to in turn, starting with the writers. Default: all zones.
	ClientZones []string `json:"client_zones,omitempty" yaml:"cluster.client_zones"`
	// Number of placement groups in the pool. Default 8.
	PGs int `json:"pg_num" yaml:"cluster.pg_num"`
	// Number of replicas of each object. Default 3.
	Size int `json:"size" yaml:"cluster.size"`
	// Number of replicas that must be available to serve clients. Default 2.
	MinSize int `json:"min_size" yaml:"cluster.min_size"`
	// Number of data shards, which makes the pool an erasure pool. Then size counts all shards and defaults to k+2, and
	// min_size defaults to k+1, or to k if there is only one parity shard.
	K int `json:"k,omitempty" yaml:"cluster.k" zero:"plain"`
	// A list of pools, as an alternative to pg_num, size, min_size and k.
	Pools []Pool `json:"pools,omitempty" yaml:"cluster.pools"`
	// Lease duration in all pools, which is how long a primary may serve reads without a reply from its replicas.
	// Default 800ms, or 0.4 times osd_heartbeat_grace if that is less.
	Lease time.Duration `json:"read_lease_interval" yaml:"cluster.read_lease_interval"`
	// The monitors' [election timeout](../operate/configure.md#the-election-timeout), from 100ms to 5s. Default 500ms.
	// The simulator has no Raft, and rejects this key.
	ElectionTimeout time.Duration `json:"election_timeout,omitempty" yaml:"cluster.election_timeout"`

	// The [maps of a real cluster](real-maps.md), which replace the OSDs, hosts and pools above, and data; see below.
	// Simulator only.
	Map *Map `json:"map,omitempty" yaml:"map"`
	// The disks, network and CPUs, which make the simulator's times predictions; see below. Simulator only.
	Hardware *Hardware `json:"hardware,omitempty" yaml:"hardware"`
	// Objects that are present and clean before the first step; see below.
	Data *Data `json:"data,omitempty" yaml:"data"`

	// Interval between pings. Default 500ms.
	Heartbeat time.Duration `json:"osd_heartbeat_interval" yaml:"settings.osd_heartbeat_interval"`
	// How long an OSD may be silent before its peers report it. Default 2s.
	Grace time.Duration `json:"osd_heartbeat_grace" yaml:"settings.osd_heartbeat_grace"`
	// The osd_heartbeat_grace of each zone's initial OSDs, such as [2s, 7s, 12s]. By default, all zones have the same.
	ZoneGraces []time.Duration `json:"zone_graces,omitempty" yaml:"settings.zone_graces"`
	// Share of its peers that an OSD must reach before it rejoins after being marked down. Default 33 %.
	MinHealthy Percent `json:"osd_heartbeat_min_healthy_ratio,omitempty" yaml:"settings.osd_heartbeat_min_healthy_ratio"`
	// How long an OSD may be down before it is marked out; 0 means never. Default 10m.
	DownOut time.Duration `json:"mon_osd_down_out_interval" yaml:"settings.mon_osd_down_out_interval" zero:"kept"`
	// Number of entries that a PG log keeps. Default 1000.
	MinLog int `json:"osd_min_pg_log_entries" yaml:"settings.osd_min_pg_log_entries"`
	// Number of old maps that the monitors keep. Default 500.
	MinMaps int `json:"mon_min_osdmap_epochs" yaml:"settings.mon_min_osdmap_epochs"`
	// Maximum share of all bytes that pgp_num increases and the balancer may leave misplaced at a time. Default 5 %.
	MaxMisplaced Percent `json:"target_max_misplaced_ratio,omitempty" yaml:"settings.target_max_misplaced_ratio" zero:"kept"`
	// Time between two rounds of the balancer. Default 10s.
	BalancerInterval time.Duration `json:"balancer_interval,omitempty" yaml:"settings.balancer_interval"`
	// Any other [setting](settings.md), such as osd_max_backfills, with the default that it has there.
	Settings map[string]string `json:"settings,omitempty" yaml:"settings.NAME"`

	// What the clients do during the run.
	Workload Workload `json:"workload" yaml:"workload"`
	// A list of up to 16 [workloads that run together](experiments.md#several-workloads) and are measured separately.
	// Each has the keys of workload, which then takes only warmup.
	Workloads []Workload `json:"workloads,omitempty" yaml:"workloads"`

	// Duration of the fault phase, such as 20 or 2m. By default it ends ten seconds after the last step, or after 30
	// seconds if there are no steps. With hardware or data, it then also waits for a recovery or trace to finish.
	// In the simulator without those, and with random faults, a step with when counts as if it took all of its within.
	Seconds int `json:"seconds" yaml:"seconds" unit:"seconds"`
	// Random faults, each kind at its own rate.
	Faults []Fault `json:"faults,omitempty" yaml:"faults" zero:"kept"`
	// In swarm mode, an alternative to faults: the seed picks the kinds, and this is the mean time between faults.
	// Default: picked between 300ms and 3s.
	Pace time.Duration `json:"pace,omitempty" yaml:"pace"`
	// Scripted events, in order. May be combined with faults.
	Steps []Step `json:"steps,omitempty" yaml:"steps"`
	// How the run ends: healed (all OSDs come back; the default), lost (one OSD is lost permanently), few (too few
	// OSDs are left to serve, for a while) or settled (the [outcome](../internals/checkers.md#a-generated-operator)
	// of the steps is checked). With hardware or data, OSDs that a clean cluster has marked out stay out by default.
	End End `json:"end" yaml:"end"`
	// How soon after the faults end the cluster must be healthy again. Default 90s, which with hardware or data
	// counts from recovery's last progress.
	Heal int `json:"heal" yaml:"heal" unit:"seconds"`
	// Additional expectations that the run must meet; see below.
	Expect []Claim `json:"expect,omitempty" yaml:"expect"`

	// Zeros lists the keys, such as workload.think, whose zero value is meant and does not select the default.
	Zeros []string `json:"zeros,omitempty" yaml:"-"`
}

// Pool describes one of several pools.
type Pool struct {
	// Defaults to sim, then sim2 and so on. The first pool has id 1, so its placement groups are 1.0, 1.1 and so on.
	Name string `json:"name" yaml:"name"`
	// Number of placement groups. Default 8.
	PGs int `json:"pg_num" yaml:"pg_num"`
	// Number of replicas of each object. Default 3.
	Size int `json:"size" yaml:"size"`
	// Number of replicas that must be available to serve clients. Default 2.
	MinSize int `json:"min_size" yaml:"min_size"`
	// The level at which replicas are separated: host (the default), rack, zone or osd.
	Domain string `json:"failure_domain,omitempty" yaml:"failure_domain"`
	// With failure_domain zone: the number of replicas or shards in each zone, on different hosts. Default 1.
	PerZone int `json:"per_zone,omitempty" yaml:"per_zone"`
	// With failure_domain host: the number of replicas or shards on each host, on different OSDs. Default 1. Simulator
	// only.
	PerHost int `json:"per_host,omitempty" yaml:"per_host"`
	// Number of data shards, which makes this an erasure pool; see cluster.k.
	K int `json:"k,omitempty" yaml:"k" zero:"plain"`
}

// Workload describes what clients do.
type Workload struct {
	// Number of clients that mostly write. They receive each new map immediately. Default 2, or 0 if there are readers.
	Writers int `json:"writers" yaml:"writers" zero:"kept"`
	// Number of clients that mostly read. They keep using their map until an OSD sends them a newer one. Default 2, or 0
	// if there are writers. With both at 0, the cluster is idle.
	Readers int `json:"readers" yaml:"readers" zero:"kept"`
	// Number of clients that are authorized for only some objects but try to access all of them. A nonzero value
	// enables authentication. Simulator only.
	Tenants int `json:"tenants,omitempty" yaml:"tenants" zero:"plain"`
	// Number of clients that watch an object. A nonzero value adds two clients that together send ten notifies a
	// second. Simulator only.
	Watchers int `json:"watchers,omitempty" yaml:"watchers" zero:"plain"`
	// Number of clients that list the pools again and again, in small pages. Simulator only.
	Listers int `json:"listers,omitempty" yaml:"listers" zero:"plain"`
	// Number of concurrent streams of operations (lanes) per client. Default 1.
	Lanes int `json:"lanes" yaml:"lanes"`
	// Number of objects for writes and compare-and-swap. Appends go to a separate set of objects, a quarter as large.
	// Default 16.
	Objects int `json:"objects" yaml:"objects"`
	// Share of operations that go to the hot objects, which are a tenth of all objects. By default, access is uniform.
	Hot Percent `json:"hot,omitempty" yaml:"hot" zero:"kept"`
	// Longest pause between the end of an operation and the start of the next one in the same lane. Default 100ms.
	Think time.Duration `json:"think" yaml:"think" zero:"kept"`
	// Approximate total operations per second, as an alternative to think.
	Rate int `json:"rate,omitempty" yaml:"rate" zero:"kept" unit:"per second"`
	// Share of operations that go to the append objects. Default 25 %.
	Append Percent `json:"append,omitempty" yaml:"append" zero:"kept"`
	// Share of the remaining writes that are compare-and-swap, in steps of 5 %. Default 30 %, or 0 if remove is set.
	Swap Percent `json:"cas,omitempty" yaml:"cas" zero:"kept"`
	// Share of the remaining writes that remove the object, in steps of 5 %. Default 10 %, or 0 if cas is set.
	Remove Percent `json:"remove,omitempty" yaml:"remove" zero:"kept"`

	// Size of each request, in the same form as data.size. A smaller request covers a random part of its object. Default:
	// the whole object, or 4KiB without data.
	Size *Sizes `json:"size,omitempty" yaml:"size"`
	// Share of requests that are reads. Default 30 % for writers and 95 % for readers.
	Reads *Percent `json:"reads,omitempty" yaml:"reads"`
	// Exponent of a Zipf distribution of the objects' popularity, such as 0.99.
	Zipf *Decimal `json:"zipf,omitempty" yaml:"zipf"`
	// Total rate of Poisson arrivals, such as 200/s. Unlike with think and rate, requests do not wait for earlier ones.
	Arrivals Frequency `json:"arrivals,omitempty" yaml:"arrivals"`
	// A [file of requests](traces.md) to replay: a public trace, or CSV with the columns time, operation, object and size.
	Trace string `json:"trace,omitempty" yaml:"trace"`
	// The format of the trace: csv, cloudphysics, ibm, msr, twitter or s3. By default, its first row decides.
	TraceFormat string `json:"trace_format,omitempty" yaml:"trace_format"`
	// Which columns of a CSV trace to use; see below.
	TraceColumns TraceColumns `json:"trace_columns,omitzero" yaml:"trace_columns"`
	// The unit of the trace's numeric times, such as 1ms or 100ns. Default: the format's unit, which is 1s for CSV.
	TraceTimeUnit time.Duration `json:"trace_time_unit,omitempty" yaml:"trace_time_unit"`
	// How many times faster than recorded the trace is replayed, such as 60 or 0.5. Default 1.
	Speedup Decimal `json:"speedup,omitempty" yaml:"speedup"`
	// Requests that end within this time from the start are left out of the results. It is part of seconds, does not
	// delay the steps, and does not shorten the measured recovery. Default 0.
	Warmup time.Duration `json:"warmup,omitempty" yaml:"warmup" zero:"plain"`

	// Only in workloads: the prefix of its columns, as in web.read_p99_ms. Default: the name of its pool.
	Name string `json:"name,omitempty" yaml:"name"`
	// Only in workloads: the pool that it uses. Default: all pools.
	Pool string `json:"pool,omitempty" yaml:"pool"`
	// Only in workloads: objects of its own, with the keys of data. Default: the objects that data has in its pool.
	Data *Data `json:"data,omitempty" yaml:"data"`
}

// TraceColumns selects the columns of a CSV trace.
type TraceColumns struct {
	// The column with a request's time, by its name in the header or its number, counted from 1. Likewise below.
	Time string `json:"time,omitempty" yaml:"time"`
	// The column with the operation.
	Operation string `json:"operation,omitempty" yaml:"operation"`
	// The column with the object's name, or several that form it together, such as bucket+key.
	Object string `json:"object,omitempty" yaml:"object"`
	// The column with the number of bytes. A unit may follow, as in 4*512 for sectors.
	Size string `json:"size,omitempty" yaml:"size"`
	// The column with the offset in bytes, if there is one. A unit may follow, as for size.
	Offset string `json:"offset,omitempty" yaml:"offset"`
}

// Pick chooses the object for an operation and returns its index. The of argument is the number of objects to choose
// from.
func (w *Workload) Pick(r interface{ IntN(int) int }, of int) int {
	one := r.IntN(of)
	if w.Hot > 0 && r.IntN(100_00) < int(w.Hot) {
		one %= (of + 9) / 10
	}
	return one
}

// Fault is a kind of random fault, with its rate.
type Fault struct {
	// One of the kinds listed below.
	Kind string `json:"kind" yaml:"kind"`
	// Mean time between faults of this kind. Default 2s.
	Every time.Duration `json:"every" yaml:"every"`
}

// End specifies how a run ends.
type End string

// The ways in which a run can end.
const (
	Healed End = "healed" // all OSDs come back
	Lost   End = "lost"   // one OSD is lost permanently
	Few    End = "few"    // for a while, fewer than min_size OSDs are left

	// Settled checks how the cluster comes to rest after the last step, before anything is undone.
	Settled End = "settled"
)

// Ends lists all ways in which a run can end.
var Ends = []End{Healed, Lost, Few, Settled}
