package client

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"zeph/pkg/client/internal/archive"
	"zeph/pkg/wire"
)

// Change describes an object that differs between two states of a pool.
type Change struct {
	Namespace, Name string
	Added, Removed  bool
	Before, After   uint64 // the sizes of the data; 0 where the object does not exist
	// For an object that exists in both states, what differs: "data", "attributes" or "omap". An object that is corrupt,
	// or too large and busy to be compared, has the single part "unreadable".
	Parts []string
}

// DiffOptions selects the objects that Diff compares. The zero value selects all objects of all namespaces.
type DiffOptions struct {
	Namespace *string // if not nil, only the objects in this namespace
	Prefix    string  // only the objects whose names start with this prefix

	Progress func() // called for each object that has been listed; may be nil
}

// Diff returns what has changed between old and p, sorted by namespace and name. Each must be the same pool or one of
// its snapshots. Diff lists both, and reads only the objects whose versions differ. An object that was rewritten or
// rolled back to the same content has not changed.
func (p Pool) Diff(ctx context.Context, old Pool, opt DiffOptions) ([]Change, error) {
	if old.id != p.id {
		return nil, p.wrap("compare", "", wire.Denied.Errorf("expected a pool and one of its snapshots"))
	}
	selected := &ArchiveOptions{Namespace: opt.Namespace, Prefix: opt.Prefix}
	pools := [2]Pool{old, p}
	var sides [2]*scanner
	var at [2]*wire.Listed // each side's first record that has not been handled
	for i := range sides {
		whole, err := pools[i].scanners(ctx, selected, 1)
		if err == nil {
			sides[i] = whole[0]
			at[i], err = sides[i].next(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	var mu sync.Mutex
	var changes []Change
	var err error
	team := newTeam(ctx, objectsInFlight)
	for err == nil && (at[0] != nil || at[1] != nil) {
		pair := at
		if at[0] != nil && at[1] != nil {
			if order := sides[0].key(at[0]).Compare(sides[1].key(at[1])); order != 0 {
				pair[(1-order)/2] = nil // the later record waits for its turn
			}
		}
		if opt.Progress != nil {
			opt.Progress()
		}
		same := pair[0] != nil && pair[1] != nil && pair[0].Version == pair[1].Version && !pair[0].Corrupt
		if !same && !team.start(func(ctx context.Context) error {
			c, err := compareListed(ctx, pools, pair)
			if c != nil {
				mu.Lock()
				defer mu.Unlock()
				changes = append(changes, *c)
			}
			return err
		}) {
			break
		}
		for i := range sides {
			if pair[i] != nil && err == nil {
				at[i], err = sides[i].next(ctx)
			}
		}
	}
	if err = cmp.Or(team.wait(), err); err != nil {
		return nil, err
	}
	slices.SortFunc(changes, func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return changes, nil
}

// compareListed compares an object's old and new record, of which one may be nil. It returns nil if nothing has changed.
func compareListed(ctx context.Context, pools [2]Pool, pair [2]*wire.Listed) (*Change, error) {
	either := cmp.Or(pair[0], pair[1])
	both := pair[0] != nil && pair[1] != nil
	var found [2]*archive.Object
	unreadable := false
	for i, o := range pair {
		if o == nil {
			continue
		}
		if !both && o.Size > 0 { // it is no placeholder, and there is nothing to compare it with
			found[i] = &archive.Object{Size: o.Size}
			continue
		}
		p := pools[i]
		p.ns = o.Namespace
		c, err := p.capture(ctx, o.Name, captureOptions{use: func(h *head) dataUse {
			if both && h.info("").Sum == "" {
				return hashData
			}
			return skipData
		}})
		c.free()
		switch {
		case err == nil:
			found[i] = &c.Object
			unreadable = unreadable || c.head.corrupt
		case errors.Is(err, ErrDamaged), errors.Is(err, ErrChanged) && ctx.Err() == nil:
			found[i], unreadable = &c.Object, true
		case !errors.Is(err, ErrNotFound):
			return nil, p.wrap("compare", o.Name, err)
		}
	}
	c := &Change{Namespace: either.Namespace, Name: either.Name, Added: found[0] == nil, Removed: found[1] == nil}
	if !c.Added {
		c.Before = found[0].Size
	}
	if !c.Removed {
		c.After = found[1].Size
	}
	if !c.Added && !c.Removed {
		c.Parts = differences(found[0], found[1])
		if unreadable {
			c.Parts = []string{"unreadable"}
		}
	}
	if c.Added == c.Removed && c.Parts == nil {
		return nil, nil
	}
	return c, nil
}
