package pg

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// testClient is a client in a script.
type testClient struct {
	name string
	gid  wire.GID
	ids  uint64
	seen wire.PGVersion
	next wire.Cursor // where the last page of a listing ended
	ops  map[uint64]*clientOp

	sawCorrupt bool // the last read's reply flagged its object as corrupt
}

// clientOp is a request. It keeps its id when it is resent.
type clientOp struct {
	c     *testClient
	id    uint64
	what  string
	write *wire.Write
	read  *wire.Read
	list  *wire.List
	watch any // a request about watchers; see fillWatch
	bulk  []byte
	floor wire.PGVersion
}

func (w *world) client(name string) *testClient {
	c := w.clients[name]
	if c == nil {
		c = &testClient{name: name, gid: wire.GID(100 + len(w.clients)), ops: map[uint64]*clientOp{}}
		w.clients[name] = c
	}
	return c
}

func (w *world) key(object string) store.Key {
	pg := New(Config{PG: thePG})
	pg.pool, _ = w.newest().Pool(1)
	pg.own.info.PGNum = 1
	object, clone, _ := strings.Cut(object, "@")
	k, _ := pg.own.keyFor(&wire.Target{PG: wire.PG(thePG), Object: object})
	fmt.Sscanf(clone, "%d'%d", &k.Clone.Epoch, &k.Clone.Seq)
	return k
}

func (w *world) clientCommand(name string, args []string) bool {
	c := w.client(args[0])
	plain, opts := args[1:], map[string]string{}
	for i, a := range plain {
		key, value, ok := strings.Cut(a, "=")
		if ok && slices.Contains([]string{"to", "epoch", "id", "floor", "timeout", "snap"}, key) || a == "resend" || a == "trace" {
			if opts[key] = value; true {
				plain[i] = ""
			}
		}
	}
	plain = slices.DeleteFunc(slices.Clone(plain), func(s string) bool { return s == "" })
	op := &clientOp{c: c, what: strings.Join(append([]string{name}, plain...), " ")}
	if !op.fill(name, plain) {
		return false
	}
	if snap, _ := strconv.Atoi(opts["snap"]); op.read != nil {
		op.read.Snap = osdmap.Epoch(snap)
	} else if op.list != nil {
		op.list.Snap = osdmap.Epoch(snap)
	}
	if opts["snap"] != "" {
		op.what += " in snapshot " + opts["snap"]
	}
	c.ids++
	op.id = c.ids
	if id, ok := opts["id"]; ok {
		n, _ := strconv.ParseUint(id, 10, 64)
		op.id = n
		c.ids = max(c.ids, n)
		if old := c.ops[n]; old != nil && op.write != nil {
			op.floor = old.floor
		}
	}
	w.sendOp(op, opts)
	return true
}

// fill builds the request for a command. It returns false for an unknown command.
func (op *clientOp) fill(name string, args []string) bool {
	target := wire.Target{PG: wire.PG(thePG)}
	if len(args) > 0 {
		target.Object = args[0]
	}
	text := ""
	if len(args) > 1 {
		text = args[len(args)-1]
	}
	writes := func(steps ...wire.Step) { op.write = &wire.Write{Target: target, Steps: steps} }
	reads := func(steps ...wire.Step) { op.read = &wire.Read{Target: target, Steps: steps} }
	op.bulk = expand(text)
	n := uint64(len(op.bulk))
	switch name {
	case "write":
		writes(wire.Step{Op: wire.StepWriteFull, Length: n})
	case "append":
		writes(wire.Step{Op: wire.StepAppend, Length: n})
	case "fill":
		size, _ := strconv.Atoi(text)
		op.bulk = make([]byte, size)
		for i := range op.bulk {
			op.bulk[i] = byte(i * 7 >> 3)
		}
		writes(wire.Step{Op: wire.StepWriteFull, Length: uint64(size)})
	case "remove":
		op.bulk = nil
		writes(wire.Step{Op: wire.StepRemove})
	case "discard":
		op.bulk = nil
		writes(wire.Step{Op: wire.StepIsVersion}, wire.Step{Op: wire.StepRemove})
	case "overwrite":
		writes(wire.Step{Op: wire.StepClearOmap}, wire.Step{Op: wire.StepWriteFull, Length: n})
	case "recreate":
		writes(wire.Step{Op: wire.StepIsVersion}, wire.Step{Op: wire.StepRemove}, wire.Step{Op: wire.StepWriteFull, Length: n})
	case "probe":
		writes(wire.Step{Op: wire.StepWriteFull, Length: n}, wire.Step{Op: wire.StepRemove})
	case "create":
		op.bulk = nil
		writes(wire.Step{Op: wire.StepAbsent}, wire.Step{Op: wire.StepCreate})
	case "cas":
		op.bulk = []byte(args[1] + text + text)
		writes(wire.Step{Op: wire.StepIsXattr, Name: "v", Length: uint64(len(args[1]))},
			wire.Step{Op: wire.StepSetXattr, Name: "v", Length: n}, wire.Step{Op: wire.StepWriteFull, Length: n})
	case "set":
		op.bulk = []byte(text + text)
		writes(wire.Step{Op: wire.StepSetXattr, Name: "v", Length: n}, wire.Step{Op: wire.StepWriteFull, Length: n})
	case "tag":
		writes(wire.Step{Op: wire.StepSetXattr, Name: "v", Length: n})
	case "omap":
		writes(wire.Step{Op: wire.StepSetOmap, Name: args[1], Length: n})
	case "keys":
		count, _ := strconv.Atoi(text)
		op.bulk = nil
		writes(setKeys(count)...)
	case "unset":
		writes(wire.Step{Op: wire.StepRemoveOmapRange, Name: args[1], Length: n})
	case "swap":
		op.bulk = []byte(args[2] + text)
		writes(wire.Step{Op: wire.StepHadOmap, Name: args[1], Length: uint64(len(args[2]))},
			wire.Step{Op: wire.StepSetOmap, Name: args[1], Length: n})
	case "replace":
		op.bulk = []byte(args[1] + text)
		writes(wire.Step{Op: wire.StepHadData, Length: uint64(len(args[1]))}, wire.Step{Op: wire.StepWriteFull, Length: n})
	case "touch":
		ms, _ := strconv.ParseUint(text, 10, 64)
		op.bulk = nil
		writes(wire.Step{Op: wire.StepSetModified, Offset: ms})
	case "rollback", "matches":
		snap, _ := strconv.ParseUint(text, 10, 64)
		op.bulk = nil
		writes(wire.Step{Op: map[string]wire.StepOp{"rollback": wire.StepRollback, "matches": wire.StepMatchesSnap}[name], Offset: snap})
	case "read":
		op.bulk = nil
		reads(wire.Step{Op: wire.StepRead})
	case "stat":
		op.bulk = nil
		reads(wire.Step{Op: wire.StepStat})
	case "xattr":
		op.bulk = nil
		reads(wire.Step{Op: wire.StepGetXattr, Name: "v"})
	case "get":
		op.bulk = nil
		reads(wire.Step{Op: wire.StepGetOmap, Name: text})
	case "omapget":
		op.bulk = nil
		reads(wire.Step{Op: wire.StepListOmap})
	case "list":
		op.bulk = nil
		op.fillList(args)
	default:
		return op.fillWatch(name, target, args) || op.fillPartial(name, target, args)
	}
	return true
}

// fillList builds the request for a page of a listing.
func (op *clientOp) fillList(args []string) {
	op.list = &wire.List{PG: wire.PG(thePG)}
	for _, arg := range args {
		switch key, value, _ := strings.Cut(arg, "="); key {
		case "long":
			op.list.Omap = true
		case "next":
			op.list.From = op.c.next
		case "max":
			op.list.Max = uint32(number(value))
		case "namespace":
			op.list.Namespace = value
		case "prefix":
			op.list.Prefix = value
		default:
			panic("list: unknown option " + arg)
		}
	}
}

// printPage prints a page of a listing, sorted by name.
func (w *world) printPage(op *clientOp, page *wire.ListReply) {
	var names []string
	for _, o := range page.Objects {
		names = append(names, o.Name)
	}
	slices.Sort(names)
	op.c.next = page.Next
	if page.More {
		names = append(names, "…")
	}
	w.printf("%s: %v", op, names)
	if !op.list.Omap {
		return
	}
	for _, o := range slices.SortedFunc(slices.Values(page.Objects), func(a, b wire.Listed) int { return strings.Compare(a.Name, b.Name) }) {
		w.printf("  %s: version %v, %d bytes, omap %d bytes, modified %d", o.Name, o.Version, o.Size, o.OmapBytes, o.Modified)
	}
}

func (w *world) sendOp(op *clientOp, opts map[string]string) {
	epoch := w.newest().Epoch()
	o := w.primary()
	if to, ok := opts["to"]; ok {
		o = w.osd(to)
	}
	if e, ok := opts["epoch"]; ok {
		n, _ := strconv.Atoi(e)
		epoch = osdmap.Epoch(n)
	}
	old := op.c.ops[op.id]
	op.c.ops[op.id] = op
	if op.write != nil {
		_, op.write.Resend = opts["resend"]
		if s, ok := opts["timeout"]; ok {
			d, _ := time.ParseDuration(s)
			op.write.Timeout = wire.Millis(d / time.Millisecond)
		}
		if old == nil {
			op.floor = op.c.seen
			if at := (wire.PGVersion{Epoch: epoch}); at.Compare(op.floor) > 0 {
				op.floor = at
			}
		}
		if f, ok := opts["floor"]; ok {
			fmt.Sscanf(f, "%d'%d", &op.floor.Epoch, &op.floor.Seq)
		}
		op.write.Floor = op.floor
	}
	if s, ok := opts["timeout"]; ok && op.list != nil {
		d, _ := time.ParseDuration(s)
		op.list.Timeout = wire.Millis(d / time.Millisecond)
	}
	if o == nil || !o.running || o.pg == nil {
		w.printf("%s: no primary", op)
		return
	}
	w.settle()
	w.net.reqs++
	r := core.Received{
		From:  core.Peer{Entity: clientEntity(op.c.name), GID: op.c.gid},
		Class: wire.Data, Epoch: epoch, Request: core.Request(w.net.reqs), ID: op.id, Bulk: slices.Clone(op.bulk),
	}
	if _, traced := opts["trace"]; traced {
		r.Trace = &core.Trace{ID: 1, Arrived: w.time(o).Mono}
	}
	switch {
	case op.write != nil:
		r.Type, r.Body = wire.TypeWrite, copied(op.write)
	case op.watch != nil:
		r.Type, r.Body = watchType(op.watch), copied(op.watch)
	case op.read != nil:
		r.Type, r.Body = wire.TypeRead, copied(op.read)
	default:
		r.Type, r.Body = wire.TypeList, copied(op.list)
	}
	o.reqs[r.Request] = &message{client: op}
	o.queue = append(o.queue, r)
}

func clientEntity(name string) wire.Entity {
	e, err := wire.ParseEntity("client." + name)
	if err != nil {
		panic(err)
	}
	return e
}

func (op *clientOp) String() string { return fmt.Sprintf("%s.%d %s", op.c.name, op.id, op.what) }

// printTimes prints a traced request's latency breakdown.
func (w *world) printTimes(t *wire.Times) {
	if t == nil {
		return
	}
	w.printf("  primary: %v, waited %v, read %v, stored in %v", t.Total.Duration(), t.Wait.Duration(), t.Read.Duration(), t.Commit.Duration())
	for _, c := range t.Copies {
		w.printf("  osd.%d: sent after %v, answered after %v more: %v there, waited %v, stored in %v", c.OSD,
			c.Sent.Duration(), c.Took.Duration(), c.Total.Duration(), c.Wait.Duration(), c.Commit.Duration())
	}
}

func (w *world) clientReply(op *clientOp, body any, bulk []byte, failed *wire.Error) {
	if failed != nil && (op.list != nil || strings.HasPrefix(op.what, "pg unfound")) {
		w.printf("%s: %v", op, failed)
		return
	}
	if failed != nil {
		w.printf("%s: %v", op, failed.Code)
		return
	}
	switch b := body.(type) {
	case *wire.WriteReply:
		if n := len(b.Results); n > 0 && b.Results[n-1].Code != 0 {
			w.printf("%s: %v, version %v", op, b.Results[n-1].Code, b.Version)
			return
		}
		if b.Version.Compare(op.c.seen) > 0 {
			op.c.seen = b.Version
		}
		w.printf("%s: done, version %v", op, b.Version)
		w.printTimes(b.Times)
	case *wire.ReadReply:
		op.c.sawCorrupt = b.Corrupt
		if n := len(b.Results); n > 0 && b.Results[n-1].Code != 0 {
			w.printf("%s: %v", op, b.Results[n-1].Code)
			return
		}
		if len(bulk) > 60 && w.isErasure() {
			w.printf("%s: %s, version %v", op, runsOf(bulk), b.Version)
			return
		}
		if len(bulk) > 60 {
			w.printf("%s: %d bytes, version %v", op, len(bulk), b.Version)
			return
		}
		w.printf("%s: %q, version %v", op, bulk, b.Version)
		w.printTimes(b.Times)
	case *wire.WatchReply, *wire.NotifyReply, *wire.WatchersReply:
		w.printf("%s: %s", op, watchReply(b, bulk))
	case *wire.ListReply:
		w.printPage(op, b)
	case *wire.CommandReply:
		if b.Text == "" {
			w.printf("%s", bulk)
			return
		}
		w.printf("%s", b.Text)
	}
}
