package bucket

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/text/shell"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

// comparison checks that a candidate for a label's data pool has the data of every version and upload. One data object
// identifies a copy of the pool, but does not show that the copy is complete or recent.
type comparison struct {
	candidate client.Pool
	current   client.Pool // the pool that the buckets use now

	isRelated  atomic.Bool // current has some of the data, so what it is missing has been deleted or lost
	hasCurrent atomic.Bool // current is another pool, and can be read
	differs    atomic.Bool // some data object has other content in the candidate

	progress func(checked int) // may be nil

	mu       sync.Mutex
	checked  int                 // versions and uploads
	counts   [missing + 1]int    // how many of them have each presence, except present
	examples [missing + 1]string // one of each
}

// presence is what a candidate has of some data. Greater values are worse.
type presence int

const (
	present       presence = iota
	missingInBoth          // the current pool does not have it either
	missing                // the candidate has other content or none, and the current pool may have the data
)

// errLostAlready is returned by checkComplete if the candidate is missing data, and the current pool has none of the
// data at all. The switch then loses nothing, but an empty or unrelated pool cannot vouch for the candidate.
var errLostAlready = errors.New("the pool that they use now does not have it either")

// checkComplete returns an error unless a candidate has all data that the buckets of a label still have.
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
	describe := func(p presence) string {
		return fmt.Sprintf("it is missing the data of %s, such as %s",
			units.CountText(c.counts[p], "version"), c.examples[p])
	}
	if c.counts[missing] == 0 && c.counts[missingInBoth] > 0 && !c.isRelated.Load() {
		return fmt.Errorf("%s, and %w", describe(missingInBoth), errLostAlready)
	}
	if c.counts[missing] == 0 {
		return nil
	}
	remedy := "import the rest"
	if c.hasCurrent.Load() {
		remedy = fmt.Sprintf("to complete it: zeph pool copy %s %s", shell.Quote(l.pool.Name()), shell.Quote(candidate.Name()))
	}
	if c.hasCurrent.Load() && c.differs.Load() {
		remedy += " --overwrite --force"
	}
	return fmt.Errorf("%s; %s", describe(missing), remedy)
}

// errOutOfTime is returned by checkSwitch if it could not finish.
var errOutOfTime = errors.New("a copy of it is still being checked")

// checkSwitch returns an error unless the buckets of a label lose no data by switching to a candidate. If ctx has a
// deadline, it leaves the caller time to record what it knows about the current pool.
func (s *Store) checkSwitch(ctx context.Context, l link, candidate client.Pool) error {
	if l.pool.ID() == 0 {
		return nil
	}
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, min(s.compareFor, time.Until(deadline)/2))
		defer cancel()
	}
	err := s.checkComplete(ctx, l, candidate, nil)
	if ctx.Err() != nil {
		s.outOfTime.Store(true)
		return errOutOfTime
	}
	if errors.Is(err, errLostAlready) {
		return nil
	}
	return err
}

// settleLarge repeats settle without a time limit if checkSwitch has run out of time. It skips the labels through
// which gateways can write, because the comparison would miss what they store meanwhile.
func (s *Store) settleLarge(ctx context.Context) {
	if !s.outOfTime.Swap(false) {
		return
	}
	links, _ := readLinks(ctx, s.cfg.Pool)
	for _, l := range links {
		if l.tenure == borrowed && s.settle(ctx, l) == nil { // checkLinks reports the others
			s.cfg.Log.Info("the data pool has been checked and bound", "label", l.label)
		}
	}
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
	worst := present
	for i := 0; i < len(names) && err == nil && worst != missing; i++ {
		var p presence
		p, err = c.find(ctx, candidate, e.Bucket, names[i])
		worst = max(worst, p)
	}
	if err != nil {
		return fmt.Errorf("%v: %w", e, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked++
	if worst != present {
		c.counts[worst]++
		c.examples[worst] = e.String()
	}
	if c.progress != nil {
		c.progress(c.checked)
	}
	return nil
}

// find looks for a data object. candidate is the bucket's namespace.
func (c *comparison) find(ctx context.Context, candidate client.Pool, bucket, name string) (presence, error) {
	found := present
	copied, err := candidate.Stat(ctx, name)
	if errors.Is(err, client.ErrNotFound) {
		found = missing
	} else if err != nil {
		return missing, err
	}
	if !c.hasCurrent.Load() {
		return found, nil
	}
	current, err := c.current.Namespace(bucket)
	if err != nil {
		return missing, err
	}
	original, err := current.Stat(ctx, name)
	if err == nil {
		c.isRelated.Store(true)
	}
	switch {
	case errors.Is(err, client.ErrNotFound):
		return min(found, missingInBoth), nil
	case err != nil: // the candidate may be the replacement for a pool that has failed
		c.hasCurrent.Store(false)
		return found, nil
	case found == missing:
		return missing, nil
	}
	otherSum := original.Sum != "" && copied.Sum != "" && original.Sum != copied.Sum
	onlyCopyIsCorrupt := copied.Corrupt && !original.Corrupt
	if otherSum || onlyCopyIsCorrupt || original.Size != copied.Size {
		c.differs.Store(true)
		return missing, nil
	}
	return present, nil
}
