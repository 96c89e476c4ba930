// Package workload generates the objects and requests of an experiment, which is a scenario with any of
// scenario.Scenario.LoadKeys. The simulator and the lab both use it, so that a key means the same for both.
//
// It uses no floating point, so a seed gives the same requests on every machine.
package workload

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"slices"
	"strconv"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/realmap"
	"zeph/internal/sim/scenario"
)

// Op is the operation of a request.
type Op uint8

// The operations.
const (
	Read    Op = iota // read Size bytes at Offset
	Write             // overwrite Size bytes at Offset
	Replace           // replace the object with Size bytes
	Delete            // remove an object of Size bytes
	Stat              // read only the object's metadata
)

// Writes reports whether the operation changes its object.
func (o Op) Writes() bool { return o != Read && o != Stat }

// Object is an object that exists before the first request.
type Object struct {
	Name string
	Pool int // index in Scenario.AllPools
	Size int
}

// Request is a client's request. One from a trace may span several chunks; see Chunk.
type Request struct {
	Due          time.Duration // time since the start of the workload; 0 in a closed loop
	Client       int           // index in Clients
	Op           Op
	Object       string
	Pool         int // index in Scenario.AllPools
	Offset, Size int64
}

// Open opens a file.
type Open func(name string) (io.ReadCloser, error)

// Plan holds what the clients of one run do. It does not change, so it is safe for concurrent use.
type Plan struct {
	w     scenario.Workload
	seed  uint64
	pools int
	open  Open

	parts       []*Plan // of the scenario's Workloads; the plan itself then has only the scenario's data
	pool        int     // index of the only pool that the workload uses, or -1
	prefix      string  // see prefixOf
	firstClient int     // index in Clients

	data       scenario.Data // the objects obj.N that exist at the start
	popularity []uint64      // cumulative Zipf weights; nil if access is uniform

	length  time.Duration // of the run; 0 if it waits for the trace
	planned time.Duration // its length without that wait

	ofMap []realmap.Object // if not nil, the objects in data

	traced   []Object      // objects that the trace reads before it writes them
	traceEnd time.Duration // if not 0, later rows are not replayed, because traced is missing their objects

	// Objects is the number of distinct objects in the run. Like TraceWrites, it leaves out any other Parts.
	Objects int
	// TraceWrites is the number of writes and deletes in the trace.
	TraceWrites int
	// Notes says how the trace was understood, and where the replay differs from it.
	Notes []string
}

// defaultSize is the size of requests, if a scenario sets neither their size nor any data.
const defaultSize = 4 << 10

// New plans the workload of a valid, filled scenario. If it has a trace, New reads it once to check every row.
func New(s *scenario.Scenario, seed uint64, open Open) (*Plan, error) {
	p := &Plan{w: s.Workload, seed: seed, pools: len(s.AllPools()), open: open, data: Data(s)}
	p.Objects, p.prefix = p.data.Objects, prefixOf(s)
	p.pool = slices.IndexFunc(s.AllPools(), func(pool scenario.Pool) bool { return pool.Name == p.w.Pool })
	p.ofMap = objectsOfMap(s.Map, p.pool, seed)
	if len(s.Workloads) > 0 {
		return p, p.addParts(s)
	}
	if p.w.Trace != "" {
		p.length, p.planned = time.Duration(s.Seconds)*time.Second, time.Duration(s.PlannedSeconds())*time.Second
		if err := p.scanTrace(p.length); err != nil {
			return nil, fmt.Errorf("trace %w", err)
		}
		return p, nil
	}
	p.Objects = max(p.Objects, p.w.Objects)
	if p.w.Zipf != nil && *p.w.Zipf > 0 {
		p.popularity = zipfWeights(p.w.Objects, uint64(*p.w.Zipf))
	}
	return p, nil
}

// Data returns the objects obj.N that exist at the start. Without the key data, these are the workload's objects at
// the largest size that it uses, unless its requests only ever replace them.
func Data(s *scenario.Scenario) scenario.Data {
	if s.Data != nil {
		return *s.Data
	}
	w := &s.Workload
	d := scenario.Data{Objects: w.Objects, Size: &scenario.Sizes{List: []scenario.WeightedSize{{Bytes: defaultSize, Weight: 1}}}}
	if w.Size != nil {
		d.Size.List[0].Bytes = w.Size.Largest()
	}
	if w.Trace != "" || (w.Reads != nil && *w.Reads == 0 && (w.Size == nil || len(w.Size.List) == 1)) {
		d.Objects = 0
	}
	return d
}

// Preloaded iterates over the objects that must exist before the first request.
func (p *Plan) Preloaded() iter.Seq[Object] {
	return func(yield func(Object) bool) {
		for _, part := range append([]*Plan{p}, p.parts...) {
			if part != p && part.prefix == "" {
				continue // it uses the objects of p
			}
			for i := range part.data.Objects {
				if !yield(part.object(i)) {
					return
				}
			}
			for _, o := range part.traced {
				if !yield(o) {
					return
				}
			}
		}
	}
}

const objectPrefix = "obj."

// object returns the workload's ith object. The object obj.N is always in pool N modulo the number of pools, so a
// workload with one pool skips some numbers.
func (p *Plan) object(i int) Object {
	if p.ofMap != nil {
		return Object{p.ofMap[i].Name, p.ofMap[i].Pool, p.ofMap[i].Size}
	}
	if p.pool >= 0 {
		i = i*p.pools + p.pool
	}
	o := Object{p.prefix + objectPrefix + strconv.Itoa(i), i % p.pools, p.data.Size.List[0].Bytes}
	if len(p.data.Size.List) > 1 {
		o.Size = p.data.Size.Pick(core.RandFor(p.seed, o.Name))
	}
	return o
}

// poolOf returns the pool of an object in a trace, and whether it is one of the objects obj.N that exist at the start.
func (p *Plan) poolOf(name string) (pool int, isData bool) {
	if p.pool >= 0 {
		return p.pool, false
	}
	i, err := strconv.Atoi(name[min(len(name), len(objectPrefix)):])
	if err == nil && i >= 0 && i < p.data.Objects && name == objectPrefix+strconv.Itoa(i) {
		return i % p.pools, true
	}
	return int(crc32.ChecksumIEEE([]byte(name)) % uint32(p.pools)), false
}

// IsOpen reports whether requests are due at fixed times, and so come from Arrivals. Otherwise each lane of each client
// gets them from Next. Each of the Parts has its own answer and its own Arrivals.
func (p *Plan) IsOpen() bool { return isOpen(&p.w) }

func isOpen(w *scenario.Workload) bool { return w.Arrivals != 0 || w.Trace != "" }

// Next generates a request for the client with the given index.
func (p *Plan) Next(r *core.Rand, client int) Request {
	p = p.PartOf(client)
	var o Object
	if n := len(p.popularity); n > 0 {
		i, _ := slices.BinarySearch(p.popularity, 1+r.Uint64()%p.popularity[n-1])
		o = p.object(i)
	} else {
		o = p.object(p.w.Pick(r, p.w.Objects))
	}
	req := Request{Client: client, Op: Replace, Object: o.Name, Pool: o.Pool, Size: int64(o.Size)}
	if p.w.Size != nil {
		req.Size = int64(p.w.Size.Pick(r))
	}
	if p.ofMap != nil { // scaling would multiply the growth of an object
		req.Size = min(req.Size, int64(o.Size))
	}
	if size := int(req.Size); size < o.Size {
		req.Op, req.Offset = Write, int64(r.IntN(o.Size/size)*size)
	}
	reads := scenario.Percent(95_00)
	if client-p.firstClient < p.w.Writers {
		reads = 30_00
	}
	if r.IntN(100_00) < int(*cmp.Or(p.w.Reads, &reads)) {
		req.Op = Read
	}
	return req
}

// Arrivals iterates over the requests of an open loop, in the order in which they are due. Poisson arrivals never end.
// An error, which means that the trace has changed or cannot be read, ends the sequence.
func (p *Plan) Arrivals() iter.Seq2[Request, error] {
	clients := max(1, p.w.Writers+p.w.Readers)
	return func(yield func(Request, error) bool) {
		if p.w.Trace != "" {
			n := 0
			_, err := p.readTrace(func(r *row) bool {
				r.Client, n = p.firstClient+n%clients, n+1
				return (p.traceEnd == 0 || r.Due <= p.traceEnd) && yield(r.Request, nil)
			})
			if err != nil {
				yield(Request{}, fmt.Errorf("trace %w", err))
			}
			return
		}
		r, mean := core.RandFor(p.seed, "arrivals"+p.w.Name), uint64(time.Second*1_000_000)/uint64(p.w.Arrivals)
		for n, due := 0, time.Duration(0); ; n++ {
			due += time.Duration(exponential(r.Uint64(), mean))
			req := p.Next(r, p.firstClient+n%clients)
			req.Due = due
			if !yield(req, nil) {
				return
			}
		}
	}
}
