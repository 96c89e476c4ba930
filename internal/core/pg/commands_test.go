package pg

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// do executes one line of a script and returns the output.
func (w *world) do(line string) []string {
	w.out, w.steps = nil, 0
	f := fields(line)
	w.command(f[0], f[1:])
	if f[0] != "show" && f[0] != "compare" && f[0] != "shards" {
		w.settle()
		w.states()
	}
	return w.out
}

// fields splits a line into words, and removes quotes.
func fields(line string) []string {
	var out []string
	for line = strings.TrimSpace(line); line != ""; line = strings.TrimSpace(line) {
		if line[0] == '"' {
			if end := strings.IndexByte(line[1:], '"'); end >= 0 {
				out, line = append(out, line[1:end+1]), line[end+2:]
				continue
			}
		}
		word, rest, _ := strings.Cut(line, " ")
		out, line = append(out, word), rest
	}
	return out
}

func (w *world) command(name string, args []string) {
	switch name {
	case "cluster":
		*w = world{t: w.t}
		w.begin(args)
	case "map":
		w.mapCommand(strings.Join(args, " "))
	case "auto":
		off := args[1] == "off"
		if args[0] == "upthru" {
			w.noUpThru = off
		} else {
			w.noTemp = off
		}
	case "maps":
		o := w.osd(args[1])
		o.noMaps = args[0] == "hold"
		w.giveMaps(o)
	case "crash":
		keep := 0
		if len(args) > 1 {
			keep, _ = strconv.Atoi(strings.TrimPrefix(args[1], "keep="))
		}
		w.crash(w.osd(args[0]), keep)
	case "stop": // the store is closed cleanly
		o := w.osd(args[0])
		w.crash(o, o.store.Pending())
		o.uncleanStops--
	case "start":
		w.start(w.osd(args[0]))
	case "blind":
		for _, id := range strings.Split(args[0], ",") {
			w.osd(id).blind = args[1] == "on"
		}
	case "budget":
		w.setBudget(w.ids(args[0]), args[1])
	case "stored07":
		w.storeAs07(w.osd(args[0]), args[1:])
	case "erase":
		w.osd(args[0]).erased = true
	case "pause", "resume":
		w.osd(args[0]).paused = name == "pause"
	case "disk":
		w.diskCommand(w.osd(args[0]), args[1:])
	case "rot":
		if args[1] == "pg" {
			if !w.osd(args[0]).store.DamagePG(thePG) {
				w.t.Fatalf("osd.%s has no pg", args[0])
			}
			break
		}
		w.rot(w.osd(args[0]), w.key(args[1]), args[2:])
	case "preempt": // a more urgent PG takes the OSD's recovery reservation, and keeps it until "preempt N end"
		o := w.osd(args[0])
		remote := !o.pg.IsPrimary()
		if o.noRecovery = len(args) == 1; o.noRecovery {
			o.setReservation(remote, false, false)
			o.queue = append(o.queue, ReservationRevoked{remote})
		} else {
			o.setReservation(remote, false, true)
			o.queue = append(o.queue, ReservationGranted{remote, false})
		}
	case "scrubs":
		o := w.osd(args[0])
		if o.noScrub = args[1] == "hold"; !o.noScrub {
			for _, s := range o.wantScrub {
				o.setReservation(s.Remote, true, true)
				o.queue = append(o.queue, s)
			}
			o.wantScrub = nil
		}
	case "clock":
		w.osd(args[0]).rate, _ = strconv.ParseInt(args[1], 10, 64)
	case "wall":
		d, err := time.ParseDuration(args[1])
		if err != nil {
			w.t.Fatal(err)
		}
		w.osd(args[0]).wall += d
	case "suspend":
		d, err := time.ParseDuration(args[1])
		if err != nil {
			w.t.Fatal(err)
		}
		w.osd(args[0]).missed += d
	case "hold", "drop", "cut":
		w.net.rules = append(w.net.rules, w.net.parse(args, name != "hold")...)
	case "refuse":
		rules := w.net.parse(args, true)
		w.net.reset(rules[0].from, rules[0].to)
		for _, r := range rules {
			r.reject = true
			w.net.rules = append(w.net.rules, r)
		}
	case "choke":
		w.net.choked = w.net.parse(args, false)
	case "unchoke":
		w.net.choked = nil
	case "release":
		for _, r := range w.net.parse(args, false) {
			w.net.rules = slices.DeleteFunc(w.net.rules, func(have rule) bool {
				return have.from == r.from && have.to == r.to && have.typ == r.typ
			})
		}
	case "heal":
		w.net.heal()
	case "reset":
		r := w.net.parse(args, false)[0]
		w.net.reset(r.from, r.to)
	case "record":
		w.net.on, w.net.record = true, nil
	case "send":
		again := w.net.record
		w.net.on, w.net.record = false, nil
		w.net.queue = append(w.net.queue, again...)
	case "verbose":
		w.verbose = args[0] == "on"
	case "wait":
		d, err := time.ParseDuration(args[0])
		if err != nil {
			w.t.Fatal(err)
		}
		w.settle()
		w.wait(d)
	case "until":
		w.until(args)
	case "load":
		w.load(args[0], args[1])
	case "probes":
		n, _ := strconv.Atoi(args[1])
		for i := range n {
			w.clientCommand("probe", []string{args[0], fmt.Sprint("p", i), "x"})
			w.settle()
		}
	case "compare":
		w.compare()
	case "shards":
		w.showShards()
	case "lie":
		w.lie(w.osd(args[0]), w.key(args[1]))
	case "show":
		w.show(w.osd(args[0]), args[1])
	case "ask":
		w.ask(strings.Join(args, " "))
	default:
		if !w.clientCommand(name, args) {
			w.t.Fatalf("%q: %v", name, errUnknownCommand)
		}
	}
}

// load writes new objects, one after the other, and prints how many writes succeeded.
func (w *world) load(client, count string) {
	n, _ := strconv.Atoi(count)
	for range n {
		w.clientCommand("write", []string{client, fmt.Sprint("o", w.client(client).ids+1), "x"})
		w.settle()
	}
	all := len(w.out)
	w.out = slices.DeleteFunc(w.out, func(line string) bool { return strings.Contains(line, ": done, ") })
	w.printf("%d writes are done", all-len(w.out))
}

func (w *world) until(args []string) {
	most := 20 * time.Second
	if len(args) > 1 {
		most, _ = time.ParseDuration(args[1])
	}
	w.settle()
	start := w.now
	for w.now < start+most {
		if p := w.primary(); p != nil && p.pg != nil && slices.Contains(strings.Split(p.pg.State(), "+"), args[0]) {
			return
		}
		w.wait(50 * time.Millisecond)
	}
	w.printf("not %s after %v", args[0], most)
}

func (w *world) diskCommand(o *testOSD, args []string) {
	switch args[0] {
	case "hold", "go":
		o.hold = args[0] == "hold"
	case "step":
		n := 1
		if len(args) > 1 {
			n, _ = strconv.Atoi(args[1])
		}
		o.store.Commit(n)
	case "empties":
		var t store.Txn
		for _, it := range w.objectsOn(o) {
			t.Remove(it.Key)
		}
		mustStore(w.t, o.store, &t)
	case "hang-reads":
		o.readsHang = true
	case "reject":
		o.rejects = true
	case "mark":
		o.marked = o.store.Clone()
	case "revert": // simulate a corrupt journal tail: lose every write since the "mark" command
		o.store = o.marked
	case "wipe":
		*o = testOSD{id: o.id, store: mem.New(mem.Config{Stepped: true}), uuid: o.uuid, gid: o.gid, reqs: o.reqs, printed: o.printed}
		o.uuid[0]++
	case "full", "tight", "empty":
		o.used = map[string]uint64{"full": 960_000, "tight": 910_000}[args[0]]
	case "spare":
		o.spare, _ = strconv.ParseUint(args[1], 10, 64)
	case "lost":
		w.lostWrite(o, args[1], args[2], args[3])
	}
}

// lostWrite replaces an object with an older version, as if the disk had lost a write.
func (w *world) lostWrite(o *testOSD, name, version, text string) {
	var v store.Version
	if _, err := fmt.Sscanf(version, "%d'%d", &v.Epoch, &v.Seq); err != nil {
		w.t.Fatal(err)
	}
	var t store.Txn
	t.WriteFull(w.key(name), []byte(text))
	t.SetVersion(w.key(name), v, 0)
	if err := o.store.Submit(&t, func(error) {}); err != nil {
		w.t.Fatal(err)
	}
}

// mapCommand creates one epoch.
func (w *world) mapCommand(line string) {
	m := w.newest()
	c := m.Next(0)
	for _, part := range strings.Split(line, ", ") {
		f := strings.Fields(part)
		var id osdmap.OSDID
		if len(f) > 1 && !strings.ContainsAny(f[1], ",abcdefghijklmnopqrstuvwxyz") {
			id = w.ids(f[1])[0]
		}
		switch f[0] {
		case "down":
			c.OSDs[id] = osdmap.OSDChange{Down: true}
		case "goodbye":
			c.OSDs[id] = osdmap.OSDChange{Down: true, Goodbye: true}
		case "up":
			w.boot(c, w.osds[id])
		case "lost":
			c.OSDs[id] = osdmap.OSDChange{Lost: true}
		case "hosts":
			c.Crush = w.withHosts(m.Crush(), f[1:])
		case "drain":
			c.Crush, _ = m.Crush().Reweight(crush.ItemID(id), 0)
		case "purge":
			c.OSDs[id] = osdmap.OSDChange{Remove: true}
		case "upthru":
			c.OSDs[id] = osdmap.OSDChange{UpThru: m.Epoch()}
		case "raw":
			w.raw = w.ids(f[1])
		case "temp":
			c.PGTemp[thePG] = nil
			if f[1] != "none" {
				c.PGTemp[thePG] = w.ids(f[1])
			}
		case "size", "min", "lease", "split", "quota":
			w.changePool(c, f)
		case "remove":
			c.RemovedPools = []osdmap.PoolID{1}
		case "flag", "unflag":
			flag, err := osdmap.ParseFlag(f[1])
			if err != nil {
				w.t.Fatal(err)
			}
			if f[0] == "flag" {
				c.SetFlags |= flag
			} else {
				c.ClearFlags |= flag
			}
		case "snap":
			c.Require, c.NewSnaps = osdmap.FeatureSnapshots, []osdmap.Snap{{Pool: 1, ID: c.Epoch(), Name: fmt.Sprint("s", c.Epoch())}}
		case "rmsnap":
			s, _ := m.SnapNamed(1, f[1])
			c.RemovedSnaps = append(c.RemovedSnaps, s)
		case "nothing":
		default:
			w.t.Fatalf("map %q", part)
		}
	}
	w.commit(c)
	w.printf("epoch %d", c.Epoch())
}

func (w *world) boot(c *osdmap.Change, o *testOSD) {
	if !o.running {
		w.start(o)
		w.settle()
	}
	// If the map already has this gid, the OSD has seen itself marked down, so it needs a new gid (protocol 1.4).
	if have, _ := w.newest().OSD(o.id); have.GID == uint64(o.gid) {
		w.gids++
		w.net.lose(o.id)
		o.gid = wire.GID(1000*uint64(o.id+1) + w.gids)
		if o.pg != nil {
			o.queue = append(o.queue, NewGID{GID: o.gid})
			w.settle()
		}
	}
	c.OSDs[o.id] = osdmap.OSDChange{Up: &osdmap.Boot{GID: uint64(o.gid), Store: o.uuid}}
}

func (w *world) changePool(c *osdmap.Change, f []string) {
	if len(c.Pools) == 0 {
		pool, _ := w.newest().Pool(1)
		c.Pools = []osdmap.Pool{pool}
	}
	n, _ := strconv.Atoi(f[len(f)-1])
	switch f[0] {
	case "split":
		c.Pools[0].PGNum, c.Require = 2, osdmap.FeatureSplit
	case "quota":
		c.Pools[0].Flags |= osdmap.PoolFull | osdmap.PoolFullQuota
	case "size":
		c.Pools[0].Size = uint32(n)
	case "min":
		c.Pools[0].MinSize = uint32(n)
	case "lease":
		d, _ := time.ParseDuration(f[1])
		c.Pools[0].ReadLeaseMS = uint32(d.Milliseconds())
	}
}

// ask sends an operator's command to the primary.
func (w *world) ask(name string) {
	o := w.primary()
	if name == "pg why" {
		w.out = append(w.out, o.pg.Explain().Why...)
		return
	}
	command := &wire.Command{Name: name}
	if plain, isForced := strings.CutSuffix(name, " --force"); isForced {
		command = &wire.Command{Name: plain, Args: []wire.Setting{{Name: "force", Value: "true"}}}
	}
	w.net.reqs++
	o.reqs[core.Request(w.net.reqs)] = &message{client: &clientOp{c: &testClient{name: "op"}, what: name}}
	o.queue = append(o.queue, core.Received{Class: wire.Control, Type: wire.TypeCommand, Request: core.Request(w.net.reqs), Body: command})
}

// nameAndClone returns an object's name. For a clone, it adds the version that the clone preserves, as in a@4'1.
func nameAndClone(k store.Key) string { return strings.TrimSuffix(k.Name+"@"+cloneText(k), "@") }

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// rot corrupts part of an object, by default its first data block.
func (w *world) rot(o *testOSD, k store.Key, what []string) {
	found := false
	switch {
	case len(what) == 0:
		found = o.store.Damage(k, 0, 1)
	case what[0] == "record":
		found = o.store.DamageRecord(k)
	case what[0] == "key":
		as := k
		as.Name = string(k.Name[0]^2) + k.Name[1:]
		found = o.store.DamageKey(k, as)
	case what[0] == "row":
		found = o.store.DamageRow(k, what[1])
	default:
		n, _ := strconv.ParseUint(what[0], 10, 64)
		found = o.store.Damage(k, n*store.BlockSize, 1)
	}
	if !found {
		w.t.Fatalf("osd.%d has no %s %v", o.id, k.Name, what)
	}
}

// show prints part of an OSD's state. It can print the stored objects even if the OSD has no replica of the PG.
func (w *world) show(o *testOSD, what string) {
	switch what {
	case "temps":
		from, to := store.SpanOf(thePG, 1).TempBounds()
		items, _, _ := o.store.List(from, to, 0)
		w.printf("%d temporary objects", len(items))
		return
	case "objects":
		from, to := store.SpanOf(thePG, 1).Bounds()
		items, _, _ := o.store.List(from, to, 0)
		for _, it := range items {
			data, _, err := o.store.Read(nil, it.Key, 0, 60)
			if err != nil {
				data = []byte("damaged")
			}
			w.printf("%s %v %q", nameAndClone(it.Key), it.Info.Version, data)
		}
		return
	}
	if o.pg == nil {
		w.printf("no pg")
		return
	}
	q := o.pg.Query()
	switch what {
	case "reservations":
		w.printf("as primary %v, as another copy %v", o.ownReservation, o.remoteReservation)
	case "priority":
		w.printf("%d", o.lastRequest.Priority)
	case "lacking":
		s := o.pg.Stat()
		w.printf("%d degraded, %d misplaced", s.Degraded, s.Misplaced)
	case "incomplete":
		w.printf("snapshots %v", o.pg.Stat().Incomplete)
	case "report":
		s := o.pg.Stat()
		w.printf("%d objects, %d missing; lacking %v, unjoined %v, waits for %v", s.Objects, s.Missing, s.Lacking, s.Unjoined, s.Blocked)
	case "scrubs":
		w.printf("as primary %v, as another copy %v", o.scrubs[0], o.scrubs[1])
	case "length":
		w.printf("%d entries after %v", len(o.pg.own.log.entries), o.pg.own.log.tail)
	case "log":
		for _, e := range o.pg.own.log.entries {
			del := ""
			if e.Delete {
				del = " deleted"
			}
			w.printf("%v %s after %v%s", e.Version, nameAndClone(keyIn(1, e.Object)), e.Prior, del)
		}
	case "info":
		w.printf("last_update %s, tail %s, les %d, history.les %d, last_epoch_clean %d", q.Info.LastUpdate, q.Info.LogTail, q.Info.LES, q.Info.HistoryLES, q.Info.LEC)
		if q.Info.Incomplete {
			w.printf("incomplete, cursor %q", q.Info.Cursor)
		}
	case "missing":
		for _, k := range o.pg.own.missing.keys {
			w.printf("%s needs %v", nameAndClone(k), o.pg.own.missing.need[k].Need)
		}
	case "scrub":
		w.printf("scrubbed %d, deep %d, inconsistent %d", q.Info.ScrubMS, q.Info.DeepMS, q.Info.Inconsistent)
	case "fallbacks":
		for _, f := range q.Fallbacks {
			w.printf("%s: %s: %s", f.Object, f.Action, f.Why)
		}
	case "why":
		w.printf("%s: %s %v", q.Phase, q.Why, q.Blocked)
	case "waits":
		for _, r := range slices.Sorted(maps.Keys(o.reqs)) {
			m := o.reqs[r]
			what := m.typ.String()
			if m.client != nil {
				what = fmt.Sprintf("%s.%d %s", m.client.c.name, m.client.id, m.client.what)
			}
			w.printf("%s waits %s", what, o.pg.WaitsFor(r, w.time(o)).Text)
		}
	case "leases":
		for _, l := range q.Leases {
			w.printf("osd.%d may hold a lease for another %dms", l.OSD, l.Left)
		}
		w.printf("own lease: %dms left", q.Lease)
	case "past":
		for _, p := range q.Past {
			w.printf("%d to %d: %v wrote=%v needed=%v", p.First, p.Last, p.Acting, p.Wrote, p.Needed)
		}
	case "dups":
		w.printf("%d kept, dropped up to %s", q.Info.ResultsKept, q.Info.ResultsForgotten)
	case "query":
		b, _ := json.MarshalIndent(q, "", "  ")
		for _, line := range strings.Split(string(b), "\n") {
			w.printf("%s", line)
		}
	default:
		w.t.Fatalf("show %q", what)
	}
}
