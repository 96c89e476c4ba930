package faults

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"

	"zeph/internal/core/erasure"
	"zeph/internal/fault"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The store of a running OSD cannot be opened, so bit rot finds its block by content. It therefore needs an object
// whose content is known, unique and never overwritten.

// rot corrupts one block on each OSD that the step selects. It prefers the static objects, because clients keep reading
// them. No object is corrupted twice, so that the other OSDs can always repair it.
func (sc *script) rot(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	m, err := sc.operator.client.Map(ctx, client.MapOptions{})
	if err != nil {
		return nil, err
	}
	all := daemonFaultsOf(s, l)
	for i := range all {
		f := &all[i]
		if f.Text, f.Data = sc.staticBlock(m, f.Daemon()); f.Data != nil {
			continue
		}
		if f.Data, err = newBlock(ctx, sc.operator.client, m, f.Daemon()); err != nil {
			return nil, err
		}
	}
	return sc.tracker.injectStep(ctx, all)
}

// staticBlock picks an intact static object that an OSD holds. It returns the object's value and one of its blocks on
// that OSD, or nil if there is no such object.
//
// A client's read repairs a block before any scrub sees it. The run's first block is therefore one that reads do not
// touch, so that a scenario can rely on a scrub finding corruption.
func (sc *script) staticBlock(m *osdmap.Map, osd string) (value string, block []byte) {
	values := workload.StaticValues()
	names := slices.Sorted(maps.Keys(values))
	for _, i := range sc.rand.Perm(len(names)) {
		name := names[i]
		pool, ok := m.PoolNamed(sc.clients.PoolOf(name))
		if !ok || !isRedundant(&pool) || slices.Contains(sc.rotten, name) {
			continue
		}
		blocks, servesReads := blocksOn(m, &pool, placement.Object{Name: name}, workload.ValueBody(values[name]), osd)
		if blocks != nil && (!servesReads || len(sc.rotten) > 0) {
			sc.rotten = append(sc.rotten, name)
			return values[name], blocks[sc.rand.IntN(len(blocks))]
		}
	}
	return "", nil
}

// rot corrupts one block on an OSD's disk. It writes a new object for this purpose, so that no user data is put at risk.
func (in *Interactive) rot(ctx context.Context, c *client.Client, osd string) error {
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return err
	}
	block, err := newBlock(ctx, c, m, osd)
	if err != nil {
		return err
	}
	return in.deployment.Inject(ctx, fault.Fault{Verb: "rot", Data: block}.On(osd))
}

// rotNamespace is the namespace of the objects that newBlock creates.
const rotNamespace = "bit-rot"

// newBlock writes an object with random content, and returns the first block that the given OSD stores of it.
func newBlock(ctx context.Context, c *client.Client, m *osdmap.Map, osd string) ([]byte, error) {
	p, object, ok := objectOn(m, osd)
	if !ok {
		return nil, fmt.Errorf("%s serves no PG, so it has no data to corrupt: pick an OSD that is up and in", osd)
	}
	pool, err := c.Pool(ctx, p.Name)
	if err == nil {
		pool, err = pool.Namespace(object.Namespace)
	}
	if err != nil {
		return nil, err
	}
	// Each replica or shard is large enough to bypass the journal, whose replay would repair the block.
	data := make([]byte, max(1, int(p.K))*64<<10)
	_, _ = rand.Read(data) // never fails
	if _, err := pool.WriteAt(ctx, object.Name, 0, data); err != nil {
		return nil, fmt.Errorf("store an object to corrupt: %w", err)
	}
	blocks, _ := blocksOn(m, &p, object, data, osd)
	return blocks[0], nil
}

// objectOn returns a pool and a random object that map to the given OSD. It prefers pools that can repair the object.
func objectOn(m *osdmap.Map, osd string) (osdmap.Pool, placement.Object, bool) {
	for _, redundant := range []bool{true, false} {
		for p := range m.Pools() {
			if isRedundant(&p) != redundant {
				continue
			}
			for range 20 * p.PGNum { // with this many random names, the chance of missing a given PG is below 1e-4
				object := placement.Object{Namespace: rotNamespace, Name: rand.Text()}
				if slices.Contains(actingNames(m, object.PG(&p)), osd) {
					return p, object, true
				}
			}
		}
	}
	return osdmap.Pool{}, placement.Object{}, false
}

func isRedundant(p *osdmap.Pool) bool { return p.Size > max(1, p.K) }

// blocksOn returns the blocks that an OSD stores of an object with the given data: all of them in a replicated pool,
// and the blocks of a data or parity shard in an erasure pool. It returns nil if the OSD stores none. servesReads is set
// if the blocks are the primary's replica or a data shard.
func blocksOn(m *osdmap.Map, p *osdmap.Pool, object placement.Object, data []byte, osd string) (blocks [][]byte, servesReads bool) {
	mapper, err := placement.New(m)
	if err != nil {
		return nil, false
	}
	at := mapper.Map(new(placement.Scratch), p, object.PG(p))
	position := slices.IndexFunc(at.Acting, func(id osdmap.OSDID) bool { return id.String() == osd })
	if position < 0 {
		return nil, false
	}
	servesReads = at.Acting[position] == at.ActingPrimary
	if p.K > 0 {
		code, write := erasure.Code{K: int(p.K), M: int(p.Size - p.K)}, wire.Step{Op: wire.StepWriteFull, Length: uint64(len(data))}
		data = code.Encode(0, []wire.Step{write}, data, nil, func(n int) []byte { return make([]byte, n) })[position].Bulk
		servesReads = position < code.K
	}
	return slices.Collect(slices.Chunk(data, store.BlockSize)), servesReads
}
