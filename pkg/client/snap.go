package client

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// Snap describes a snapshot of a pool.
type Snap struct {
	ID      osdmap.Epoch // the osdmap epoch in which the snapshot was created
	Name    string
	Created time.Time
}

func snapOf(s *status.Snap) Snap { return Snap{s.ID, s.Name, time.UnixMilli(int64(s.Created))} }

// SnapOptions configures CreateSnap.
type SnapOptions struct {
	// Yes confirms creating the cluster's first snapshot even though a client that is too old for snapshots has
	// connected recently. The snapshot locks it out permanently, so without Yes, CreateSnap returns ErrDenied then.
	Yes bool
}

// snapCommand sends a snapshot command to the monitors and decodes the reply. It looks up the pool's current name
// first, because the pool may have been renamed, and sends its id, because another pool may take that name meanwhile.
func (p Pool) snapCommand(ctx context.Context, command string, args Args, reply any) error {
	_, pool, err := p.inMap(ctx, MapOptions{Fresh: true})
	if err != nil {
		return named(command, err)
	}
	args["name"], args["pool_id"] = pool.Name, fmt.Sprint(p.id)
	answer, err := p.c.MonCommand(ctx, command, args)
	if err != nil {
		return err
	}
	return json.Unmarshal(answer.JSON, reply)
}

// CreateSnap creates a snapshot of the whole pool, with all of its namespaces, and waits for it as AwaitSnap does. It
// copies no data. It returns ErrExists if the name is taken, and ErrDenied for an erasure-coded pool.
//
// The snapshot is a consistent cut. It contains every write that completed before CreateSnap was called, and no write
// that starts after CreateSnap returns. If it contains a write, it also contains everything that the same Client wrote
// or read before that write.
func (p Pool) CreateSnap(ctx context.Context, name string, opt SnapOptions) (Snap, error) {
	var s status.Snap
	if err := p.snapCommand(ctx, "snap create", Args{"snap": name, "yes": strconv.FormatBool(opt.Yes)}, &s); err != nil {
		return Snap{}, err
	}
	return snapOf(&s), p.AwaitSnap(ctx, name)
}

// snapPoll is the interval at which AwaitSnap polls for PGs that have not yet taken the snapshot.
const snapPoll = 50 * time.Millisecond

// AwaitSnap waits until every PG of the pool has taken the named snapshot, after which no further write can become part
// of it. If a PG stays inactive for Config.Timeout, AwaitSnap returns ErrTimeout. The snapshot still exists in that
// case, and AwaitSnap can be called again.
func (p Pool) AwaitSnap(ctx context.Context, name string) error {
	for began := time.Now(); ; {
		var pending status.SnapPending
		if err := p.snapCommand(ctx, "snap pending", Args{"snap": name}, &pending); err != nil {
			return fmt.Errorf("wait for snapshot %s: %w", name, err)
		}
		if len(pending.PGs) == 0 {
			return nil
		}
		const shown = 5
		late := fmt.Errorf("%w: snapshot %s exists, but may include later writes until all PGs are active: %d are not, such as %s",
			ErrTimeout, name, len(pending.PGs), strings.Join(pending.PGs[:min(len(pending.PGs), shown)], ", "))
		if time.Since(began) >= p.c.cfg.Timeout {
			return withDeadline(late)
		}
		select {
		case <-time.After(snapPoll):
		case <-ctx.Done():
			return &canceledError{ctx.Err(), late}
		}
	}
}

// RemoveSnap removes a snapshot, or returns ErrNoSnap. The OSDs free its space in the background.
func (p Pool) RemoveSnap(ctx context.Context, name string) error {
	return p.snapCommand(ctx, "snap rm", Args{"snap": name}, new(status.Snap))
}

// Snaps returns the pool's snapshots, oldest first.
func (p Pool) Snaps(ctx context.Context) ([]Snap, error) {
	var list status.Snaps
	if err := p.snapCommand(ctx, "snap ls", Args{}, &list); err != nil {
		return nil, err
	}
	snaps := make([]Snap, len(list.Snaps))
	for i := range snaps {
		snaps[i] = snapOf(&list.Snaps[i])
	}
	return snaps, nil
}

// Snap returns a read-only handle to the pool as it was in a snapshot, or ErrNoSnap. Writes, watches and notifies
// through the handle fail with ErrDenied. Once the snapshot is removed, reads fail with ErrNoSnap, even if a new
// snapshot has the same name.
func (p Pool) Snap(ctx context.Context, name string) (Pool, error) {
	var list status.Snaps
	if err := p.snapCommand(ctx, "snap ls", Args{}, &list); err != nil {
		return Pool{}, err
	}
	at := slices.IndexFunc(list.Snaps, func(s status.Snap) bool { return s.Name == name })
	switch {
	case at >= 0:
		return p.At(ctx, snapOf(&list.Snaps[at]))
	case list.Doubt != "":
		return Pool{}, wire.Busy.Errorf("cannot tell whether pool '%s' has the snapshot '%s': %s",
			p.name, name, list.Doubt)
	}
	return Pool{}, wire.NoSnapshot.Errorf("'%s' of pool '%s'", name, p.name)
}

// At is like Snap, for a snapshot that Snaps or CreateSnap has returned.
func (p Pool) At(ctx context.Context, s Snap) (Pool, error) {
	m, err := p.c.Map(ctx, MapOptions{AtLeast: s.ID})
	if err != nil {
		return Pool{}, fmt.Errorf("look up snapshot '%s': %w", s.Name, err)
	}
	if !m.HasSnap(p.id, s.ID) {
		return Pool{}, wire.NoSnapshot.Errorf("'%s' of pool '%s'", s.Name, p.name)
	}
	p.snap = s.ID
	return p, nil
}
