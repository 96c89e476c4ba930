package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/net/buffers"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

func sortedKeys[V any](m map[string]V) []string {
	if len(m) == 0 { // fast path for most puts; the iterator would allocate even for an empty map
		return nil
	}
	return slices.Sorted(maps.Keys(m))
}

// Version identifies the last write to an object. An object's version never decreases, even if the object is removed
// and recreated.
type Version = wire.PGVersion

// Pool is a handle to a pool, or to one of its namespaces. It is small and can be copied.
type Pool struct {
	c    *Client
	id   osdmap.PoolID
	name string
	ns   string

	verifies bool         // the client verifies checksums, so the OSD may skip verification; see verify.go
	snap     osdmap.Epoch // id of the snapshot that reads use; 0 for the current objects
}

// Pool looks up a pool by name. If the pool is later removed, operations fail with ErrNoPool; they never switch to a
// new pool with the same name.
func (c *Client) Pool(ctx context.Context, name string) (Pool, error) {
	lookUp := func(tok core.Token, timeout time.Duration) core.Event {
		return objecter.LookUp{Token: tok, Pool: objecter.Pool{Name: name}, Timeout: timeout}
	}
	d, err := c.do(ctx, lookUp)
	if errors.Is(err, ErrNoPool) && c.leaderHasPool(ctx, name) {
		d, err = c.do(ctx, lookUp) // this lookup waits for the map epoch that the leader replied with
	}
	if errors.Is(err, ErrNoPool) {
		return Pool{}, err // already includes the pool's name
	}
	if err != nil {
		return Pool{}, fmt.Errorf("look up pool '%s': %w", name, err)
	}
	found := d.Body.(*osdmap.Pool)
	return Pool{c: c, id: found.ID, name: found.Name}, nil
}

// leaderHasPool asks the leader monitor whether a pool exists, because the follower that supplied the client's map may
// not have applied the pool's creation yet. Without a quorum, it gives up quickly and returns false.
func (c *Client) leaderHasPool(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	_, err := c.MonCommand(ctx, "pool get", Args{"name": name})
	return err == nil
}

// inMap returns an osdmap that has the pool, and the pool's entry in it. A map without the pool does not prove that it
// was removed, so the objecter decides that, and waits while the monitors cannot tell.
func (p Pool) inMap(ctx context.Context, opt MapOptions) (*osdmap.Map, *osdmap.Pool, error) {
	for {
		m, err := p.c.Map(ctx, opt)
		if err != nil {
			return nil, nil, err
		}
		if pool, ok := m.Pool(p.id); ok {
			return m, &pool, nil
		}
		_, err = p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
			return objecter.LookUp{Token: tok, Pool: objecter.Pool{ID: p.id, Name: p.name}, Timeout: timeout}
		})
		if errors.Is(err, ErrNoPool) {
			err = wire.NoPool.Errorf("'%s'", p.name)
		}
		if err != nil {
			return nil, nil, err
		}
	}
}

// Client returns the client that the pool belongs to.
func (p Pool) Client() *Client { return p.c }

// ID returns the pool's id.
func (p Pool) ID() osdmap.PoolID { return p.id }

// Name returns the name that the pool had when it was looked up.
func (p Pool) Name() string { return p.name }

// Namespace returns a handle to one of the pool's namespaces. Objects in different namespaces are distinct even if they
// have the same name. The default namespace is "". Names that start with ".zeph" are reserved for the library.
// A name has at most 243 bytes, or 242 if the namespace is to hold striped objects.
func (p Pool) Namespace(name string) (Pool, error) {
	if strings.HasPrefix(name, ".zeph") || len(name) > store.MaxNamespace-len(wire.PiecesNamespace) {
		return Pool{}, fmt.Errorf("namespace '%s': %w: it is too long, or starts with .zeph", name, ErrName)
	}
	if !utf8.ValidString(name) {
		return Pool{}, fmt.Errorf("namespace '%s': %w: it is not UTF-8", name, ErrName)
	}
	p.ns = name
	return p, nil
}

func (p Pool) object(name string) objecter.Object {
	return objecter.Object{Pool: objecter.Pool{ID: p.id, Name: p.name}, Namespace: p.ns, Name: name, Snap: p.snap}
}

// checkName returns an error if name is not a valid object name. The length limit leaves room for the longer names of
// chunks.
func checkName(name string) error {
	if name == "" || len(name) > store.MaxName-wire.PieceNameExtra {
		return fmt.Errorf("%w: it must have 1 to %d bytes", ErrName, store.MaxName-wire.PieceNameExtra)
	}
	if !utf8.ValidString(name) {
		return fmt.Errorf("%w: it is not UTF-8", ErrName)
	}
	return nil
}

// wrap adds the operation and the object's name to an error.
func (p Pool) wrap(verb, name string, err error) error {
	name = QuoteName(name)
	if p.ns != "" {
		name = QuoteName(p.ns) + "/" + name
	}
	return fmt.Errorf("%s %s/%s: %w", verb, p.name, name, withDeadline(err))
}

// write sends a request that modifies an object.
func (p Pool) write(ctx context.Context, name string, s steps) (*wire.WriteReply, objecter.Done, error) {
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		return objecter.Write{Token: tok, Object: p.object(name), Steps: s.steps, Bulk: s.bulk, Timeout: timeout}
	})
	reply, _ := d.Body.(*wire.WriteReply)
	if reply == nil {
		reply = &wire.WriteReply{}
	}
	for seen := p.c.newestSnap.Load(); uint32(reply.Snap) > seen && !p.c.newestSnap.CompareAndSwap(seen, uint32(reply.Snap)); {
		seen = p.c.newestSnap.Load()
	}
	return reply, d, p.withQuota(ctx, err)
}

// answer holds the data returned by a read.
type answer struct {
	parts  [][]byte // the result of each step
	memory []byte   // the buffer that backs all parts

	unverified bool // the OSD has not verified the last part; see verify.go
}

// last returns the result of the last step.
func (a answer) last() []byte {
	if len(a.parts) == 0 {
		return nil
	}
	return a.parts[len(a.parts)-1]
}

// free releases the buffer for reuse. Calling it is optional, but avoids allocations when the results are large.
func (a answer) free() { buffers.Put(a.memory) }

// read sends a read-only request for an object.
func (p Pool) read(ctx context.Context, name string, s steps) (*wire.ReadReply, answer, error) {
	reply, a, err := p.readOnce(ctx, name, s, p.verifies)
	if errors.Is(err, objecter.ErrAskPrimary) {
		return p.readOnce(ctx, name, s, false)
	}
	return reply, a, err
}

// readOnce makes one attempt at a read. If direct is set, the primary may refer the client to the shards.
func (p Pool) readOnce(ctx context.Context, name string, s steps, direct bool) (*wire.ReadReply, answer, error) {
	read := objecter.Read{
		Object: p.object(name), Steps: s.steps, Bulk: s.bulk, Verifies: p.verifies, PreferShards: direct,
	}
	d, err := p.c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		read.Token, read.Timeout = tok, timeout
		return read
	})
	reply, _ := d.Body.(*wire.ReadReply)
	if reply == nil {
		reply = &wire.ReadReply{}
	}
	if err == nil && direct && len(reply.Holders) > 0 {
		d.Bulk, err = p.appendShards(ctx, d.Bulk, read, reply)
	}
	if err != nil {
		return reply, answer{}, err
	}
	parts, rest := make([][]byte, len(s.steps)), d.Bulk
	for i, r := range reply.Results {
		if i >= len(parts) || r.Length > uint64(len(rest)) {
			return reply, answer{}, wire.Malformed.Errorf("the reply's bulk data does not match its results")
		}
		parts[i], rest = rest[:r.Length:r.Length], rest[r.Length:]
	}
	return reply, answer{parts, d.Bulk, reply.Unverified}, nil
}

// failed returns the index of the step that failed, or -1 if that is unknown.
func failed(results []wire.Result) int {
	for i, r := range results {
		if r.Code != 0 {
			return i
		}
	}
	return -1
}

// steps is a list of the steps (sub-operations) in a request, together with their payload.
type steps struct {
	steps []wire.Step
	bulk  []byte
}

// one returns a list containing a single step. It does not copy data.
func one(step wire.Step, data []byte) steps {
	if step.Op.Uses()&wire.SendsBulk != 0 {
		step.Length = uint64(len(data))
	}
	return steps{[]wire.Step{step}, data}
}

func step(op wire.StepOp) steps { return one(wire.Step{Op: op}, nil) }

func withName(op wire.StepOp, name string, value []byte) steps {
	return one(wire.Step{Op: op, Name: name}, value)
}

func isVersion(v Version) steps                { return one(wire.Step{Op: wire.StepIsVersion, Version: v}, nil) }
func setXattr(name string, value []byte) steps { return withName(wire.StepSetXattr, name, value) }
func isXattr(name string, value []byte) steps  { return withName(wire.StepIsXattr, name, value) }
func writeFull(data []byte) steps              { return one(wire.Step{Op: wire.StepWriteFull}, data) }

// countXattrs returns a step that fails unless the object has exactly n attributes whose names start with prefix.
func countXattrs(prefix string, n int) steps {
	return one(wire.Step{Op: wire.StepCountXattrs, Name: prefix, Length: uint64(n)}, nil)
}

func readRange(off, n uint64) steps {
	return one(wire.Step{Op: wire.StepRead, Offset: off, Length: n}, nil)
}

// all concatenates lists of steps, copying each payload only once.
func all(list ...steps) steps {
	count, size := 0, 0
	for _, one := range list {
		count, size = count+len(one.steps), size+len(one.bulk)
	}
	joined := steps{make([]wire.Step, 0, count), make([]byte, 0, size)}
	for _, one := range list {
		joined.steps = append(joined.steps, one.steps...)
		joined.bulk = append(joined.bulk, one.bulk...)
	}
	return joined
}
