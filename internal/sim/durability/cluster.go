package durability

import (
	"time"

	"zeph/internal/sim/hardware"
)

// Year is the period that all rates and probabilities refer to.
const Year = 365 * 24 * time.Hour

// Cluster is a set of OSDs and the pools that share them.
type Cluster struct {
	OSDs        []OSD // indexed by id
	Pools       []*Pool
	NIC, Uplink hardware.Rate // of each host and each rack, per direction; 0 is unlimited
	Throttle    hardware.Rate // limit on the recovery traffic of each OSD; 0 is unlimited
	ObjectSize  float64       // in bytes; the unit of recovery, and what an unreadable sector destroys
	Recovery    Recovery

	// StaysIn, if not nil, reports whether the monitors would leave it to an operator to mark these OSDs out.
	StaysIn func(osds []int32) bool
}

// Recovery describes what the OSDs allow a rebuild. The zero value gives it all the hardware, for one PG at a time.
type Recovery struct {
	Yielded        float64 // share of the time of disks and links that goes to clients
	Backfills      int     // PGs that an OSD rebuilds at once
	Bytes, Objects float64 // limits on what a primary pushes per second; 0 is unlimited
	FullRatio      float64 // an OSD accepts shards until this share of it is in use; 0 is unlimited
}

// OSD is one disk.
type OSD struct {
	Host, Rack int32   // numbered from 0; Host is -1 for an unused id, and Rack is -1 outside all racks
	Capacity   float64 // in bytes
	Disk       hardware.Disk
	Down       bool
}

// Pool is a set of PGs with the same redundancy.
type Pool struct {
	Size, K, MinSize int // K shards of Size are needed to read the data, so K is 1 for replicas
	PGs              []PG

	// Domain holds the failure domain of each OSD, numbered from 0, or -1 if the pool cannot use the OSD.
	Domain []int32
	// Remap returns a function that tells where PGs[i] belongs while some OSDs are out. If Remap is nil, a lost shard
	// is rebuilt on a random OSD in a failure domain that the PG does not use yet, or with Local in the shard's own
	// domain if possible.
	Remap func(out []int32) func(i int) []int32
	Local bool
	// RemapCost is roughly how many straw2 draws it takes to remap one PG.
	RemapCost int

	// Unlisted, if not 0, replaces PGs with that many PGs of UnlistedBytes per shard, each on random OSDs in distinct
	// failure domains. All OSDs must be alike, as must the hosts and the racks, and no host may span two domains.
	Unlisted, UnlistedBytes float64
}

// PG is where one placement group is stored.
type PG struct {
	OSDs   []int32 // fewer than the pool's size if the placement cannot find enough
	Intact int     // the first Intact OSDs have their shards now, and the others are waiting for recovery
	Bytes  float64 // of one shard
}

// Risks lists what can go wrong. A rate of 0 turns a cause off.
type Risks struct {
	DiskLoss, HostLoss, RackLoss float64 // permanent failures per disk, host or rack and year

	HostOutages, RackOutages float64 // temporary failures per host or rack and year
	Downtime                 time.Duration
	Writes                   bool // clients write to every PG that has min_size shards

	PowerFailures float64 // per year
	PowerLoss     float64 // share of the hosts that do not return from a power failure

	SectorErrors float64 // sectors that become unreadable, per disk and year
	Scrub        time.Duration
	BitErrors    float64 // unrecoverable errors per bit read

	DownOut time.Duration // from a failure to the start of the rebuild
	Replace time.Duration // the same, if the rebuild needs new hardware
	Repair  time.Duration // if not 0, the duration of every rebuild, wherever it goes
}

// Cause is a kind of failure. If several contribute to a loss, it is attributed to the one that is listed last.
type Cause int

// The causes. Those up to PowerFailure are also the kinds of units.
const (
	DiskLoss Cause = iota
	HostOutage
	HostLoss
	RackOutage
	RackLoss
	PowerFailure
	SectorError
	Degraded // shards that are missing now
	causes

	unitKinds = PowerFailure + 1
)

// String returns the name of the cause in JSON.
func (c Cause) String() string {
	return [causes]string{"disk", "host_outage", "host", "rack_outage", "rack", "power", "sector", "degraded"}[c]
}

func (c Cause) isTemporary() bool { return c == HostOutage || c == RackOutage }

func (r *Risks) rate(kind Cause) float64 {
	return [unitKinds]float64{r.DiskLoss, r.HostOutages, r.HostLoss, r.RackOutages, r.RackLoss, r.PowerFailures}[kind]
}

func years(d time.Duration) float64 { return float64(d) / float64(Year) }

// members returns the OSDs of each disk, host or rack, according to the kind of unit.
func (c *Cluster) members(kind Cause) (all [][]int32) {
	for id, o := range c.OSDs {
		at := int(o.Host)
		switch {
		case o.Host < 0:
		case kind == DiskLoss:
			at = len(all)
		case kind == RackLoss || kind == RackOutage:
			at = int(o.Rack)
		}
		for len(all) <= at {
			all = append(all, nil)
		}
		if at >= 0 {
			all[at] = append(all[at], int32(id))
		}
	}
	return all
}

// Hosts returns the number of hosts.
func (c *Cluster) Hosts() int { return len(c.members(HostLoss)) }

// Racks returns the number of racks.
func (c *Cluster) Racks() int { return len(c.members(RackLoss)) }

// HostsIn returns how many hosts make up a share of the cluster: the nearest number, but at least one.
func (c *Cluster) HostsIn(share float64) int { return max(1, int(share*float64(c.Hosts())+0.5)) }
