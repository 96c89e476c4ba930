package crowds

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/raftrecord"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// outage starts a fault, and returns the function that ends it.
type outage func(t *testing.T) (end func())

// stuckCrowd is a crowd whose requests wait for an outage to end.
type stuckCrowd struct {
	crowd
	outage outage
	end    func()
}

func stuck(c crowd, o outage) crowd { return &stuckCrowd{crowd: c, outage: o} }

func (c *stuckCrowd) stall(t *testing.T) {
	c.end = c.outage(t)
	c.crowd.stall(t)
}

func (c *stuckCrowd) resume(t *testing.T) {
	c.end()
	c.crowd.resume(t)
}

func (l *lab) zeph(t *testing.T, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := l.command("zeph", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("zeph %q: %v\n%s", args, err, &stderr)
	}
	return out
}

type listedPG struct {
	PG     string
	State  string
	Acting []osdmap.OSDID
}

// awaitPGs waits until the PGs of a pool are as wanted, and returns them.
func (l *lab) awaitPGs(t *testing.T, pool string, isWanted func(listedPG) bool) []listedPG {
	t.Helper()
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(50 * time.Millisecond) {
		var list struct{ PGs []listedPG }
		answer, err := l.admin.MonCommand(t.Context(), "pg ls", client.Args{"pool": pool})
		check(t, err)
		check(t, json.Unmarshal(answer.JSON, &list))
		if !slices.ContainsFunc(list.PGs, func(pg listedPG) bool { return !isWanted(pg) }) {
			return list.PGs
		}
		if time.Now().After(end) {
			t.Fatalf("the PGs of %s: %v", pool, list.PGs)
		}
	}
}

func (pg listedPG) isActive() bool { return slices.Contains(strings.Split(pg.State, "+"), "active") }

// belowMinSize makes a pool's PGs inactive if they have fewer than minSize replicas.
func (l *lab) belowMinSize(pool string, minSize int) outage {
	set := func(t *testing.T, n int) {
		_, err := l.admin.MonCommand(t.Context(), "pool set", client.Args{"name": pool, "min_size": fmt.Sprint(n), "yes": "true"})
		check(t, err)
		l.awaitPGs(t, pool, func(pg listedPG) bool { return pg.isActive() == (len(pg.Acting) >= n) })
	}
	return func(t *testing.T) func() {
		set(t, minSize)
		return func() { set(t, minSize-1) }
	}
}

// stuckPool creates a pool with a replica too many for the lab, and returns the outage that makes all of it inactive.
func (l *lab) stuckPool(t *testing.T) (client.Pool, outage) {
	l.zeph(t, "pool", "create", "stuck", "--size", "4", "--min-size", "3", "--pg-num", "16", "--yes")
	p, err := l.admin.Pool(t.Context(), "stuck")
	check(t, err)
	return p, l.belowMinSize("stuck", 4)
}

func paused(daemons ...*daemon) outage {
	signal := func(t *testing.T, s syscall.Signal) {
		for _, d := range daemons {
			p, err := os.FindProcess(d.pid)
			check(t, err)
			check(t, p.Signal(s))
		}
	}
	return func(t *testing.T) func() {
		t.Cleanup(func() { signal(t, syscall.SIGCONT) })
		signal(t, syscall.SIGSTOP)
		return func() { signal(t, syscall.SIGCONT) }
	}
}

// pgOf returns the PG of an object.
func pgOf(t *testing.T, p client.Pool, o placement.Object) osdmap.PGID {
	m, err := p.Client().Map(t.Context(), client.MapOptions{})
	check(t, err)
	pool, _ := m.Pool(p.ID())
	return o.PG(&pool)
}

// stuckOSDRows send requests for an inactive PG to the OSD that the bystander needs.
func stuckOSDRows(t *testing.T) {
	healthy := newPool(t, newLab(t, false, "--mons", "1"), false)
	p := *healthy
	var inactive outage
	p.Pool, inactive = p.lab.stuckPool(t)
	pgs := p.lab.awaitPGs(t, "stuck", listedPG.isActive)
	var object string
	var id osdmap.PGID
	for i, isFound := 0, false; !isFound; i++ {
		object = fmt.Sprint("object-", i)
		id = pgOf(t, p.Pool, placement.Object{Name: object})
		isFound = slices.ContainsFunc(pgs, func(pg listedPG) bool {
			return pg.PG == id.String() && pg.Acting[0].String() == p.osds[0].name
		})
	}
	check(t, p.SetOmap(t.Context(), object, map[string][]byte{"key": zeros[:valueBytes]}))
	target := wire.Target{PG: wire.PG{Pool: id.Pool, Seed: id.Seed}, Object: object}
	read := func(s wire.Step) core.Call {
		return p.call(wire.TypeRead, &wire.Read{Target: target, Steps: []wire.Step{s}}, 0, resultBytes(s))
	}
	write := func(size int) core.Call {
		steps := []wire.Step{{Op: wire.StepWrite, Length: uint64(size)}}
		return p.call(wire.TypeWrite, &wire.Write{Target: target, Steps: steps, Floor: wire.PGVersion{Epoch: p.epoch}}, size, 8)
	}
	for _, row := range []struct {
		name string
		each int
		call func() core.Call
	}{
		{"large reads", 2, func() core.Call { return read(wire.Step{Op: wire.StepRead, Length: 4 << 20}) }},
		{"small reads", 50, func() core.Call { return read(wire.Step{Op: wire.StepRead, Length: 4096}) }},
		{"pages", 12, func() core.Call { return read(wire.Step{Op: wire.StepListOmap}) }},
		{"small writes", 12, func() core.Call { return write(4096) }},
		{"large writes", 1, func() core.Call { return write(1 << 20) }},
		{"listings", 12, func() core.Call {
			return p.call(wire.TypeList, &wire.List{PG: target.PG}, 0, store.MaxPageBytes+store.MaxRowValue)
		}},
		{"notifies", 12, func() core.Call {
			return p.call(wire.TypeNotify, &wire.Notify{Target: target}, 1, wire.MaxWatchers*(wire.MaxNotifyReply+128))
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			noteEpoch := func() {
				m, err := p.lab.admin.Map(t.Context(), client.MapOptions{Fresh: true})
				check(t, err)
				p.epoch = m.Epoch()
			}
			c := &wireCrowd{lab: p.lab, clients: 100, each: row.each, isStuck: true}
			c.request = func(int, int) core.Call { return row.call() }
			endure(t, p.osds, stuck(c, func(t *testing.T) func() {
				end := inactive(t)
				noteEpoch()
				return func() {
					end()
					noteEpoch()
				}
			}), healthy.bystander)
		})
	}
}

// stuckMonitorRows send commands to a monitor whose peers are paused. The bystander's query needs no quorum.
func stuckMonitorRows(t *testing.T) {
	l := newLab(t, false, "--mons", "3")
	var mons []*daemon
	for _, to := range l.admin.Cluster().Dests() {
		mons = append(mons, l.daemon(to.Entity.String()))
	}
	for _, cmd := range []*wire.Command{
		{Name: "pg ls"}, {Name: "flag set", Args: []wire.Setting{{Name: "flag", Value: "noout"}}},
	} {
		t.Run(cmd.Name, func(t *testing.T) {
			c := l.commands(l.admin.Cluster().Dests()[0], cmd)
			c.isStuck = true
			endure(t, mons[:1], stuck(c, paused(mons[1:]...)), func() error {
				_, err := l.admin.QueryMon(context.Background(), l.admin.Cluster().Mons[0].Name, raftrecord.Command, nil)
				return err
			})
		})
	}
}

// stuckWebRows test each route that waits for a PG or a monitor, with a bystander on the same route.
func stuckWebRows(t *testing.T) {
	l := newLab(t, false, "--mons", "3")
	stuckPool, inactive := l.stuckPool(t)
	healthy, err := l.admin.CreatePool(t.Context(), "half", client.PoolOptions{})
	check(t, err)
	for _, p := range []client.Pool{stuckPool, healthy} {
		_, err = p.Put(t.Context(), "large", bytes.NewReader(zeros), client.PutOptions{})
		check(t, err)
	}
	_, err = healthy.Put(t.Context(), "small", strings.NewReader("sixsix"), client.PutOptions{})
	check(t, err)
	web := startWeb(t, l)
	row := func(name, route string, crowd, bystander webRequest, o outage) {
		t.Run(strings.ReplaceAll(name, "/", " "), func(t *testing.T) {
			c := &httpCrowd{addr: web.addr, clients: 200, isLong: crowd.isLong}
			c.request = func(int) (*http.Request, []byte) { return web.request(route, crowd) }
			endure(t, []*daemon{web.daemon}, stuck(c, o), func() error {
				_, _, err := fetch(web.request(route, bystander))
				return err
			})
		})
	}
	requests := webRequests()
	for _, route := range webRoutes(t) {
		of := requests[route]
		switch {
		case strings.HasPrefix(route, "POST /api/objects/"):
			of.body = of.body[:min(len(of.body), 5<<20)]
			inStuck := of
			inStuck.target = strings.Replace(of.target, "pool=half", "pool=stuck", 1)
			row(route, route, inStuck, of, inactive)
		case slices.Contains([]string{"GET /api/raft", "GET /api/frame", "GET /metrics", "GET /api/ask"}, route):
			row(route, route, of, of, paused(l.daemon(l.monitors(t)["follower"].Entity.String())))
		}
	}
	const get = "POST /api/objects/get"
	small := webRequest{target: "/api/objects/get?pool=half&object=small"}
	row("slow downloads", get, requests[get], small, func(*testing.T) func() { return func() {} })
}

// stuckGatewayRows test each of the gateway's limits with requests for an index shard in an inactive PG. The bystander
// makes the same request in another bucket.
func stuckGatewayRows(t *testing.T) {
	l := newLab(t, false, "--mons", "1")
	index, err := l.admin.CreatePool(t.Context(), "s3", client.PoolOptions{Size: 2, MinSize: 1, PGNum: 64, Application: "s3"})
	check(t, err)
	_, err = l.admin.CreatePool(t.Context(), "data", client.PoolOptions{Application: "s3"})
	check(t, err)
	g := startGateway(t, l, false, "--data-pool", "data")
	large := zeros[:1<<20]
	g.do(t, "PUT", "/stuck", nil)
	g.do(t, "PUT", "/stuck/large", large)
	victim := pgOf(t, index, shardWithEntries(t, index, "stuck"))
	healthy := "healthy"
	for slices.ContainsFunc(shardsOf(healthy), func(o placement.Object) bool { return pgOf(t, index, o) == victim }) {
		healthy += "x"
	}
	g.do(t, "PUT", "/"+healthy, nil)
	g.do(t, "PUT", "/"+healthy+"/large", large)
	l.undersizeOnly(t, "s3", victim)

	batch := padded("<Delete><Object><Key>large</Key></Object></Delete>", 1<<20)
	for _, row := range []struct {
		limit, method, target string
		body                  []byte
	}{
		{"requests", "HEAD", "/large", nil},
		{"uploads", "PUT", "/large", large},
		{"downloads", "GET", "/large", nil},
		{"listings", "GET", "?list-type=2", nil},
		{"documents", "POST", "?delete", batch},
	} {
		t.Run(row.limit, func(t *testing.T) {
			sum := contentMD5(row.body)
			request := func(bucket string) (*http.Request, []byte) {
				return g.request(row.method, "/"+bucket+row.target, "content-md5", sum), row.body
			}
			c := &httpCrowd{addr: g.addr, clients: 600}
			c.request = func(int) (*http.Request, []byte) { return request("stuck") }
			endure(t, []*daemon{g.daemon}, stuck(c, l.belowMinSize("s3", 2)), func() error {
				if _, _, err := fetch(g.request("GET", "/"), nil); err != nil {
					return err
				}
				_, _, err := fetch(request(healthy))
				return err
			})
		})
	}
}

// shardsOf returns the objects of a bucket's index.
func shardsOf(bucket string) (all []placement.Object) {
	for i := range 16 {
		all = append(all, placement.Object{Namespace: bucket, Name: fmt.Sprintf("index.%dof16", i)})
	}
	return all
}

// shardWithEntries returns the index shard of a bucket's only key.
func shardWithEntries(t *testing.T, index client.Pool, bucket string) placement.Object {
	space, err := index.Namespace(bucket)
	check(t, err)
	for _, shard := range shardsOf(bucket) {
		for _, err := range space.Omap(t.Context(), shard.Name, "") {
			check(t, err)
			return shard
		}
	}
	t.Fatalf("the index of %s is empty", bucket)
	return placement.Object{}
}

// undersizeOnly leaves one PG of a pool of size 2 with a single replica, by moving all others off osd.2 and stopping it.
func (l *lab) undersizeOnly(t *testing.T, pool string, victim osdmap.PGID) {
	l.zeph(t, "balancer", "off")
	var items []string
	for _, pg := range l.awaitPGs(t, pool, listedPG.isActive) {
		switch isVictim, isOnLast := pg.PG == victim.String(), slices.Contains(pg.Acting, 2); {
		case isVictim && !isOnLast:
			items = append(items, fmt.Sprintf("%s %d 2", pg.PG, pg.Acting[1]))
		case !isVictim && isOnLast:
			items = append(items, fmt.Sprintf("%s 2 %d", pg.PG, 3-pg.Acting[0]-pg.Acting[1]))
		}
	}
	_, err := l.admin.MonCommand(t.Context(), "osd upmap", client.Args{"items": strings.Join(items, ";"), "yes": "true"})
	check(t, err)
	l.awaitPGs(t, pool, func(pg listedPG) bool {
		return strings.Contains(pg.State, "clean") && slices.Contains(pg.Acting, 2) == (pg.PG == victim.String())
	})
	l.zeph(t, "flag", "set", "noout")
	l.zeph(t, "lab", "osd", "stop", "2", "--dir", l.path("lab"))
	l.awaitPGs(t, pool, func(pg listedPG) bool { return !slices.Contains(pg.Acting, 2) })
}
