package top

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"sort"

	"github.com/cespare/xxhash/v2"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Limits on the lengths of the lists in a report. They ensure that a report fits in wire.MaxHintFrame even with the
// longest names and the largest numbers.
const (
	maxPools   = 128
	maxPGs     = 256
	maxClients = 64
	maxObjects = 20
)

// Recorder counts the operations of one interval. The zero value is ready to use. Its memory is bounded, apart from one
// counter for each PG that the OSD has served in the interval.
type Recorder struct {
	batch []operation // operations that are not counted yet
	names []byte      // concatenated namespaces and object names of the operations in batch

	pgs     []wire.TopPG
	pgIndex map[wire.PG]int // positions in pgs
	// Direct-mapped cache of pgIndex, because a map lookup for every operation is too slow. Entries may be stale.
	recent  [1024]int32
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
	// The namespace is text[:split] and the name is text[split:]. They are copied, because a decoded string keeps
	// its whole request in memory.
	split uint16
	text  []byte
}

// batchSize is how many operations are counted together. The counters are evicted from the CPU caches between
// operations, so counting each operation immediately would spend most of its time on cache misses.
const batchSize = 256

// operation is a completed operation that has not been counted yet.
type operation struct {
	pg     wire.PG
	client wire.Entity
	load   wire.Load
	// The lengths of the object's namespace and name in Recorder.names. Both are 0 if the operation has no object.
	namespace, name uint16
	chunk           bool // the operation was on a chunk of that object
}

// Record counts a completed operation. The target, on, is nil if the operation has no object. Record allocates only
// when the number of active PGs or the total length of the buffered names exceeds its previous maximum.
func (r *Recorder) Record(pg wire.PG, client *wire.Entity, on *wire.Target, load *wire.Load) {
	r.batch = append(r.batch, operation{pg: pg, client: *client, load: *load})
	if on != nil {
		op := &r.batch[len(r.batch)-1]
		key := objectKey{namespace: on.Namespace, name: on.Object}
		if key.namespace != "" {
			if p, ok := wire.PieceOf(key.namespace, key.name); ok {
				key.namespace, key.name, op.chunk = p.Namespace, p.Object, true
			}
		}
		if key.isValid() {
			r.names = append(append(r.names, key.namespace...), key.name...)
			op.namespace, op.name = uint16(len(key.namespace)), uint16(len(key.name))
		}
	}
	if len(r.batch) == batchSize {
		r.countBatch()
	}
}

// countBatch adds the waiting operations to the counters and sketches.
func (r *Recorder) countBatch() {
	names := r.names
	for i := range r.batch {
		op := &r.batch[i]
		add(r.loadOf(op.pg), &op.load)
		switch c, fresh := r.clients.hit(hashClient(&op.client, op.pg.Pool)); {
		case fresh:
			*c = clientEntry{op.client, op.pg.Pool, op.load}
		case c != nil && c.pool == op.pg.Pool && c.client == op.client:
			add(&c.load, &op.load)
		}
		if n := op.namespace + op.name; n > 0 {
			r.countObject(op, names[:n])
			names = names[n:]
		}
	}
	r.batch, r.names = r.batch[:0], r.names[:0]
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

// hashClient hashes a client's name eight bytes at a time, which is much faster than xxhash for this fixed-size key.
func hashClient(client *wire.Entity, pool osdmap.PoolID) uint64 {
	hash := uint64(pool)
	for i := 0; i < len(client); i += 8 {
		high, low := bits.Mul64(hash^binary.LittleEndian.Uint64(client[i:]), 0x9e3779b97f4a7c15)
		hash = high ^ low
	}
	return hash
}

// countObject adds an operation to the sketch of objects. text is the object's namespace followed by its name.
func (r *Recorder) countObject(op *operation, text []byte) {
	o, fresh := r.objects.hit(xxhash.Sum64(text) + uint64(op.pg.Pool) + uint64(op.namespace)<<32)
	if fresh {
		o.load, o.lead, o.split, o.text = wire.Load{}, 0, op.namespace, append(o.text[:0], text...)
	} else if o == nil || o.pg.Pool != op.pg.Pool || o.split != op.namespace || !bytes.Equal(o.text, text) {
		return
	}
	add(&o.load, &op.load)
	o.pg, o.chunk = op.pg, op.chunk
	switch {
	case o.lead == 0:
		o.client, o.lead = op.client, 1
	case o.client == op.client:
		o.lead++
	default:
		o.lead--
	}
}

// isValid reports whether the namespace and the name are within the length limits for objects.
func (k *objectKey) isValid() bool {
	return len(k.name) <= store.MaxName && len(k.namespace) <= store.MaxNamespace
}

// Take returns the summary of the interval, without its times, and starts a new interval. It returns nil if there were
// no operations.
func (r *Recorder) Take() *wire.Top {
	r.countBatch()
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
			PG: o.pg, Namespace: string(o.text[:o.split]), Name: string(o.text[o.split:]),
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
	// A generic sort would be compiled once for each T, which adds to the simulator's download.
	sort.SliceStable(entries, func(i, j int) bool {
		x, y := loadOf(entries[i]), loadOf(entries[j])
		return cmp.Or(cmp.Compare(ops(&y), ops(&x)), cmp.Compare(y.ReadBytes+y.WriteBytes, x.ReadBytes+x.WriteBytes)) < 0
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
