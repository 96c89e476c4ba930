package osd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// clusterPlay plays a script on a mini cluster with one pool, for rules that involve several PGs on several OSDs. After
// each command, 50 ms pass, and the output shows the replies that clients have received.
//
//	cluster N on=0,1 [pgs=1] [log=1000] [lease=5s]  start N OSDs, and upmap every PG to the given ones, which sets the size
//	split N [children=2,3] [crash=1]                raise pg_num, and upmap the new PGs; crash: kill an OSD that has stored
//	                                                the map, but not the split
//	kill N… · down N… · start N…                    kill OSDs and mark them down · only mark them down · restart them
//	cut N · cut mons N · cut pg P · heal            lose the messages of an OSD with other daemons · with the monitor ·
//	                                                about a PG · none
//	trim                                            make many epochs, and delete all older maps
//	rot N pg P · rot N key OBJ                      corrupt a PG's record · make an object's record unreadable
//	append OBJ TEXT · create OBJ · remove OBJ · read OBJ · list [from=HASH] [max=N]
//	     [epoch=E] [resend=ID]                      send a client's request, routed by the map of an epoch
//	watch OBJ · notify OBJ TEXT · busy N           renew a watch · notify · show whether an OSD is busy
//	wait TIME · pgs [P] · show N                    let time pass · show the primaries' states · show an OSD's replicas
type clusterPlay struct {
	t *testing.T
	*mini
	out      []string
	requests uint64 // id of the last request
}

// do executes a command, and returns its output.
func (p *clusterPlay) do(words []string) []string {
	opt := map[string]string{}
	args := slices.DeleteFunc(words[1:], func(word string) bool {
		name, value, ok := strings.Cut(word, "=")
		opt[name] = value
		return ok
	})
	p.out = nil
	switch verb := words[0]; verb {
	case "cluster":
		p.create(p.number(args[0]), opt)
	case "split":
		p.split(uint32(p.number(args[0])), opt)
	case "kill", "down", "start":
		p.control(verb, p.idsOf(strings.Join(args, ",")))
	case "cut":
		p.cut(args)
	case "heal":
		p.loses = nil
	case "trim":
		p.trimMaps()
	case "rot":
		p.rot(p.osds[p.number(args[0])], args[1], args[2])
	case "append", "create", "remove", "read", "watch", "notify", "list":
		p.request(verb, args, opt)
	case "wait":
		p.wait(p.duration(args[0]))
	case "busy":
		p.printf("busy: %v", p.osds[p.number(args[0])].core.ops.busy)
	case "pgs":
		p.showPGs(args)
	case "show":
		p.showReplicas(p.osds[p.number(args[0])])
	default:
		p.t.Fatalf("unknown command %q", verb)
	}
	p.wait(50 * time.Millisecond)
	return p.out
}

func (p *clusterPlay) printf(format string, args ...any) {
	p.out = append(p.out, fmt.Sprintf(format, args...))
}

func (p *clusterPlay) create(osds int, opt map[string]string) {
	p.mini = newMini(p.t, osds)
	if log := opt["log"]; log != "" {
		p.set.PG.MinLog, p.set.PG.DegradedLog = p.number(log), p.number(log)
		p.set.PG.Batch = p.number(cmp.Or(opt["batch"], "0"))
		for _, o := range p.osds {
			p.start(o)
		}
	}
	p.run("boot", 5*time.Second, func() bool {
		return !slices.ContainsFunc(p.osds, func(o *miniOSD) bool { return !o.core.IsUp() })
	})
	on, pgs := p.idsOf(opt["on"]), uint32(p.number(cmp.Or(opt["pgs"], "1")))
	p.atlas.change(func(c *osdmap.Change) {
		c.Pools = []osdmap.Pool{{
			ID: 1, Name: "demo", Type: osdmap.Replicated, Size: uint32(len(on)), MinSize: uint32(len(on)+1) / 2, PGNum: pgs, PGPNum: pgs,
			ObjectHash: osdmap.HashRJenkins, ReadLeaseMS: uint32(p.duration(cmp.Or(opt["lease"], "0s")).Milliseconds()),
		}}
		for seed := range pgs {
			c.Upmap[osdmap.PGID{Pool: 1, Seed: seed}] = on
		}
	})
	p.hint()
	p.wait(time.Second)
	p.printf("epoch %d", p.atlas.newest().Epoch())
}

// split raises pg_num. The new PGs are upmapped to children, unless that is nil.
func (a *atlas) split(pgs uint32, children []osdmap.OSDID) {
	pool, _ := a.newest().Pool(1)
	a.change(func(c *osdmap.Change) {
		for seed := pool.PGNum; seed < pgs && children != nil; seed++ {
			c.Upmap[osdmap.PGID{Pool: 1, Seed: seed}] = children
		}
		pool.PGNum = pgs
		c.Require, c.Pools = osdmap.FeatureSplit, []osdmap.Pool{pool}
	})
}

func (p *clusterPlay) split(pgs uint32, opt map[string]string) {
	p.atlas.split(pgs, p.idsOf(opt["children"]))
	epoch := p.atlas.newest().Epoch()
	p.hint()
	p.printf("epoch %d", epoch)
	for _, id := range p.idsOf(opt["crash"]) {
		p.run("the map is in force", time.Second, func() bool { return p.osds[id].core.epoch() >= epoch })
		p.control("kill", []osdmap.OSDID{id})
	}
}

func (p *clusterPlay) control(verb string, ids []osdmap.OSDID) {
	for _, id := range ids {
		switch verb {
		case "kill":
			p.kill(p.osds[id])
		case "start":
			p.start(p.osds[id])
		}
	}
	if verb != "start" {
		p.atlas.down(ids...)
		p.hint()
	}
}

func (p *clusterPlay) cut(args []string) {
	last := args[len(args)-1]
	p.loses = func(from *miniOSD, e *core.Send) bool {
		switch args[0] {
		case "pg":
			id, ok := pg.PGOf(e.Body)
			return ok && id.String() == last
		case "mons":
			return from == p.osds[p.number(last)] && e.To.Entity.Kind() == wire.Mon
		}
		return from == p.osds[p.number(last)] || e.To.Entity == Entity(osdmap.OSDID(p.number(last)))
	}
}

// trimMaps creates enough epochs to make the monitor and the running OSDs trim all earlier osdmaps.
func (m *mini) trimMaps() {
	for range 2 * trimAt {
		m.atlas.change(func(*osdmap.Change) {})
	}
	m.hint()
	m.wait(100 * time.Millisecond)
	m.atlas.oldest = m.atlas.newest().Epoch()
	m.run("maps are trimmed", 10*time.Second, func() bool {
		return !slices.ContainsFunc(m.osds, func(o *miniOSD) bool { return o.core != nil && o.core.maps.oldest() != m.atlas.oldest })
	})
}

func (m *mini) wait(d time.Duration) {
	over := false
	m.after(d, func() { over = true })
	m.run("wait", d, func() bool { return over })
}

func (p *clusterPlay) rot(o *miniOSD, what, name string) {
	pool, _ := p.atlas.newest().Pool(1)
	id, _ := osdmap.ParsePGID(name)
	key := store.Key{Pool: 1, Hash: placement.Object{Name: name}.Hash(&pool), Name: name}
	if what == "pg" && !o.store.DamagePG(id) || what == "key" && !o.store.DamageKey(key, store.Key{}) {
		p.t.Fatalf("%v has no %s %s", o.id, what, name)
	}
}

// request sends a request once. Its reply is printed whenever it arrives.
func (p *clusterPlay) request(verb string, args []string, opt map[string]string) {
	m := p.atlas.newest()
	if e := opt["epoch"]; e != "" {
		m = p.atlas.maps[p.number(e)]
	}
	pool, _ := m.Pool(1)
	client, _ := wire.ParseEntity("client.a")
	p.reqs++
	p.requests++
	r := core.Received{From: core.Peer{Entity: client, GID: 77}, Session: 1, Class: wire.Data, Epoch: m.Epoch(), Request: p.reqs, ID: p.requests}
	if id := opt["resend"]; id != "" {
		r.ID = uint64(p.number(id))
	}
	var id osdmap.PGID
	if verb == "list" {
		from := wire.Cursor{Hash: uint32(p.number(cmp.Or(opt["from"], "0")))}
		id = pool.PGOf(from.Hash)
		r.Type, r.Body = wire.TypeList, &wire.List{PG: wire.PG(id), From: from, Max: uint32(p.number(cmp.Or(opt["max"], "0")))}
	} else {
		id = placement.Object{Name: args[0]}.PG(&pool)
		setOperation(&r, wire.Target{PG: wire.PG(id), Object: args[0]}, verb, []byte(strings.Join(args[1:], " ")), opt["resend"] != "")
	}
	what := fmt.Sprintf("request %d, %s in %v", r.ID, strings.Join(append([]string{verb}, args...), " "), id)
	p.asked[r.Request] = func(body any, bulk []byte, err error) { p.printf("%s: %s", what, outcome(body, bulk, err)) }
	table, err := placement.NewTable(m)
	if err != nil {
		p.t.Fatal(err)
	}
	p.post(p.osds[view(table, id).Mapping.ActingPrimary], r)
}

func setOperation(r *core.Received, on wire.Target, verb string, data []byte, resend bool) {
	if verb == "watch" {
		r.Type, r.Body = wire.TypeWatch, &wire.Watch{Target: on, Cookie: 1}
		return
	}
	if verb == "notify" {
		r.Type, r.Body, r.Bulk = wire.TypeNotify, &wire.Notify{Target: on}, data
		return
	}
	if verb == "read" {
		r.Type, r.Body = wire.TypeRead, &wire.Read{Target: on, Steps: []wire.Step{{Op: wire.StepRead}}}
		return
	}
	op := map[string]wire.StepOp{"append": wire.StepAppend, "create": wire.StepCreate, "remove": wire.StepRemove}[verb]
	r.Type, r.Bulk = wire.TypeWrite, data
	r.Body = &wire.Write{Target: on, Steps: []wire.Step{{Op: op, Length: uint64(len(data))}}, Resend: resend}
}

// outcome describes the reply to a client.
func outcome(body any, bulk []byte, err error) string {
	switch b := body.(type) {
	case *wire.WriteReply:
		return fmt.Sprintf("done, version %v", b.Version)
	case *wire.ReadReply:
		if code := b.Results[0].Code; code != 0 {
			return code.Error()
		}
		return strconv.Quote(string(bulk))
	case *wire.WatchReply:
		return fmt.Sprintf("granted, payload %q", bulk)
	case *wire.NotifyReply:
		return fmt.Sprintf("done, %+v", b.Watchers)
	case *wire.ListReply:
		var names []string
		for _, o := range b.Objects {
			names = append(names, o.Name)
		}
		return fmt.Sprintf("%v, more %v, next %#x", names, b.More, b.Next.Hash)
	}
	return err.Error()
}

func (p *clusterPlay) showPGs(only []string) {
	pool, _ := p.atlas.newest().Pool(1)
	for seed := range pool.PGNum {
		id := osdmap.PGID{Pool: 1, Seed: seed}
		if len(only) > 0 && !slices.Contains(only, id.String()) {
			continue
		}
		o := p.primary(id)
		if o == nil {
			p.printf("%v has no primary", id)
			continue
		}
		q := o.core.PG(id).Query()
		p.printf("%v is %s on %v%s", id, q.State, q.Acting, strings.TrimSuffix(": "+q.Why, ": "))
	}
}

func (p *clusterPlay) showReplicas(o *miniOSD) {
	o.core.Each(func(id osdmap.PGID, replica *pg.PG) {
		from, to := replica.Span().Bounds()
		items, _, _ := o.store.List(from, to, 0)
		var names []string
		for _, it := range items {
			names = append(names, it.Key.Name)
		}
		info := replica.Query().Info
		p.printf("%v has %v, %d log entries up to %s, %d older results, %d missing", id, names, replica.Stat().Log, info.LastUpdate, info.ResultsKept, info.Missing)
	})
}

func (p *clusterPlay) idsOf(list string) (ids []osdmap.OSDID) {
	for id := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		ids = append(ids, osdmap.OSDID(p.number(id)))
	}
	return ids
}

func (p *clusterPlay) number(s string) int {
	n, err := strconv.ParseInt(s, 0, 64)
	if err != nil {
		p.t.Fatal(err)
	}
	return int(n)
}

func (p *clusterPlay) duration(s string) time.Duration {
	d, err := time.ParseDuration(s)
	if err != nil {
		p.t.Fatal(err)
	}
	return d
}
