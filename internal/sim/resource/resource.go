package resource

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/hardware"
	"zeph/internal/sim/measure"
)

// server serves requests in the order of their arrival, on one or more slots.
type server struct {
	name  string
	free  []time.Duration // when each slot will have finished its work
	busy  time.Duration   // total service time on all slots, including work that is still queued
	usage time.Duration   // the part of busy that falls into the periods that Measure has covered
}

// next returns the slot that is free first.
func (s *server) next() *time.Duration { return &s.free[slices.Index(s.free, slices.Min(s.free))] }

// serve queues work, and returns when it will be done.
func (s *server) serve(now, work time.Duration) time.Duration {
	slot := s.next()
	*slot, s.busy = max(*slot, now)+work, s.busy+work
	return *slot
}

// served returns the service time up to now.
func (s *server) served(now time.Duration) time.Duration {
	done := s.busy
	for _, free := range s.free {
		done -= max(0, free-now)
	}
	return done
}

// Model holds the resources of a cluster. Its methods create them on first use.
type Model struct {
	spec    hardware.Spec
	seed    uint64
	servers []*server
	hosts   map[string]*Host // never iterated
	racks   map[int]*duplex  // never iterated
	disks   map[int]*Disk    // by OSD; never iterated

	measuring bool
	measured  time.Duration // total length of the measured periods
}

// New returns the model for a filled description. The seed determines the times that have a spread.
func New(spec hardware.Spec, seed uint64) *Model {
	return &Model{
		spec: spec, seed: seed,
		hosts: map[string]*Host{}, racks: map[int]*duplex{}, disks: map[int]*Disk{},
	}
}

// vary picks a time from a distribution with the given mean.
func vary(r *core.Rand, s hardware.Spread, mean time.Duration) time.Duration {
	if !s.IsSet() {
		return mean
	}
	return s.At(r.IntN(hardware.Ranks), mean)
}

func (m *Model) newServer(name string, slots int) *server {
	s := &server{name: name, free: make([]time.Duration, max(1, slots))}
	m.servers = append(m.servers, s)
	return s
}

// Host is a machine.
type Host struct {
	nic    *duplex
	uplink *duplex // nil if it is unlimited
	rack   int
	cpu    hardware.CPU
	cores  *server // nil if they are unlimited
	dice   core.Dice
	Cache  Cache
}

// sharedName is the name of the only host and the only disk of a shared machine.
const sharedName = "shared"

// Host returns the host with the given name. For a monitor or client, all levels of the place are -1.
func (m *Model) Host(name string, at hardware.Place) *Host {
	if m.spec.Shared {
		name, at.Rack = sharedName, -1
	}
	if h := m.hosts[name]; h != nil {
		return h
	}
	at.OSD = -1
	spec := m.spec.At(at)
	h := &Host{nic: m.newDuplex(name+" nic", spec.NIC), rack: at.Rack, cpu: spec.CPU, dice: core.DiceFor(m.seed, name+" cpu")}
	h.Cache.limit = uint64(spec.Cache)
	if spec.CPU.IsLimited() {
		h.cores = m.newServer(name+" cpu", spec.CPU.Cores)
	}
	if at.Rack >= 0 && spec.Uplink != 0 {
		if m.racks[at.Rack] == nil {
			m.racks[at.Rack] = m.newDuplex(fmt.Sprintf("r%d uplink", at.Rack), spec.Uplink)
		}
		h.uplink = m.racks[at.Rack]
	}
	m.hosts[name] = h
	return h
}

// Compute occupies a core with n bytes, and returns when it will be done.
func (h *Host) Compute(now time.Duration, n int) time.Duration { return h.work(now, 0, n) }

// Commit occupies a core with a part of a commit, which has n bytes of large writes and some syncs. It returns when it
// will be done.
func (h *Host) Commit(now time.Duration, n uint64, syncs int) time.Duration {
	work := time.Duration(syncs)*h.cpu.Commit + h.cpu.Write.Time(n)
	if work == 0 {
		return now
	}
	return h.work(now, work, 0)
}

// Fetch occupies a core with n bytes that come from a disk, and returns when it will be done. Handing the read to
// another thread costs as much as a message.
func (h *Host) Fetch(now time.Duration, n uint64) time.Duration {
	return h.work(now, h.cpu.Message+h.cpu.Read.Time(n), 0)
}

// work occupies a core. A scheduler does not run work in the order of its arrival, which changes who waits but not how
// much gets done. So the spread applies to the time until the work is done, and not to the core's time.
func (h *Host) work(now, fixed time.Duration, n int) time.Duration {
	if h.cores == nil {
		return now
	}
	return now + vary(h.dice.At(now), h.cpu.Spread, h.cores.serve(now, fixed+h.cpu.Throughput.Time(uint64(n)))-now)
}

// Measure starts or stops a period that counts for Busiest.
func (m *Model) Measure(now time.Duration, on bool) {
	if on == m.measuring {
		return
	}
	sign := time.Duration(1)
	m.measuring = on
	if on {
		sign = -1
	}
	m.measured += sign * now
	for _, s := range m.servers {
		s.usage += sign * s.served(now)
	}
}

// Reset forgets the measured periods, and starts a new one.
func (m *Model) Reset(now time.Duration) {
	m.measuring, m.measured = false, 0
	for _, s := range m.servers {
		s.usage = 0
	}
	m.Measure(now, true)
}

// Busiest stops measuring, and returns the n resources with the highest utilization.
func (m *Model) Busiest(now time.Duration, n int) []measure.Usage {
	m.Measure(now, false)
	var all []measure.Usage
	for _, s := range m.servers {
		millionths := int(s.usage / time.Duration(len(s.free)) * 1000 / max(1, m.measured/1000))
		if last := len(all) - 1; last >= 0 && all[last].Name == s.name { // a disk has two servers
			all[last].Busy = max(all[last].Busy, millionths)
		} else {
			all = append(all, measure.Usage{Name: s.name, Busy: millionths})
		}
	}
	slices.SortStableFunc(all, func(a, b measure.Usage) int { return cmp.Compare(b.Busy, a.Busy) })
	for i := range all {
		all[i].Busy = min(1000, (all[i].Busy+500)/1000)
	}
	return slices.Clone(all[:min(n, len(all))])
}
