// Package softtest builds views of a small cluster, for table tests of code that reads a softstate.View.
package softtest

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Cluster is a test fixture that models a cluster as the monitor leader sees it. A test edits the fields and then calls
// View.
//
// A new Cluster is healthy. It has monitors a (the leader), b and c, and osd.0 to osd.3 on hosts h0 to h3. Each disk
// holds 100 GiB, of which 10 GiB are used. Pool "data" has size 3, min_size 2, and two PGs, each with 10 objects of
// 1 MiB. PG 1.0 is on OSDs 0, 1, 2, and PG 1.1 is on OSDs 1, 2, 3.
type Cluster struct {
	NoOut []string // the OSDs and buckets that have their own noout flag

	Now         core.Time
	Map         *osdmap.Map
	Settings    softstate.Settings // initialized to the default settings
	Autoscale   map[osdmap.PoolID]string
	Fitted      map[osdmap.OSDID]crush.Weight
	SplitBrains map[osdmap.OSDID]softstate.SplitBrain
	Sites       map[osdmap.OSDID]softstate.Site

	Unconfirmed osdmap.Epoch
	Learner     string   // a fourth monitor, which has no vote; empty if none
	Strays      []string // monitors whose state differs from the leader's
	State       *softstate.State
	Log         []wire.LogLine // cluster log, oldest line first

	// The reports that the daemons send. Delete a daemon's entry to simulate a daemon that has stopped reporting.
	// Each Clock holds an offset from the leader's clock.
	Beacons map[osdmap.OSDID]*wire.Beacon
	PGs     []wire.PGStat           // indexed by seed; each is reported by its acting primary
	Follows map[string]*wire.Follow // follower reports

	mappings softstate.Mappings
	down     map[osdmap.OSDID]softstate.DownTime
	changes  map[osdmap.Epoch][]byte
}

// Sizes in bytes.
const (
	MiB = 1 << 20
	GiB = 1 << 30
)

// GID returns an OSD's incarnation id.
func GID(id osdmap.OSDID) wire.GID { return 100 + wire.GID(id) }

// New returns a healthy cluster in epoch 1, whose leader has just started.
func New() *Cluster {
	const term = 7
	c := &Cluster{
		Now: core.Time{Mono: time.Hour, Wall: 1_000_000}, Map: osdmap.New(osdmap.UUID{1}, 0), State: softstate.New(term, time.Hour),
		Settings: softstate.Settings{
			Grace: 2 * time.Second, AdjustGrace: true, ReportTimeout: 10 * time.Second, MinUpRatio: 300_000, MinReporters: 2, ReporterLevel: "host",
			DownOutInterval: time.Minute, MaxAutoOutRatio: 250_000, SubtreeLimit: "rack", SlowPingRatio: 250_000, ClockDrift: 500 * time.Millisecond, DefaultSize: 3,
			MaxPGsPerOSD: 250, MaxMisplaced: 50_000, ResizePatience: 10 * time.Minute,
			ScrubOverdue: 252 * time.Hour, DeepScrubOverdue: 294 * time.Hour, StallPatience: 3 * time.Minute,
		},
		Beacons: make(map[osdmap.OSDID]*wire.Beacon), Follows: map[string]*wire.Follow{"b": {Name: "b", Epoch: 1}, "c": {Name: "c", Epoch: 1}},
		down: make(map[osdmap.OSDID]softstate.DownTime), changes: make(map[osdmap.Epoch][]byte),
	}
	c.Edit(func(ch *osdmap.Change) {
		n, ratios, in := int32(4), osdmap.DefaultRatios(), crush.One
		ch.Crush, ch.MaxOSD, ch.Ratios = emptyCrush(), &n, &ratios
		for id := range osdmap.OSDID(n) {
			at := crush.Location{{Type: "host", Name: fmt.Sprintf("h%d", int32(id))}, {Type: "root", Name: "default"}}
			ch.Crush = must(ch.Crush.AddDevice(crush.Device{ID: crush.ItemID(id), Name: id.String()}, crush.One, at))
			addrs := []osdmap.Addr{{Name: "public.data", Addr: fmt.Sprintf("tcp://h%d:6800", int32(id))}}
			ch.OSDs[id] = osdmap.OSDChange{Create: true, Weight: &in, Up: &osdmap.Boot{GID: uint64(GID(id)), Store: osdmap.UUID{byte(1 + id)}, Addrs: addrs}}
			c.Beacons[id] = &wire.Beacon{OSD: id, GID: GID(id), Size: 100 * GiB, Used: 10 * GiB, Complete: true, Term: term}
		}
		ch.Pools = []osdmap.Pool{{ID: 1, Name: "data", Type: osdmap.Replicated, Size: 3, MinSize: 2, PGNum: 2, PGPNum: 2, ObjectHash: osdmap.HashRJenkins}}
		for seed, osds := range [][]osdmap.OSDID{{0, 1, 2}, {1, 2, 3}} {
			pg := osdmap.PGID{Pool: 1, Seed: uint32(seed)}
			ch.Upmap[pg] = osds
			c.PGs = append(c.PGs, wire.PGStat{PG: wire.PG(pg), State: "active+clean", Objects: 10, Bytes: 10 * MiB})
		}
	})
	return c
}

// emptyCrush returns a CRUSH map without devices, whose rule puts each replica on a different host.
func emptyCrush() *crush.Map {
	const host, root = 1, 2
	return &crush.Map{
		Tunables: crush.DefaultTunables(),
		Types:    []crush.Type{{ID: 0, Name: "osd"}, {ID: host, Name: "host"}, {ID: root, Name: "root"}},
		Buckets:  []crush.Bucket{{ID: -1, Name: "default", Type: root, Alg: crush.Straw2}},
		Rules: []crush.Rule{{Name: "by_host", Type: crush.Replicated, MinSize: 1, MaxSize: 10, Steps: []crush.Step{
			{Op: crush.OpTake, Arg1: -1}, {Op: crush.OpChooseleafFirstn, Arg2: host}, {Op: crush.OpEmit},
		}}},
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic("softtest: " + err.Error())
	}
	return v
}

// Edit applies a change as the next epoch. It panics if the change is not valid for the map.
func (c *Cluster) Edit(edit func(*osdmap.Change)) {
	ch := c.Map.Next(c.Now.Wall)
	edit(ch)
	c.Map, c.changes[ch.Epoch()] = must(c.Map.Apply(ch)), must(ch.Encode())
	if c.mappings.Table == nil {
		c.mappings.Reset(c.Map)
	} else {
		c.mappings.Advance(c.Map)
	}
	c.State.Update(c.Map, c.Now)
	c.State.NoteSwitchovers(&c.mappings, c.Now.Mono)
}

// EditPool changes the pool "data" in the next epoch, and removes the upmaps if its size changes.
func (c *Cluster) EditPool(edit func(*osdmap.Pool)) {
	p, _ := c.Map.Pool(1)
	size := p.Size
	edit(&p)
	c.Edit(func(ch *osdmap.Change) {
		ch.Pools = []osdmap.Pool{p}
		for pg := range c.Map.AllUpmaps() {
			if p.Size != size {
				ch.Upmap[pg] = nil
			}
		}
	})
}

// SetFlags sets cluster flags in the next epoch.
func (c *Cluster) SetFlags(f osdmap.Flags) { c.Edit(func(ch *osdmap.Change) { ch.SetFlags = f }) }

// Down marks OSDs down in the next epoch.
func (c *Cluster) Down(ids ...osdmap.OSDID) {
	c.Edit(func(ch *osdmap.Change) {
		for _, id := range ids {
			ch.OSDs[id] = osdmap.OSDChange{Down: true}
			c.down[id] = softstate.DownTime{Epoch: ch.Epoch(), Since: c.Now.Mono, Counted: c.Now.Mono}
		}
	})
}

// Out marks OSDs out in the next epoch, as an operator does.
func (c *Cluster) Out(ids ...osdmap.OSDID) {
	c.Edit(func(ch *osdmap.Change) {
		for _, id := range ids {
			ch.OSDs[id] = osdmap.OSDChange{Weight: new(crush.Weight)}
		}
	})
}

// Pass delivers every daemon's report, and then advances the clock by d.
func (c *Cluster) Pass(d time.Duration) {
	c.report()
	c.Now.Mono += d
	c.Now.Wall += osdmap.UnixMilli(d / time.Millisecond)
}

// report stores a message from each running daemon.
func (c *Cluster) report() {
	for id := range c.Map.OSDs() {
		if c.Beacons[id] == nil || !c.Map.IsUp(id) {
			continue
		}
		b := *c.Beacons[id]
		for _, stat := range c.PGs {
			if at, _ := c.mappings.Table.PG(osdmap.PGID(stat.PG)); at.ActingPrimary == id {
				stat.Epoch = c.Map.Epoch()
				stat.Interval = c.mappings.IntervalStart(osdmap.PGID(stat.PG))
				if stat.Acting == nil {
					stat.Acting = at.ActingMembers()
				}
				b.PGs = append(b.PGs, stat)
			}
		}
		b.Clock += c.Now.Wall
		c.State.Beacon(c.Map, c, c.Now.Mono, &b, false)
		c.State.OSD(id).NoteClock(c.Now, 0)
	}
	for _, f := range c.Follows {
		sent := *f
		sent.Clock += c.Now.Wall
		c.State.Follow(c.Now, &sent)
	}
}

// View delivers every daemon's report and returns the resulting view.
func (c *Cluster) View() *softstate.View {
	c.report()
	v := &softstate.View{
		Now: c.Now, Self: softstate.Self{Strays: c.Strays, Name: "a", Clock: c.Now.Wall}, Map: c.Map, Mappings: &c.mappings, Tree: new(softstate.Tree).Of(c.Map.Crush()),
		Settings: c.Settings, Autoscale: c.Autoscale, NoOut: c.NoOut, History: c, MonmapVersion: 1, Down: c.down, Facts: c.State.Facts,
		Fitted: c.Fitted, Sites: c.Sites, SplitBrains: c.SplitBrains, Unconfirmed: c.Unconfirmed,
	}
	for _, name := range []string{"a", "b", "c"} {
		v.Monmap = append(v.Monmap, wire.MonInfo{Name: name, Control: "tcp://" + name + ":7401"})
		v.Members = append(v.Members, core.Member{Name: name, Voter: true})
	}
	if c.Learner != "" {
		v.Monmap = append(v.Monmap, wire.MonInfo{Name: c.Learner})
		v.Members = append(v.Members, core.Member{Name: c.Learner})
	}
	return v
}

// Change implements softstate.History.
func (c *Cluster) Change(e osdmap.Epoch) ([]byte, bool) { b, ok := c.changes[e]; return b, ok }

// Lines implements softstate.History.
func (c *Cluster) Lines() iter.Seq[wire.LogLine] {
	lines := slices.Clone(c.Log)
	slices.Reverse(lines)
	return slices.Values(lines)
}
