package osd

import (
	"fmt"

	"zeph/internal/core"
	"zeph/internal/core/paged"
	"zeph/internal/core/pg"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
)

// Core is the state machine of one OSD; see core.Core for its events and effects. The OSD starts on its first event.
type Core struct {
	*env

	// These fields hold the OSD's components. To avoid dependency cycles, a component holds pointers only to components
	// listed before it. It can call Core or a later component only through a callback that New provides.
	mons         *monitors
	pgs          *pgSet
	gaps         *gaps
	maps         *maps
	server       *mapServer
	fetch        *fetcher
	beats        *heartbeats
	ports        *portTester
	commits      *commits
	leases       *leases
	asks         *asks
	reservations *reservations
	gate         *gate
	waiting      *waiting
	top          *topReports
	ops          *ops
	life         *lifecycle
	settings     *clusterSettings
	beacons      *beacons
	commands     *commands

	unlogged pg.Unlogged  // updated by the PGs
	logs     pg.LogBudget // read by the PGs

	watches pg.WatchLoad // updated by the PGs
	attrs   pg.AttrMemory
	txnPool pg.TxnPool     // used by the PGs
	trim    pg.TrimPace    // updated by the PGs
	parts   pg.PartTraffic // updated by the PGs
	links   sched.Links
	todo    []todo        // events to deliver to PGs at the end of this step
	gonePGs []osdmap.PGID // PGs whose data was deleted in this step

	rest    rest
	ticking bool // tickSome yielded partway through the PGs and will resume after the queued events
}

// New returns the core of an OSD. The configuration must be valid.
func New(cfg Config) *Core {
	c := &Core{env: newEnv(cfg)}
	c.mons = &monitors{env: c.env, all: cfg.Mons, version: cfg.MonmapVersion}
	c.pgs = &pgSet{byID: map[osdmap.PGID]*localPG{}}
	c.gaps = &gaps{env: c.env, pgs: c.pgs, onChange: func() { c.toAll(pg.GapsChanged{}) }}
	c.maps = &maps{env: c.env, gaps: c.gaps, onDurable: c.enforce}
	c.server = newMapServer(c.env, c.maps)
	c.fetch = &fetcher{env: c.env, mons: c.mons, maps: c.maps}
	c.beats = &heartbeats{env: c.env, mons: c.mons, fetch: c.fetch, pgs: c.pgs, rand: core.RandFor(cfg.Seed, cfg.ID.String()+"/heartbeat")}
	c.beats.near.env = c.env
	c.ports = &portTester{env: c.env}
	c.commits = &commits{env: c.env}
	c.leases = &leases{env: c.env, pgs: c.pgs, beats: c.beats, told: map[osdmap.OSDID]toldSpace{}}
	c.asks = &asks{env: c.env, mons: c.mons, fetch: c.fetch}
	c.reservations = &reservations{env: c.env, notify: c.later}
	c.gate = &gate{env: c.env, keys: newKeys(cfg.HasKey)}
	c.waiting = &waiting{env: c.env}
	c.top = &topReports{env: c.env, mons: c.mons}
	c.ops = &ops{env: c.env, top: c.top, pgs: c.pgs, running: map[core.Request]op{}}
	c.life = newLifecycle(c.env, c.mons, c.fetch, c.beats)
	c.life.servedAlone = c.servedAlone
	c.fetch.onAnswer, c.beats.onAnswer = c.life.joinIfCurrent, c.life.boot
	c.settings = &clusterSettings{env: c.env}
	c.beacons = &beacons{
		env: c.env, mons: c.mons, onAnswer: c.beaconAnswered, sent: map[osdmap.PGID]sentStat{},
		pgs: c.pgs, gaps: c.gaps, settings: c.settings, gate: c.gate, ops: c.ops, beats: c.beats, commits: c.commits,
	}
	c.commands = &commands{
		pages: paged.NewCache(pageCacheBytes),
		env:   c.env, gate: c.gate, pgs: c.pgs, gaps: c.gaps, ops: c.ops, settings: c.settings, numbers: c.numbers, toPG: c.toPG,
	}
	return c
}

// Step handles one event and returns the effects.
func (c *Core) Step(now core.Time, ev core.Event) []core.Effect {
	clear(c.out)
	c.now, c.out = now, c.out[:0]
	if c.phase == created {
		c.load()
	}
	if c.phase != gone {
		c.handle(ev)
	}
	if c.phase != gone {
		c.finish()
		c.endRest()
	}
	c.top.disk.observe(now.Mono, ev, c.out)
	return c.out
}

func (c *Core) handle(event core.Event) {
	switch ev := event.(type) {
	case core.Received:
		c.received(ev)
	case core.SessionReset:
		// The PGs need not be told about the reset, because their calls on this session fail anyway.
		c.waiting.dropSession(ev.Session)
		if id, ok := osdOf(ev.From.Entity); ok {
			c.links.NoteReset(id, ev.Class, c.now.Mono)
		}
	case core.Backlog:
		if id, ok := osdOf(ev.Peer.Entity); ok {
			c.links.NoteBacklog(id, ev.Class, c.now.Mono)
		}
	case core.Unreachable:
		c.beats.unreachable(ev)
	case core.Answered:
		if !c.toOwner(ev.Token, event) {
			c.answered(ev)
		}
	case core.Durable:
		c.commits.noteDurable()
		c.disk.Durable(ev.Token, c.now.Mono)
		if !c.toOwner(ev.Token, event) {
			c.durable(ev)
		}
	case core.ReadDone:
		if !c.toOwner(ev.Token, event) {
			c.readDone(ev)
		}
	case core.Fired:
		c.fired(ev)
	case core.Continue:
		if !c.toOwner(ev.Token, event) {
			c.goOn(ev)
		}
	case core.StoreStats:
		c.stats = ev.Stats
		c.commits.noteStats()
		c.space.SetOwn(ev.Stats)
	case AddressLost:
		c.lostAddr = ev.Addr
		c.beacons.hurry()
	case core.Stop:
		c.stop()
	default:
		panic(fmt.Sprintf("osd: Step: unknown event %T", ev))
	}
}
