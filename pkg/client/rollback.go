package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"zeph/pkg/wire"
)

// Rollback restores an object's data, attributes, omap and modification time from snap, which must be a handle returned
// by Snap or At. If the snapshot does not contain the object, Rollback removes the object and returns a zero Info. It
// returns ErrNotFound if the object is in neither the pool nor the snapshot.
//
// The OSDs restore the object themselves, even if the pool has reached its quota. Readers see either the old object or
// the restored one, which has a new version. An object that already matches the snapshot is not written.
//
// If opt has attributes to set, Rollback uses Copy instead, with Copy's atomicity and limits.
func (p Pool) Rollback(ctx context.Context, name string, snap Pool, opt PutOptions) (Info, error) {
	snap.ns = p.ns
	for r := (retries{c: p.c}); ; {
		was, err := p.readHeadAt(ctx, name, snap)
		var now *head
		if err == nil && !was.exists() && !opt.isConditional() {
			return Info{}, p.Remove(ctx, name)
		}
		if err == nil {
			now, err = opt.readHead(ctx, p, name)
		}
		if err == nil {
			err = opt.checkConditions(now)
		}
		switch {
		case err != nil:
			return Info{}, p.wrap("roll back", name, err)
		case !was.exists():
			return Info{}, p.remove(ctx, name, &opt)
		case len(opt.Xattrs) > 0:
			return p.rollBackByCopy(ctx, name, snap, was, now, opt)
		case was.version == now.version:
			if err := p.probe(ctx, name, now); err != nil { // the snapshot shares the corruption
				return Info{}, p.wrap("roll back", name, err)
			}
			return now.info(name), nil
		}
		info, err := p.restore(ctx, name, snap, was, now, opt.guard(now, &r), &opt)
		if err == nil {
			return info, nil
		}
		if err := r.retry(ctx, err); err != nil {
			return Info{}, p.wrap("roll back", name, err)
		}
	}
}

// Differs reports whether Rollback would change an object. It compares the content, on the OSD. An object that is
// known to be corrupt counts as different.
func (p Pool) Differs(ctx context.Context, name string, snap Pool) (bool, error) {
	snap.ns = p.ns
	was, err := p.readHeadAt(ctx, name, snap)
	if err != nil {
		return false, p.wrap("compare", name, err)
	}
	now, _, err := p.readHead(ctx, name)
	if err == nil && (!was.exists() || !now.exists()) {
		return was.exists() != now.exists(), nil
	}
	if err == nil && was.version != now.version {
		_, _, err = p.write(ctx, name, snap.stepAt(wire.StepMatchesSnap))
	}
	if err == nil {
		err = p.probe(ctx, name, now)
	}
	switch {
	case err == nil:
		return false, nil
	case isConflict(err), errors.Is(err, ErrDamaged):
		return true, nil
	}
	return false, p.wrap("compare", name, err)
}

// readHeadAt reads an object's record from one of the pool's snapshots.
func (p Pool) readHeadAt(ctx context.Context, name string, snap Pool) (*head, error) {
	if snap.snap == 0 || snap.id != p.id || p.snap != 0 {
		return nil, wire.Denied.Errorf("expected a pool and one of its snapshots")
	}
	h, _, err := snap.readHead(ctx, name)
	return h, err
}

// stepAt returns a step that restores an object from the snapshot p, or compares it with p. The step leaves the markers
// (notes) of puts alone: current puts must be able to finish, and those that were canceled since must not.
func (p Pool) stepAt(op wire.StepOp) steps {
	return one(wire.Step{Op: op, Offset: uint64(p.snap), Name: attrNote}, nil)
}

func (h *head) hasGeneration(gen string) bool {
	return h.manifest != nil && h.manifest.Generation == gen
}

// restore has the OSDs replace the object whose record is now with the one whose record in the snapshot is was. The
// chunks come first, so that the manifest never names a chunk that is yet to be restored.
func (p Pool) restore(ctx context.Context, name string, snap Pool, was, now *head, guard steps, opt *PutOptions) (Info, error) {
	if was.manifest != nil {
		if err := p.restoreChunks(ctx, name, snap, was.manifest, opt.reportProgress); err != nil {
			return Info{}, asTimeout(err)
		}
	}
	reply, _, err := p.write(ctx, name, all(guard, snap.stepAt(wire.StepRollback)))
	if err != nil {
		return Info{}, err
	}
	if now.manifest != nil && !was.hasGeneration(now.manifest.Generation) {
		p.removeChunks(ctx, name, now.manifest)
	}
	if was.manifest == nil {
		opt.reportProgress(int(was.size))
	} else if err := p.keepChunks(context.WithoutCancel(ctx), name, was.manifest); err != nil {
		return Info{}, fmt.Errorf("%w: check the restored chunks: %w", ErrUnknown, err)
	}
	info := was.info(name)
	info.Version = reply.Version
	return info, nil
}

// restoreChunks restores the chunks of a manifest that do not exist. The others are right, because a chunk never
// changes.
func (p Pool) restoreChunks(ctx context.Context, name string, snap Pool, m *manifest, progress func(int)) error {
	return p.eachChunk(ctx, name, m, func(ctx context.Context, chunk string, i uint64) error {
		_, _, err := p.chunks().write(ctx, chunk, all(step(wire.StepAbsent), snap.stepAt(wire.StepRollback)))
		switch {
		case errors.Is(err, ErrNotFound) && isConflict(err):
			return wire.Damaged.Errorf("the snapshot has lost chunk %d", i)
		case err != nil && !errors.Is(err, ErrExists):
			return fmt.Errorf("chunk %d: %w", i, err)
		}
		progress(int(m.length(i)))
		return nil
	})
}

// keepChunks restores the missing chunks of a manifest, if that is the object's manifest. A rollback can bring a
// manifest back while the client that replaced it is still removing its chunks. Both call keepChunks when they are done,
// so whichever finishes last leaves the object whole.
func (p Pool) keepChunks(ctx context.Context, name string, m *manifest) error {
	// A snapshot with this manifest predates the write that replaced it, whose reply has reported the newest snapshot.
	if known := p.c.now.Load(); known != nil && uint32(known.Epoch()) >= p.c.newestSnap.Load() && len(known.Snaps(p.id)) == 0 {
		return nil
	}
	now, _, err := p.readHead(ctx, name)
	if err != nil || !now.hasGeneration(m.Generation) {
		return err
	}
	snap, ok, err := p.snapWithGeneration(ctx, name, m.Generation)
	if err != nil || !ok {
		return err
	}
	return p.restoreChunks(ctx, name, snap, m, func(int) {})
}

// snapWithGeneration returns a snapshot in which an object consists of the chunks of the given generation. It
// fetches the map, because chunks must not be removed merely because this client has not heard of a snapshot.
func (p Pool) snapWithGeneration(ctx context.Context, name, gen string) (snap Pool, ok bool, err error) {
	m, err := p.c.Map(ctx, MapOptions{Fresh: true})
	if err != nil {
		return Pool{}, false, err
	}
	for _, s := range slices.Backward(m.Snaps(p.id)) {
		p.snap = s.ID
		if h, _, err := p.readHead(ctx, name); err == nil && h.hasGeneration(gen) {
			return p, true, nil
		} else if err != nil && !errors.Is(err, ErrNoSnap) && !errors.Is(err, ErrDamaged) {
			return Pool{}, false, err
		}
	}
	return Pool{}, false, nil
}

// rollBackByCopy replaces an object with a copy from a snapshot, whose data passes through this process.
func (p Pool) rollBackByCopy(ctx context.Context, name string, snap Pool, was, now *head, opt PutOptions) (Info, error) {
	kept := was.attrMap()
	for _, a := range now.attrs {
		if _, ok := kept[a.Name]; !ok {
			opt.dropped = append(opt.dropped, a.Name)
		}
	}
	// The copy request has room for only a few extra steps, so any further attributes are removed in later requests.
	const maxDropped = 5
	later := opt.dropped[min(len(opt.dropped), maxDropped):]
	opt.dropped = opt.dropped[:len(opt.dropped)-len(later)]
	info, err := snap.Copy(ctx, name, p, name, opt)
	for names := range slices.Chunk(later, maxSets/2) {
		if err == nil {
			err = p.continueCopy(ctx, &info, new(Write).add(dropXattrs(names)))
		}
	}
	return info, err
}

// dropXattrs returns steps that remove attributes. Each attribute is set before it is removed, so that the removal
// cannot fail because the attribute is missing.
func dropXattrs(names []string) steps {
	var list []steps
	for _, name := range names {
		list = append(list, setXattr(name, nil), withName(wire.StepRemoveXattr, name, nil))
	}
	return all(list...)
}
