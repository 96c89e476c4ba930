package durability

import (
	"maps"
	"slices"
	"time"

	"zeph/internal/sim/hardware"
)

// resource is something that recovery keeps busy: a part of the OSD, host or rack with the given number.
type resource struct {
	part int
	id   int32
}

// The parts of resources.
const (
	osdDisk = iota
	hostSend
	hostReceive
	rackSend
	rackReceive
	// The others are limits rather than hardware. They accrue while the clients have their turn.
	osdThrottle
	primaryBytes
	primaryObjects
)

// demand is the work that one PG gives to one resource.
type demand struct {
	resource
	seconds float64
}

// mostJobs limits the PGs of a pool from which a rebuild's pace is computed.
const mostJobs = 4096

// traffic adds up how many seconds of work a rebuild gives to each resource.
type traffic struct {
	*Cluster
	busy     map[resource]float64
	received map[int32]float64 // bytes, by OSD
	jobs     [][][]demand      // by pool and PG
	job      []demand          // of the PG that is being added
}

func newTraffic(c *Cluster) *traffic {
	return &traffic{Cluster: c, busy: make(map[resource]float64), received: make(map[int32]float64), jobs: make([][][]demand, len(c.Pools))}
}

// recover adds the work for one PG. The first source is the primary, which gathers a shard from each of the others and
// sends one to each target.
func (t *traffic) recover(pool int, sources, targets []int32, bytes float64) {
	if len(targets) == 0 {
		return
	}
	t.job = t.job[:0]
	objects := bytes * float64(len(sources)) / t.ObjectSize
	transfer := func(osd int32, rate hardware.Rate, perObject time.Duration) {
		t.use(osdThrottle, osd, bytes, float64(t.Throttle))
		t.use(osdDisk, osd, bytes, float64(rate))
		t.use(osdDisk, osd, objects*perObject.Seconds(), float64(max(t.OSDs[osd].Disk.Depth, 1)))
	}
	for _, osd := range sources {
		transfer(osd, t.OSDs[osd].Disk.Read, t.OSDs[osd].Disk.Access)
		t.send(osd, sources[0], bytes)
	}
	for _, osd := range targets {
		transfer(osd, t.OSDs[osd].Disk.Write, t.OSDs[osd].Disk.Sync)
		t.send(sources[0], osd, bytes)
		t.use(primaryBytes, sources[0], bytes, t.Recovery.Bytes)
		t.use(primaryObjects, sources[0], objects, t.Recovery.Objects)
		t.received[osd] += bytes
	}
	for _, d := range t.job {
		t.busy[d.resource] += d.seconds
	}
	if len(t.jobs[pool]) < mostJobs {
		t.jobs[pool] = append(t.jobs[pool], slices.Clone(t.job))
	}
}

func (t *traffic) send(from, to int32, bytes float64) {
	a, b := &t.OSDs[from], &t.OSDs[to]
	if a.Host != b.Host {
		t.use(hostSend, a.Host, bytes, float64(t.NIC))
		t.use(hostReceive, b.Host, bytes, float64(t.NIC))
	}
	if a.Rack != b.Rack {
		t.use(rackSend, a.Rack, bytes, float64(t.Uplink))
		t.use(rackReceive, b.Rack, bytes, float64(t.Uplink))
	}
}

// use adds an amount of work to the current PG, for a resource that does so much of it per second.
func (t *traffic) use(part int, id int32, amount, rate float64) {
	if rate == 0 || id < 0 {
		return
	}
	if part < osdThrottle {
		rate *= 1 - t.Recovery.Yielded
	}
	r := resource{part, id}
	if i := slices.IndexFunc(t.job, func(d demand) bool { return d.resource == r }); i >= 0 {
		t.job[i].seconds += amount / rate
	} else {
		t.job = append(t.job, demand{r, amount / rate})
	}
}

// seconds returns the duration of the rebuild. The resources work in parallel, so the busiest one decides.
func (t *traffic) seconds() (most float64) {
	for _, seconds := range t.busy {
		most = max(most, seconds)
	}
	return most
}

// pace returns how many seconds a PG of a pool takes on average if it goes first, and from a random place in the queue.
// Even the first PG shares each resource with the others that hold a reservation on the OSDs behind it.
func (t *traffic) pace(pool int, osdsPerHost, osdsPerRack float64) (first, mean float64) {
	for _, job := range t.jobs[pool] {
		earliest, latest := 0.0, 0.0
		for _, d := range job {
			atOnce := float64(max(t.Recovery.Backfills, 1))
			switch d.part {
			case hostSend, hostReceive:
				atOnce *= osdsPerHost
			case rackSend, rackReceive:
				atOnce *= osdsPerRack
			}
			earliest, latest = max(earliest, min(atOnce*d.seconds, t.busy[d.resource])), max(latest, t.busy[d.resource])
		}
		first, mean = first+earliest, mean+(earliest+latest)/2
	}
	n := float64(max(len(t.jobs[pool]), 1))
	return first / n, mean / n
}

// overflow returns the share of the rebuilt bytes that exceeds the full ratio of OSDs that already store so much.
func (t *traffic) overflow(stored []float64) float64 {
	all, over := 0.0, 0.0
	for _, osd := range slices.Sorted(maps.Keys(t.received)) {
		room := max(0, t.Recovery.FullRatio*t.OSDs[osd].Capacity-stored[osd])
		all, over = all+t.received[osd], over+max(0, t.received[osd]-room)
	}
	if all == 0 || t.Recovery.FullRatio == 0 {
		return 0
	}
	return over / all
}
