package mon

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// fakeOSD is an OSD that only sends messages.
type fakeOSD struct {
	id         osdmap.OSDID
	gids       []wire.GID
	store      osdmap.UUID
	alive      bool
	size, used uint64
	slow       uint32
	slowest    []wire.SlowOp
	commit     uint32 // microseconds
	unheard    []wire.Unheard
	hears      []wire.Heard
	config     uint64
	auth       uint64
	unproven   []string
	uses       []wire.Use     // client operation counts to report in the next beacon
	refused    []wire.Refusal // reported in the next beacon
	proof      string         // see world.proof
	term       uint64
	orphans    uint64 // objects outside any PG
}

func (w *world) osd(name string) *fakeOSD {
	id, ok := osdNamed(name)
	if !ok {
		w.t.Fatalf("%q is no osd", name)
	}
	o := w.osds[id]
	if o == nil {
		o = &fakeOSD{id: id, store: fsidOf(byte(id + 10)), size: 100 << 30, used: 1 << 30}
		w.osds[id] = o
	}
	return o
}

func (o *fakeOSD) gid() wire.GID {
	if len(o.gids) == 0 {
		return 0
	}
	return o.gids[len(o.gids)-1]
}

func (w *world) sendOSD(o *fakeOSD, what string, opts options, typ wire.Type, body any) {
	via := w.leader
	if v, ok := opts["via"]; ok {
		via = v
	}
	entity, _ := wire.ParseEntity(o.id.String())
	w.receive(w.mons[via], request{label: o.id.String() + " " + what, quiet: what == ""}, core.Received{
		From: core.Peer{Entity: entity, GID: o.gid()}, Class: wire.Control, Type: typ, ID: uint64(w.next) + 1, Body: body, Who: w.proof(o.id.String(), cmp.Or(opts["proof"], o.proof)),
	})
}

func (w *world) osdCommand(verb string, plain []string, opts options) error {
	switch verb {
	case "boot":
		w.boot(w.osd(plain[0]), opts)
	case "waits":
		o := w.osd(plain[0])
		w.sendOSD(o, verb, opts, wire.TypeBoot, &wire.Boot{OSD: o.id, GID: o.gid() + 1, Store: o.store, Waits: opts["why"]})
	case "goodbye":
		o := w.osd(plain[0])
		o.alive = false
		w.sendOSD(o, verb, opts, wire.TypeGoodbye, &wire.Goodbye{OSD: o.id, GID: o.gid()})
	case "hammer":
		o := w.osd(plain[0])
		age, _ := time.ParseDuration(opts["age"])
		load := wire.Load{Reads: 100}
		w.sendOSD(o, "", opts, wire.TypeTop, &wire.Top{
			Clock: uint64((w.mons[w.leader].core.now.Mono - age).Milliseconds()), Interval: 1000, Total: load,
			Objects: []wire.TopObject{{PG: wire.PG{Pool: 1}, Name: plain[1], Client: "client.app", Load: load}},
		})
	case "upthru":
		o := w.osd(plain[0])
		w.sendOSD(o, verb, opts, wire.TypeUpThru, &wire.UpThru{OSD: o.id, GID: wire.GID(opts.number("gid", uint64(o.gid()))), Want: osdmap.Epoch(opts.number("want", 0))})
	case "report", "withdraw":
		o, target := w.osd(plain[0]), w.osd(plain[1])
		f := &wire.Failure{OSD: o.id, GID: o.gid(), Target: target.id, TargetGID: wire.GID(opts.number("gid", uint64(target.gid()))), Withdraw: verb == "withdraw"}
		if verb == "report" {
			f.Reason = map[string]wire.Reason{"silent": wire.Silent, "refused": wire.Refused, "hung": wire.NoProgress, "blocked": wire.Blocked}[plain[2]]
			if f.Reason == wire.Blocked {
				f.Class = wire.Data
			}
			length, _ := time.ParseDuration(opts["for"])
			f.For = wire.Millis(length / time.Millisecond)
		}
		w.sendOSD(o, "", opts, wire.TypeFailure, f)
	case "cutoff":
		target := w.osd(plain[1])
		length, _ := time.ParseDuration(opts["for"])
		entity, _ := wire.ParseEntity(plain[0])
		w.receive(w.mons[w.leader], request{label: plain[0], quiet: true}, core.Received{
			From: core.Peer{Entity: entity, GID: wire.GID(len(plain[0]) + int(plain[0][len(plain[0])-1]))}, Class: wire.Control, Type: wire.TypeCutOff, ID: uint64(w.next) + 1,
			Body: &wire.CutOff{OSD: target.id, GID: target.gid(), For: wire.Millis(length / time.Millisecond)},
		})
	case "temp":
		o := w.osd(plain[0])
		pg, err := osdmap.ParsePGID(opts["pg"])
		if err != nil {
			return err
		}
		ask := wire.TempAsk{PG: wire.PG(pg), Interval: osdmap.Epoch(opts.number("interval", 0)), OSDs: opts.ids("osds")}
		w.sendOSD(o, verb, opts, wire.TypePGTemp, &wire.PGTemp{OSD: o.id, GID: o.gid(), Asks: []wire.TempAsk{ask}})
	case "unreached":
		o := w.osd(plain[0])
		o.unheard = nil
		length, err := time.ParseDuration(cmp.Or(opts["for"], "700ms"))
		if err != nil {
			return err
		}
		for _, name := range plain[1:] {
			o.unheard = append(o.unheard, wire.Unheard{OSD: w.osd(name).id, Reason: wire.Silent, For: wire.Millis(length / time.Millisecond)})
		}
	case "pings":
		o := w.osd(plain[0])
		o.hears = nil
		age, _ := time.ParseDuration(cmp.Or(opts["age"], "0s"))
		for _, name := range slices.Sorted(maps.Keys(opts)) {
			if name != "age" {
				rtt, err := time.ParseDuration(opts[name])
				if err != nil {
					return err
				}
				us := uint32(rtt / time.Microsecond)
				o.hears = append(o.hears, wire.Heard{OSD: w.osd(name).id, RTT: us, Last: us / 2, Age: wire.Millis(age / time.Millisecond)})
			}
		}
	case "slow":
		n, err := strconv.ParseUint(plain[1], 10, 32)
		o := w.osd(plain[0])
		if o.slow, o.slowest = uint32(n), nil; opts["object"] != "" {
			age, _ := time.ParseDuration(opts["for"])
			o.slowest = []wire.SlowOp{{PG: wire.PG{Pool: 1}, Type: wire.TypeWrite, Object: opts["object"], For: wire.Millis(age / time.Millisecond), Waits: opts["waits"], OSDs: opts.ids("osds")}}
		}
		return err
	case "beacon":
		o := w.osd(plain[0])
		o.config = opts.number("config", o.config)
		if _, ok := opts["orphans"]; ok {
			o.orphans = opts.number("orphans", 0)
		}
		w.beacon(o, "beacon", opts)
	default:
		return fmt.Errorf("unknown command %q", verb)
	}
	w.handleEvents()
	return nil
}

func (w *world) boot(o *fakeOSD, opts options) {
	o.proof, o.orphans = opts["proof"], opts.number("orphans", 0)
	notes := slices.Clone(o.gids)
	gid := wire.GID(opts.number("gid", uint64(o.id)*10+uint64(len(o.gids))+1))
	if v, ok := opts["notes"]; ok {
		notes = nil
		for _, n := range strings.Split(v, ",") {
			g, _ := strconv.ParseUint(n, 10, 64)
			notes = append(notes, wire.GID(g))
		}
	}
	if v, ok := opts["store"]; ok {
		n, _ := strconv.Atoi(v)
		o.store = fsidOf(byte(n))
	}
	if o.gid() != gid {
		o.gids = append(o.gids, gid)
	}
	o.alive = true
	b := &wire.Boot{
		OSD: o.id, GID: gid, Store: o.store, GIDs: append(notes, gid), Weight: uint32(opts.number("weight", 1) << 16), Size: opts.number("size", 0), Host: opts["machine"],
		Epoch: osdmap.Epoch(opts.number("epoch", 0)), ZeroWeight: opts["zero_weight"] != "",
		Addrs: []osdmap.Addr{{Name: "public.control", Addr: fmt.Sprintf("inproc://osd.%d/%d", o.id, gid)}, {Name: "public.data", Addr: fmt.Sprintf("tcp://10.0.0.%d:7001", o.id)}},
	}
	for _, kind := range []string{"host", "rack"} {
		if v, ok := opts[kind]; ok {
			b.Location = append(b.Location, kind+"="+v)
		}
	}
	for seed := range uint32(opts.number("alone", 0)) {
		b.Alone = append(b.Alone, wire.PG{Pool: 1, Seed: seed})
	}
	w.sendOSD(o, "boot", opts, wire.TypeBoot, b)
}

// setPGs sets the PG statistics that primaries report in subsequent beacons.
func (w *world) setPGs(plain []string, opts options) {
	s := wire.PGStat{
		State: plain[0], Objects: opts.number("objects", 0), Bytes: opts.number("bytes", 0), ToRecover: opts.number("todo", 0), Recovered: opts.number("done", 0),
		Cause: opts["cause"], WriteBytes: opts.number("written", 0), WriteOps: opts.number("writes", 0), Clean: osdmap.Epoch(opts.number("clean", 0)),
		Degraded: opts.number("degraded", 0), Blocked: opts.ids("blocked"), Anew: opts.ids("anew"),
		Uncounted: opts["uncounted"] != "", Unfound: opts.number("unfound", 0), Damaged: opts.number("damaged", 0),
		GivenUp: opts.number("givenup", 0), Clones: opts.number("clones", 0), CloneBytes: opts.number("cloned", 0),
		Lacking: opts.ids("lacking"), Missing: opts.number("missing", 0), Unjoined: opts.ids("unjoined"),
		TooFull: opts.ids("toofull"), Misplaced: opts.number("misplaced", 0), Scrubbed: opts.number("scrubbed", 0),
		Incomplete: []osdmap.Epoch{osdmap.Epoch(opts.number("incomplete", 0))},
	}
	if v, ok := opts["only"]; ok {
		pg, err := osdmap.ParsePGID(v)
		if err != nil {
			w.t.Fatal(err)
		}
		w.pgs[pg] = s
		return
	}
	w.pgs, w.allPGs = make(map[osdmap.PGID]wire.PGStat), s
}

func (w *world) beacons() {
	for _, id := range slices.Sorted(maps.Keys(w.osds)) {
		if o := w.osds[id]; o.alive {
			w.beacon(o, "", nil)
		}
	}
}

func (w *world) beacon(o *fakeOSD, what string, opts options) {
	b := &wire.Beacon{OSD: o.id, GID: o.gid(), Size: o.size, Used: o.used, Complete: true, Term: o.term, Config: o.config, SlowOps: o.slow, Slowest: o.slowest, Unheard: o.unheard, Hears: o.hears, Commit: o.commit, Auth: o.auth, Unproven: o.unproven, Use: o.uses, Refused: o.refused}
	o.uses, o.refused = nil, nil
	copies := func(key string) wire.Copies {
		return wire.Copies{Objects: opts.number(key, 0), Bytes: 100 * opts.number(key, 0)}
	}
	b.Copied = wire.Copied{Restored: copies("restored"), Moved: copies("moved"), Before: opts.number("before", 0)}
	if n := w.mons[w.leader]; n != nil && n.state.(*State).m != nil {
		st := n.state.(*State)
		w.fill(b, st)
		if o.orphans > 0 {
			b.Orphans = []wire.Orphans{{Pool: 1, Objects: o.orphans}}
		}
	}
	w.sendOSD(o, what, opts, wire.TypeBeacon, b)
}

// fill adds the PGs to a beacon, as an OSD with the newest map would report them.
func (w *world) fill(b *wire.Beacon, st *State) {
	var p softstate.Mappings
	updateMappings(&p, st)
	for pool := range st.m.Pools() {
		for seed, place := range p.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			if slices.Contains(place.Acting, b.OSD) {
				b.Copies++
			}
			if place.ActingPrimary == b.OSD {
				b.PGs = append(b.PGs, w.stat(st, pg, &place, p.IntervalStart(pg)))
			}
		}
	}
}

func (w *world) stat(st *State, pg osdmap.PGID, place *placement.Mapping, interval osdmap.Epoch) wire.PGStat {
	s, special := w.pgs[pg]
	if !special {
		s = w.allPGs
	}
	s.PG, s.Epoch, s.Interval, s.Up, s.Acting = wire.PG(pg), st.Epoch(), interval, place.UpMembers(), place.ActingMembers()
	if pool, _ := st.m.Pool(pg.Pool); pool.K > 0 {
		for _, id := range s.Acting {
			s.Shards = append(s.Shards, uint32(id)%pool.Size+1)
		}
	}
	if s.Clean == 0 {
		s.Clean = st.Epoch()
	}
	return s
}

func (w *world) beaconAnswered(r request, b *wire.BeaconReply) {
	name, _, _ := strings.Cut(r.label, " ")
	o := w.osd(name)
	o.config, o.term, o.auth = b.Config, b.Term, b.Auth.Version
	if r.quiet {
		return
	}
	text := fmt.Sprintf("e%d, oldest %d, term %d, config %d", b.Epoch, b.Oldest, b.Term, b.Config)
	for _, s := range b.Settings {
		text += fmt.Sprintf(", %s=%s", s.Name, s.Value)
	}
	for _, g := range b.Grace {
		text += fmt.Sprintf(", grace of %v %d ms", g.OSD, g.Grace)
	}
	w.printf("-> %s: %s", r.label, text+newsText(&b.Auth))
}
