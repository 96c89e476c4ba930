package resource

import (
	"container/list"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/hardware"
	"zeph/pkg/store"
)

// Disk is a disk. A request holds one of its slots for its transfer and its access or sync time, and the transfers of
// all slots share one channel. With a depth of 1, it is therefore a single server.
type Disk struct {
	spec           hardware.Disk
	slots, channel *server
	dice           core.Dice
}

// Disk returns an OSD's disk.
func (m *Model) Disk(at hardware.Place) *Disk {
	name := fmt.Sprint("osd.", at.OSD)
	if m.spec.Shared {
		name, at.OSD = sharedName, 0
	}
	if m.disks[at.OSD] == nil {
		spec := m.spec.At(at).Disk
		m.disks[at.OSD] = &Disk{spec, m.newServer(name+" disk", spec.Depth), m.newServer(name+" disk", 1),
			core.DiceFor(m.seed, name+" disk")}
	}
	return m.disks[at.OSD]
}

// Read queues a read of n bytes from the given number of places, and returns when it will be done.
func (d *Disk) Read(now time.Duration, n uint64, places int) time.Duration {
	return d.serve(now, d.spec.Read.Time(n), vary(d.dice.At(now), d.spec.Spread, time.Duration(places)*d.spec.Access))
}

// Write queues a write of n bytes with the given number of syncs, and returns when it will be done.
func (d *Disk) Write(now time.Duration, n uint64, syncs int) time.Duration {
	return d.serve(now, d.spec.Write.Time(n), vary(d.dice.At(now), d.spec.Spread, time.Duration(syncs)*d.spec.Sync))
}

// WritesIn returns how many bytes the disk writes in the given time, but at least one block.
func (d *Disk) WritesIn(t time.Duration) uint64 {
	return max(1, uint64(t/max(1, d.spec.Write.Time(store.BlockSize)))) * store.BlockSize
}

// Overwrite queues writes of n bytes in total to the given number of scattered places, and returns when they will be
// done. The disk's rate of random writes is for a full queue, so they do not overlap with other transfers.
func (d *Disk) Overwrite(now time.Duration, n uint64, places int) time.Duration {
	seeks := time.Duration(places) * d.spec.Access / time.Duration(len(d.slots.free))
	if d.spec.WriteIOPS > 0 { // this includes the transfer of one block
		seeks = time.Duration(places) * time.Second / time.Duration(d.spec.WriteIOPS)
		seeks = max(0, seeks-d.spec.Write.Time(uint64(places)*store.BlockSize))
	}
	return d.serve(now, seeks+d.spec.Write.Time(n), 0)
}

func (d *Disk) serve(now, transfer, latency time.Duration) time.Duration {
	start := max(now, *d.slots.next())
	return d.slots.serve(now, d.channel.serve(start, transfer)-start+latency)
}

// Cache remembers which ranges of objects a host has in memory, and evicts those that were used least recently.
type Cache struct {
	limit, used uint64
	entries     map[Extent]*list.Element // never iterated
	order       list.List                // of cached, most recently used first
}

// Extent identifies a range of an object by its start.
type Extent struct {
	OSD    int
	Key    store.Key
	Offset uint64
}

type cached struct {
	Extent
	length uint64
}

// Has reports whether the cache holds n bytes at an extent, either by themselves or as a part of the whole object.
func (c *Cache) Has(e Extent, n uint64) bool {
	for _, start := range []uint64{e.Offset, 0} {
		entry := c.entries[Extent{e.OSD, e.Key, start}]
		if entry != nil && start+entry.Value.(cached).length >= e.Offset+n {
			c.order.MoveToFront(entry)
			return true
		}
	}
	return false
}

// Add caches n bytes at an extent.
func (c *Cache) Add(e Extent, n uint64) {
	if n == 0 || pages(n) > c.limit || c.Has(e, n) {
		return
	}
	c.Drop(e)
	if c.entries == nil {
		c.entries = make(map[Extent]*list.Element)
	}
	c.entries[e], c.used = c.order.PushFront(cached{e, n}), c.used+pages(n)
	for c.used > c.limit {
		c.Drop(c.order.Back().Value.(cached).Extent)
	}
}

// Drop removes an extent from the cache.
func (c *Cache) Drop(e Extent) {
	if entry := c.entries[e]; entry != nil {
		c.used -= pages(c.order.Remove(entry).(cached).length)
		delete(c.entries, e)
	}
}

// pages rounds a length up to whole pages of memory.
func pages(n uint64) uint64 { return (n + store.BlockSize - 1) / store.BlockSize * store.BlockSize }
