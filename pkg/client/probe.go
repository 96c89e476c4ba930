package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Probe returns ErrDamaged if the cluster knows that part of an object is corrupt beyond repair, or if a chunk is
// missing. It sends one request per chunk but reads no data, so it does not discover new corruption.
func (p Pool) Probe(ctx context.Context, name string) error {
	return p.checkObject(ctx, name, func(h *head) error { return p.probe(ctx, name, h) })
}

// probePatience is how long ProbeAvailable waits for a chunk.
const probePatience = 2 * time.Second

// ProbeAvailable is like Probe, but skips the chunks that it cannot check, and returns their number. It does not wait
// for a PG with too few OSDs, and stops asking an OSD that has failed to reply within two seconds.
func (p Pool) ProbeAvailable(ctx context.Context, name string) (unchecked int, err error) {
	err = p.checkObject(ctx, name, func(h *head) error {
		if h.corrupt || h.manifest == nil {
			return p.probe(ctx, name, h)
		}
		unchecked, err = p.probeAvailableChunks(ctx, name, h)
		return err
	})
	return unchecked, err
}

// checkObject calls check with the record of an object, which must exist.
func (p Pool) checkObject(ctx context.Context, name string, check func(*head) error) error {
	h, _, err := p.readHead(ctx, name)
	if err == nil && !h.exists() {
		err = ErrNotFound
	}
	if err == nil {
		err = check(h)
	}
	if err != nil {
		return p.wrap("check", name, err)
	}
	return nil
}

// probe is like Probe, for the object whose record is h.
func (p Pool) probe(ctx context.Context, name string, h *head) error {
	if h.corrupt {
		return wire.Damaged.Errorf("part of it is corrupt beyond repair")
	}
	if h.manifest == nil {
		return nil
	}
	return p.eachChunk(ctx, name, h.manifest, func(ctx context.Context, chunk string, i uint64) error {
		return p.probeChunk(ctx, name, h, chunk, i)
	})
}

// probeAvailableChunks is like ProbeAvailable, for the striped object whose record is h.
func (p Pool) probeAvailableChunks(ctx context.Context, name string, h *head) (int, error) {
	m, err := p.c.Map(ctx, MapOptions{})
	if err != nil {
		return 0, err
	}
	pool, ok := m.Pool(p.id)
	if !ok {
		return 0, wire.NoPool.Errorf("pool %q", p.name)
	}
	mapper, err := placement.New(m)
	if err != nil {
		return 0, err
	}
	var unchecked atomic.Int64
	var silent sync.Map // the set of primaries that have not replied in time
	err = p.eachChunk(ctx, name, h.manifest, func(ctx context.Context, chunk string, i uint64) error {
		pg := placement.Object{Name: chunk, Namespace: p.chunks().ns}.PG(&pool)
		at := mapper.Map(new(placement.Scratch), &pool, pg)
		_, isSilent := silent.Load(at.ActingPrimary)
		if isSilent || len(at.ActingMembers()) < int(pool.MinSize) {
			unchecked.Add(1)
			return nil
		}
		briefly, cancel := context.WithTimeout(ctx, probePatience)
		defer cancel()
		err := p.probeChunk(briefly, name, h, chunk, i)
		if err == nil || errors.Is(err, ErrDamaged) || ctx.Err() != nil {
			return err
		}
		if errors.Is(err, context.DeadlineExceeded) {
			silent.Store(at.ActingPrimary, true)
		}
		unchecked.Add(1)
		return nil
	})
	return int(unchecked.Load()), err
}

// probeChunk checks chunk i of the object whose record is h.
func (p Pool) probeChunk(ctx context.Context, name string, h *head, chunk string, i uint64) error {
	reply, _, err := p.chunks().read(ctx, chunk, step(wire.StepStat))
	if err == nil && reply.Corrupt {
		return wire.Damaged.Errorf("chunk %d is corrupt beyond repair", i)
	}
	if !errors.Is(err, ErrNotFound) {
		return err
	}
	now, _, err := p.readHead(ctx, name)
	if err == nil && now.version == h.version { // otherwise a concurrent write may have removed the chunk
		return wire.Damaged.Errorf("chunk %d is missing", i)
	}
	return err
}
