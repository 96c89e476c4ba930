package objectcmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// An export of a pool that is in use would miss the objects that move while it runs. So it reads from a temporary
// snapshot, and if it cannot have one, it counts the objects that it has missed.

const (
	temporaryPrefix = "zeph-export-"
	// A temporary snapshot may stay behind, and nothing tells it from one that is in use. So a pool gets only a few, and
	// none of its last snapshots, which backups need.
	maxTemporary  = 8
	reservedSnaps = 10
	// createGrace lets an interrupted command learn the outcome of creating the snapshot, so that it can remove it.
	createGrace = 2 * time.Second
)

// fromCut calls work with a handle to the pool that an export should read.
func (j *archiveJob) fromCut(ctx context.Context, p client.Pool, work func(client.Pool) error) error {
	if j.snap != "" {
		return work(p)
	}
	name := temporaryPrefix + time.Now().UTC().Format("20060102T150405Z-") + rand.Text()[:6]
	snap, mayExist, err := j.takeTemporary(ctx, p, name)
	if err == nil {
		j.isTemporary = true
		defer j.removeTemporary(ctx, p, name)
		return work(snap)
	}
	if mayExist {
		j.removeTemporary(ctx, p, name)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	j.whyLive = err
	if j.expected, err = takeCensus(ctx, p, j.opt.ArchiveOptions); err != nil {
		return j.adviseOnCaps(err)
	}
	j.opt.Reached = j.expected.cross
	return work(p)
}

// takeTemporary takes a snapshot. After an error, mayExist says whether it has to be removed.
func (j *archiveJob) takeTemporary(ctx context.Context, p client.Pool, name string) (_ client.Pool, mayExist bool, err error) {
	m, err := p.Client().Map(ctx, client.MapOptions{})
	if err != nil {
		return p, false, err
	}
	// The monitors would say the same, but with advice that is meant for zeph snap create.
	if pool, ok := m.Pool(p.ID()); ok && pool.Type == osdmap.Erasure {
		return p, false, errors.New("the pool is erasure-coded")
	}
	all, err := p.Snaps(ctx)
	if err != nil {
		return p, false, err
	}
	for _, s := range all {
		if isTemporary(s) {
			j.a.Warn("the export or copy that started at %s has left a snapshot; unless it is still running: zeph snap rm %s %s",
				render.Stamp(s.Created), shell.Quote(p.Name()), shell.Quote(s.Name))
		}
	}
	if err := checkRoom(all); err != nil {
		return p, false, err
	}
	patient, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(createGrace, cancel) })()
	snap, err := p.CreateSnap(patient, name, client.SnapOptions{})
	if err != nil {
		isRejected := errors.Is(err, client.ErrDenied) || errors.Is(err, wire.NoAccess)
		return p, snap.ID != 0 || !isRejected, err
	}
	// Other exports may have found the same room. The earlier ones get it.
	if all, err = p.Snaps(ctx); err == nil {
		err = checkRoom(slices.DeleteFunc(all, func(s client.Snap) bool { return s.ID >= snap.ID }))
	}
	if err == nil {
		p, err = p.At(ctx, snap)
	}
	return p, true, err
}

func isTemporary(s client.Snap) bool { return strings.HasPrefix(s.Name, temporaryPrefix) }

// checkRoom returns an error unless a pool with these snapshots can spare a temporary one.
func checkRoom(snaps []client.Snap) error {
	temporary := 0
	for _, s := range snaps {
		if isTemporary(s) {
			temporary++
		}
	}
	switch {
	case temporary >= maxTemporary:
		return fmt.Errorf("other exports already have %d snapshots of the pool", temporary)
	case len(snaps) >= osdmap.MaxSnaps-reservedSnaps:
		return fmt.Errorf("the pool has %d snapshots, and the last %d are kept for backups", len(snaps), reservedSnaps)
	}
	return nil
}

func (j *archiveJob) removeTemporary(ctx context.Context, p client.Pool, name string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	if err := p.RemoveSnap(ctx, name); err != nil && !errors.Is(err, client.ErrNoSnap) && !errors.Is(err, client.ErrNoPool) {
		j.a.Warn("the temporary snapshot may remain (%s); to remove it: zeph snap rm %s %s",
			render.OneLine(err.Error()), shell.Quote(p.Name()), shell.Quote(name))
	}
}

// consistency says what the objects of an export have in common.
func (j *archiveJob) consistency(res client.ArchiveResult) string {
	pool := render.Plain(res.Pool)
	switch {
	case j.isTemporary:
		return fmt.Sprintf("a consistent cut of pool %s, from a temporary snapshot", pool)
	case j.whyLive == nil:
		return fmt.Sprintf("a consistent cut of pool %s, as of snapshot %s", pool, render.Plain(res.Snapshot))
	}
	return fmt.Sprintf("each object of pool %s is consistent, but the objects may be from different moments, because no "+
		"snapshot could be taken: %s", pool, render.OneLine(j.whyLive.Error()))
}

// vanishedError returns the error for an export that has missed n objects.
func vanishedError(n int) error {
	err := fmt.Errorf("%s vanished before being read; any that were moved may be missing under both names", objectsText(n))
	return cmdline.WithAdvice(err, "pause the writers, and repeat the command")
}

// census holds the objects that a pool had when an export started, in nine bytes each. The export's own listing cannot
// serve, because it never sees an object that is removed before its page is read.
type census struct {
	seed    maphash.Seed
	hashes  []uint64 // sorted
	reached []bool   // by index in hashes
	missing int      // number of objects that have not been reached
}

func takeCensus(ctx context.Context, p client.Pool, opt client.ArchiveOptions) (*census, error) {
	c, only := &census{seed: maphash.MakeSeed()}, ""
	if opt.Namespace != nil {
		only = *opt.Namespace
	}
	for info, err := range p.List(ctx, client.ListOptions{Prefix: opt.Prefix, AllNamespaces: opt.Namespace == nil}) {
		if err != nil && !isCorrupt(info, err) {
			return nil, err
		}
		c.hashes = append(c.hashes, c.hash(cmp.Or(info.Namespace, only), info.Name))
	}
	slices.Sort(c.hashes)
	c.hashes = slices.Compact(c.hashes)
	c.reached, c.missing = make([]bool, len(c.hashes)), len(c.hashes)
	return c, nil
}

func (c *census) hash(namespace, name string) uint64 {
	return maphash.Comparable(c.seed, [2]string{namespace, name})
}

// cross crosses off an object that the export has reached.
func (c *census) cross(namespace, name string) {
	if i, ok := slices.BinarySearch(c.hashes, c.hash(namespace, name)); ok && !c.reached[i] {
		c.reached[i] = true
		c.missing--
	}
}
