package top

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Limits on the lists in a report. With the longest names and the largest numbers, a report still fits into
// wire.MaxHintFrame.
const (
	maxPools   = 128
	maxPGs     = 256
	maxClients = 64
	maxObjects = 20
)

// Recorder counts the operations of one interval. The zero value is ready to use. Its memory is fixed, apart from one
// counter for each PG that the OSD has served in the interval.
type Recorder struct {
	pgs     []wire.TopPG
	pgIndex map[wire.PG]int // positions in pgs
	recent  [1024]int32     // caches pgIndex, which is too slow for every operation; entries may be stale
	clients sketch[clientEntry]
	objects sketch[objectEntry]
}

type clientEntry struct {
	client wire.Entity
	pool   osdmap.PoolID
	load   wire.Load
}

type objectKey struct {
	pool            osdmap.PoolID
	namespace, name string
}

type objectEntry struct {
	load  wire.Load
	pg    wire.PG // the PG that served the latest operation
	chunk bool    // the latest operation was on a chunk
	// The state of a Boyer-Moore majority vote among the object's clients.
	client wire.Entity
	lead   uint64
	// The namespace is text[:split] and the name is text[split:end]. They are copied, because a decoded string keeps
	// its whole request in memory.
	split, end int
	text       [store.MaxNamespace + store.MaxName]byte
}

// Record counts a completed operation. on is nil if the operation has no object. Record allocates only when the number
// of active PGs reaches a new high.
func (r *Recorder) Record(pg wire.PG, client *wire.Entity, on *wire.Target, load *wire.Load) {
	add(r.loadOf(pg), load)
	switch c, fresh := r.clients.hit(hashClient(client, pg.Pool)); {
	case fresh:
		*c = clientEntry{*client, pg.Pool, *load}
	case c != nil && c.pool == pg.Pool && c.client == *client:
		add(&c.load, load)
	}
	if on != nil {
		r.recordObject(pg, client, on, load)
	}
}

// loadOf returns the counters of a PG, adding them if necessary.
func (r *Recorder) loadOf(pg wire.PG) *wire.Load {
	recent := &r.recent[(uint(pg.Pool)*331+uint(pg.Seed))%uint(len(r.recent))]
	if int(*recent) >= len(r.pgs) || r.pgs[*recent].PG != pg {
		i, ok := r.pgIndex[pg]
		if !ok {
			if r.pgIndex == nil {
				r.pgIndex = make(map[wire.PG]int)
			}
			i = len(r.pgs)
			r.pgIndex[pg], r.pgs = i, append(r.pgs, wire.TopPG{PG: pg})
		}
		*recent = int32(i)
	}
	return &r.pgs[*recent].Load
}

// hashClient mixes the words of a client's name, which is much faster than xxhash for a key of this fixed size.
func hashClient(client *wire.Entity, pool osdmap.PoolID) uint64 {
	hash := uint64(pool)
	for i := 0; i < len(client); i += 8 {
		high, low := bits.Mul64(hash^binary.LittleEndian.Uint64(client[i:]), 0x9e3779b97f4a7c15)
		hash = high ^ low
	}
	return hash
}

func (r *Recorder) recordObject(pg wire.PG, client *wire.Entity, on *wire.Target, load *wire.Load) {
	key, hash, chunk := objectKey{pg.Pool, on.Namespace, on.Object}, uint64(pg.Pool), false
	if key.namespace != "" {
		if p, ok := wire.PieceOf(key.namespace, key.name); ok {
			key.namespace, key.name, chunk = p.Namespace, p.Object, true
		}
	}
	if !key.isValid() {
		return
	}
	if key.namespace != "" {
		hash += 3 * xxhash.Sum64String(key.namespace) // the factor distinguishes namespace a, name b from b, a
	}
	o, fresh := r.objects.hit(hash + xxhash.Sum64String(key.name))
	if fresh {
		o.load, o.lead, o.split = wire.Load{}, 0, copy(o.text[:], key.namespace)
		o.end = o.split + copy(o.text[o.split:], key.name)
	} else if o == nil || !o.is(&key) {
		return
	}
	add(&o.load, load)
	o.pg, o.chunk = pg, chunk
	switch {
	case o.lead == 0:
		o.client, o.lead = *client, 1
	case o.client == *client:
		o.lead++
	default:
		o.lead--
	}
}

func (o *objectEntry) is(k *objectKey) bool {
	return o.pg.Pool == k.pool && string(o.text[:o.split]) == k.namespace && string(o.text[o.split:o.end]) == k.name
}

// isValid reports whether the namespace and the name are within the length limits for objects.
func (k *objectKey) isValid() bool {
	return len(k.name) <= store.MaxName && len(k.namespace) <= store.MaxNamespace
}

// Take returns the summary of the interval, without its times, and starts a new interval. It returns nil if there were
// no operations.
func (r *Recorder) Take() *wire.Top {
	if len(r.pgs) == 0 {
		return nil
	}
	t := new(wire.Top)
	slices.SortFunc(r.pgs, func(a, b wire.TopPG) int { return osdmap.PGID(a.PG).Compare(osdmap.PGID(b.PG)) })
	for i, pg := range r.pgs {
		if i == 0 || r.pgs[i-1].PG.Pool != pg.PG.Pool {
			t.Pools = append(t.Pools, wire.TopPool{Pool: pg.PG.Pool})
		}
		add(&t.Pools[len(t.Pools)-1].Load, &pg.Load)
		add(&t.Total, &pg.Load)
	}
	clients, objects := slices.Collect(r.clients.all()), slices.Collect(r.objects.all())
	for _, c := range busiest(clients, maxClients, func(c *clientEntry) wire.Load { return c.load }) {
		t.Clients = append(t.Clients, wire.TopClient{Client: c.client.String(), Pool: c.pool, Load: c.load})
	}
	for _, o := range busiest(objects, maxObjects, func(o *objectEntry) wire.Load { return o.load }) {
		t.Objects = append(t.Objects, wire.TopObject{
			PG: o.pg, Namespace: string(o.text[:o.split]), Name: string(o.text[o.split:o.end]),
			Client: o.client.String(), Load: o.load, Chunk: o.chunk,
		})
	}
	t.Pools = busiest(t.Pools, maxPools, func(p wire.TopPool) wire.Load { return p.Load })
	t.PGs = slices.Clone(busiest(r.pgs, maxPGs, func(p wire.TopPG) wire.Load { return p.Load }))
	r.pgs = r.pgs[:0]
	clear(r.pgIndex)
	r.clients.reset()
	r.objects.reset()
	return t
}

// busiest sorts entries in place, by operations and then by bytes, and returns at most limit of them. Entries with the
// same load keep their order.
func busiest[T any](entries []T, limit int, loadOf func(T) wire.Load) []T {
	slices.SortStableFunc(entries, func(a, b T) int {
		x, y := loadOf(a), loadOf(b)
		return cmp.Or(cmp.Compare(ops(&y), ops(&x)), cmp.Compare(y.ReadBytes+y.WriteBytes, x.ReadBytes+x.WriteBytes))
	})
	return entries[:min(len(entries), limit)]
}

func ops(l *wire.Load) uint64 { return l.Reads + l.Writes }

func add(sum, l *wire.Load) {
	sum.Reads += l.Reads
	sum.Writes += l.Writes
	sum.ReadBytes += l.ReadBytes
	sum.WriteBytes += l.WriteBytes
	sum.Latency += l.Latency
}
