package durability

import (
	"time"

	"zeph/internal/hardware"
)

// resource is something that recovery keeps busy: a part of the OSD, host or rack with the given number.
type resource struct {
	part int
	id   int32
}

// The parts of resources.
const (
	osdDisk = iota
	osdThrottle
	hostSend
	hostReceive
	rackSend
	rackReceive
)

// traffic adds up how many seconds of work a rebuild gives to each resource.
type traffic struct {
	*Cluster
	busy map[resource]float64
}

func newTraffic(c *Cluster) traffic { return traffic{c, make(map[resource]float64)} }

// recover adds the work for one PG. The first source is the primary, which gathers a shard from each of the others and
// sends one to each target.
func (t traffic) recover(sources, targets []int32, bytes float64) {
	if len(targets) == 0 {
		return
	}
	objects := bytes * float64(len(sources)) / t.ObjectSize
	transfer := func(osd int32, rate hardware.Rate, perObject time.Duration) {
		t.use(osdThrottle, osd, bytes, t.Throttle)
		t.use(osdDisk, osd, bytes, rate)
		t.busy[resource{osdDisk, osd}] += objects * perObject.Seconds() / float64(max(t.OSDs[osd].Disk.Depth, 1))
	}
	for _, osd := range sources {
		transfer(osd, t.OSDs[osd].Disk.Read, t.OSDs[osd].Disk.Access)
		t.send(osd, sources[0], bytes)
	}
	for _, osd := range targets {
		transfer(osd, t.OSDs[osd].Disk.Write, t.OSDs[osd].Disk.Sync)
		t.send(sources[0], osd, bytes)
	}
}

func (t traffic) send(from, to int32, bytes float64) {
	a, b := &t.OSDs[from], &t.OSDs[to]
	if a.Host != b.Host {
		t.use(hostSend, a.Host, bytes, t.NIC)
		t.use(hostReceive, b.Host, bytes, t.NIC)
	}
	if a.Rack != b.Rack {
		t.use(rackSend, a.Rack, bytes, t.Uplink)
		t.use(rackReceive, b.Rack, bytes, t.Uplink)
	}
}

func (t traffic) use(part int, id int32, bytes float64, rate hardware.Rate) {
	if rate > 0 && id >= 0 {
		t.busy[resource{part, id}] += bytes / float64(rate)
	}
}

// seconds returns the duration of the rebuild. The resources work in parallel, so the busiest one decides.
func (t traffic) seconds() (most float64) {
	for _, seconds := range t.busy {
		most = max(most, seconds)
	}
	return most
}
