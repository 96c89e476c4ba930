package top

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core/caps"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Query selects what Board.Top returns.
type Query struct {
	Map   *osdmap.Map
	Pool  osdmap.PoolID // 0: all pools
	Limit int           // maximum length of each list

	Caller string     // the caller's entity name
	Caps   *caps.Caps // the caller's OSD caps, which determine the names that it may see

	Addr string // the leader's reports endpoint, for error messages
}

// Top merges the OSDs' current reports.
func (b *Board) Top(now time.Duration, q *Query) *status.Top {
	m := merged{Query: q, names: make(map[osdmap.PoolID]string)}
	for pool := range q.Map.Pools() {
		if q.Pool == 0 || q.Pool == pool.ID {
			m.names[pool.ID] = pool.Name
		}
	}
	var disks []status.TopDisk
	for id, o := range q.Map.OSDs() {
		if s := b.current(id, &o); s != nil && s.report != nil && now-s.arrived <= shownFor {
			m.add(s.report)
			if s.report.DiskBusy > 0 {
				disks = append(disks, status.TopDisk{OSD: id, DiskLoad: diskLoadOf(s.report)})
			}
		}
	}
	t := m.result()
	slices.SortStableFunc(disks, func(a, b status.TopDisk) int { return cmp.Compare(b.QueueLength, a.QueueLength) })
	t.Disks = disks[:min(len(disks), q.Limit)]
	t.Missing = b.missing(now, q.Map, q.Addr)
	return t
}

func diskLoadOf(t *wire.Top) status.DiskLoad {
	micros := 1000 * uint64(t.Interval)
	return status.DiskLoad{Utilization: status.Share(min(t.DiskBusy, micros), micros), QueueLength: status.Share(t.DiskWait, micros)}
}

// merged sums the reports of several OSDs. Its loads are normalized to a common period by the function rate.
type merged struct {
	*Query
	names map[osdmap.PoolID]string // the selected pools; entries for other pools, such as deleted ones, are skipped

	total   wire.Load
	pools   table[osdmap.PoolID]
	pgs     table[wire.PG]
	clients table[namedClient]
	objects table[objectKey]
}

type namedClient struct {
	name string
	pool osdmap.PoolID
}

// table sums loads by key. Its rows are in the order of their first appearance, which is deterministic.
type table[K comparable] struct {
	rows  []*row[K]
	index map[K]*row[K]
}

type row[K comparable] struct {
	key  K
	load wire.Load
	main *wire.TopObject // for an object, the entry of the OSD that served most of its operations
}

func (t *table[K]) add(key K, load wire.Load) *row[K] {
	r := t.index[key]
	if r == nil {
		if t.index == nil {
			t.index = make(map[K]*row[K])
		}
		r = &row[K]{key: key}
		t.index[key], t.rows = r, append(t.rows, r)
	}
	add(&r.load, &load)
	return r
}

// top returns the busiest visible rows, and adds the number of invisible rows to hidden. A nil visible function makes
// every row visible.
func (t *table[K]) top(limit int, visible func(K) bool, hidden *int) []*row[K] {
	var rows []*row[K]
	for _, r := range t.rows {
		if visible == nil || visible(r.key) {
			rows = append(rows, r)
		} else {
			*hidden++
		}
	}
	return busiest(rows, limit, func(r *row[K]) wire.Load { return r.load })
}

func (m *merged) add(t *wire.Top) {
	if m.Pool == 0 {
		add(&m.total, new(rate(t.Total, t.Interval)))
	}
	for _, p := range t.Pools {
		if m.names[p.Pool] != "" {
			r := m.pools.add(p.Pool, rate(p.Load, t.Interval))
			if m.Pool != 0 {
				m.total = r.load
			}
		}
	}
	for _, p := range t.PGs {
		if m.names[p.PG.Pool] != "" {
			m.pgs.add(p.PG, rate(p.Load, t.Interval))
		}
	}
	for _, c := range t.Clients {
		if m.names[c.Pool] != "" {
			m.clients.add(namedClient{c.Client, c.Pool}, rate(c.Load, t.Interval))
		}
	}
	for i := range t.Objects {
		if o := &t.Objects[i]; m.names[o.PG.Pool] != "" {
			r := m.objects.add(objectKey{o.PG.Pool, o.Namespace, o.Name}, rate(o.Load, t.Interval))
			if r.main == nil || ops(&o.Load) > ops(&r.main.Load) {
				r.main = o
			}
		}
	}
}

func (m *merged) result() *status.Top {
	t := &status.Top{
		Total: shown(m.total),
		Pools: []status.TopPool{}, PGs: []status.TopPG{}, Clients: []status.TopClient{}, Objects: []status.TopObject{},
	}
	for _, r := range m.pools.top(m.Limit, nil, nil) {
		t.Pools = append(t.Pools, status.TopPool{Pool: m.names[r.key], TopLoad: shown(r.load)})
	}
	for _, r := range m.pgs.top(m.Limit, nil, nil) {
		id := osdmap.PGID(r.key)
		t.PGs = append(t.PGs, status.TopPG{PG: id.String(), Pool: m.names[r.key.Pool], TopLoad: shown(r.load)})
	}
	for _, r := range m.clients.top(m.Limit, m.maySeeClient, &t.Hidden) {
		pool := m.names[r.key.pool]
		t.Clients = append(t.Clients, status.TopClient{Client: r.key.name, Pool: pool, TopLoad: shown(r.load)})
	}
	for _, r := range m.objects.top(m.Limit, m.maySeeObject, &t.Hidden) {
		t.Objects = append(t.Objects, status.TopObject{
			Pool: m.names[r.key.pool], Namespace: r.key.namespace, Name: r.key.name,
			PG: m.pgOf(r.main).String(), Client: r.main.Client, TopLoad: shown(r.load),
		})
	}
	return t
}

// maySeeObject reports whether the caller may list the object's namespace (protocol 26.4).
func (m *merged) maySeeObject(k objectKey) bool {
	return m.Caps.AllowsOSD(caps.Read, &caps.Scope{Pool: m.names[k.pool], Namespace: k.namespace, Everything: true})
}

// maySeeClient reports whether the caller may see a client's entry. It may if it is that client, or if it can read the
// whole pool that the entry belongs to.
func (m *merged) maySeeClient(c namedClient) bool {
	return c.name == m.Caller || m.Caps.AllowsPool(caps.Read, m.names[c.pool])
}

// pgOf returns the PG that an object's name maps to, even if the entry came from one of the object's chunks.
func (m *merged) pgOf(o *wire.TopObject) osdmap.PGID {
	if pool, ok := m.Map.Pool(o.PG.Pool); ok && o.Chunk {
		return placement.Object{Name: o.Name, Namespace: o.Namespace}.PG(&pool)
	}
	return osdmap.PGID(o.PG)
}

// rateScale is the period, in seconds, over which rates are expressed, so that integers can represent rates below one
// per second.
const rateScale = 1000

// rate converts the load of an interval to the load of rateScale seconds.
func rate(l wire.Load, interval wire.Millis) wire.Load {
	scale := func(n uint64) uint64 { return n * rateScale * 1000 / uint64(interval) }
	return wire.Load{
		Reads: scale(l.Reads), Writes: scale(l.Writes), ReadBytes: scale(l.ReadBytes), WriteBytes: scale(l.WriteBytes),
		Latency: scale(l.Latency),
	}
}

// shown converts a rate to whole units per second. A nonzero rate never becomes zero.
func shown(l wire.Load) status.TopLoad {
	round := func(n uint64) uint64 { return max((n+rateScale/2)/rateScale, min(n, 1)) }
	reads, writes := round(l.Reads), round(l.Writes)
	return status.TopLoad{
		Ops: reads + writes, ReadOps: reads, WriteOps: writes,
		ReadBytes: round(l.ReadBytes), WriteBytes: round(l.WriteBytes), LatencyUS: l.Latency / max(ops(&l), 1),
	}
}
