package bucket

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"zeph/internal/shell"
	"zeph/pkg/client"
	"zeph/pkg/units"
)

// comparison checks that a candidate for a label's data pool has the data of every version and upload. One data object
// identifies a copy of the pool, but does not show that the copy is complete or recent.
type comparison struct {
	candidate client.Pool
	current   client.Pool // the pool that the buckets use now
	// hasCurrent is set if current is another pool and can be read. Data that it does not have either is then ignored,
	// because the switch cannot lose it.
	hasCurrent atomic.Bool
	differs    atomic.Bool // some data object has other content in the candidate

	progress func(checked int) // may be nil

	mu               sync.Mutex
	checked, missing int    // versions and uploads
	example          string // one of the missing
}

// checkComplete returns an error unless the buckets of a label would lose no data by switching to a candidate.
func (s *Store) checkComplete(ctx context.Context, l link, candidate client.Pool, progress func(int)) error {
	c := &comparison{candidate: candidate, current: l.pool, progress: progress}
	c.hasCurrent.Store(l.pool.ID() != 0 && l.pool.ID() != candidate.ID())
	all, err := allBuckets(ctx, s.cfg.Pool)
	for i := 0; i < len(all) && err == nil; i++ {
		if all[i].DataPool != l.label || all[i].sealed {
			continue
		}
		var b *space
		b, err = s.spaceOf(&all[i])
		for _, kind := range []byte{kindUpload, kindCurrent, kindOlder} { // the order in which data moves between them
			if err == nil {
				err = b.walk(ctx, kind, c.visit)
			}
		}
	}
	if err != nil {
		return fmt.Errorf("cannot check that it has all of their data: %w", err)
	}
	if c.missing == 0 {
		return nil
	}
	remedy := "import the rest"
	if c.hasCurrent.Load() {
		remedy = fmt.Sprintf("to complete it: zeph pool copy %s %s", shell.Quote(l.pool.Name()), shell.Quote(candidate.Name()))
	}
	if c.hasCurrent.Load() && c.differs.Load() {
		remedy += " --overwrite"
	}
	return fmt.Errorf("it is missing the data of %s, such as %s; %s",
		units.CountText(c.missing, "version"), c.example, remedy)
}

// visit checks one version or upload.
func (c *comparison) visit(ctx context.Context, _ *Store, e *Entry) error {
	candidate, err := c.candidate.Namespace(e.Bucket)
	if err != nil {
		return err
	}
	var names []string
	if e.UploadID != "" {
		var parts []Part
		parts, err = e.b.partsAfter(ctx, &Upload{ID: e.UploadID, Object: e.Object}, 0, maxParts)
		names = dataOf(parts)
	} else if e.Data != "" {
		names, err = dataNames(ctx, candidate, &e.Object) // includes the part list, even if that is missing
	}
	if errors.Is(err, ErrNoUpload) || errors.Is(err, client.ErrNotFound) {
		err = nil
	}
	lost := false
	for i := 0; i < len(names) && err == nil && !lost; i++ {
		lost, err = c.wouldLose(ctx, candidate, e.Bucket, names[i])
	}
	if err != nil {
		return fmt.Errorf("%v: %w", e, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked++
	if lost {
		c.missing++
		c.example = e.String()
	}
	if c.progress != nil {
		c.progress(c.checked)
	}
	return nil
}

// wouldLose reports whether the switch would lose a data object. candidate is the bucket's namespace.
func (c *comparison) wouldLose(ctx context.Context, candidate client.Pool, bucket, name string) (bool, error) {
	copied, err := candidate.Stat(ctx, name)
	absent := errors.Is(err, client.ErrNotFound)
	if err != nil && !absent {
		return false, err
	}
	if !c.hasCurrent.Load() {
		return absent, nil
	}
	current, err := c.current.Namespace(bucket)
	if err != nil {
		return false, err
	}
	original, err := current.Stat(ctx, name)
	switch {
	case errors.Is(err, client.ErrNotFound):
		return false, nil
	case err != nil: // the candidate may be the replacement for a pool that has failed
		c.hasCurrent.Store(false)
		return absent, nil
	case absent:
		return true, nil
	}
	otherSum := original.Sum != "" && copied.Sum != "" && original.Sum != copied.Sum
	if otherSum || original.Size != copied.Size {
		c.differs.Store(true)
		return true, nil
	}
	return false, nil
}
