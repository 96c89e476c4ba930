package index

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"zeph/pkg/client"
)

// attrMark is the xattr that marks a shard for removal. Its value is a random name that identifies the removal. In
// shard 0 the name is prefixed with the removal's state, "begun" or "decided"; switching to "decided" commits the
// removal.
const (
	attrMark = "s3.removal"
	begun    = "begun "
	decided  = "decided "
)

// state reads a shard's attributes and the given ranges of its omap.
func (s *shard) state(ctx context.Context, ranges ...client.OmapRange) (*client.State, error) {
	now, err := s.x.pool.State(ctx, s.name, ranges...)
	s.replies.note(err)
	if errors.Is(err, client.ErrNotFound) {
		err = ErrRemoved
	}
	return now, err
}

// stateIfEmpty reads a shard's attributes. It returns ErrNotEmpty if there are rows of the given kinds.
func (s *shard) stateIfEmpty(ctx context.Context, kinds []byte) (*client.State, error) {
	var ranges []client.OmapRange
	for _, kind := range kinds {
		ranges = append(ranges, client.OmapRange{After: string(rune(kind)), Limit: 1})
	}
	now, err := s.state(ctx, ranges...)
	if err != nil {
		return nil, err
	}
	for i, kind := range kinds {
		if rows := now.Omap[i].Rows; len(rows) > 0 && rows[0].Key[0] == kind {
			return nil, ErrNotEmpty
		}
	}
	return now, nil
}

// Seal commits to removing the index, unless the index has rows of the kinds listed in unless. Later changes fail with
// ErrRemoved, but the remaining rows can still be read. Seal returns a name that identifies this removal, or "" if the
// index does not exist.
//
// Another gateway may concurrently remove the index and create a new one with the same name, so Seal marks the index
// first and then calls confirm to verify that it marked the intended one. If confirm returns an error, Seal has marked
// the new index by mistake and does not commit the removal.
func (x *Index) Seal(ctx context.Context, confirm func() error, unless ...byte) (name string, err error) {
	first := x.shards[0]
	for {
		now, err := first.stateIfEmpty(ctx, unless)
		if errors.Is(err, ErrRemoved) { // an index that was restored in part can still have rows in its other shards
			return "", each(x.shards[1:], func(s *shard) error {
				if _, err := s.stateIfEmpty(ctx, unless); !errors.Is(err, ErrRemoved) {
					return err
				}
				return nil
			})
		}
		if err != nil {
			return "", err
		}
		mark := string(now.Xattrs[attrMark])
		name, sealed := strings.CutPrefix(mark, decided)
		if sealed {
			return name, confirm()
		}
		name, joined := strings.CutPrefix(mark, begun) // another gateway may be removing the index, too
		if !joined {
			name = fmt.Sprintf("%016x", rand.Uint64())
			w := new(client.Write).IsVersion(now.Version).SetXattr(attrMark, []byte(begun+name))
			if _, err := x.pool.Apply(ctx, first.name, w); isConflict(err) {
				continue
			} else if err != nil {
				return "", err
			}
		}
		err = confirm()
		if err == nil {
			err = each(x.shards[1:], func(s *shard) error { return s.mark(ctx, name, unless) })
		}
		if err != nil {
			w := new(client.Write).IsXattr(attrMark, []byte(begun+name)).RemoveXattr(attrMark)
			x.pool.Apply(ctx, first.name, w) // if this fails, the next change removes the mark
			return "", err
		}
		w := new(client.Write).IsXattr(attrMark, []byte(begun+name)).SetXattr(attrMark, []byte(decided+name))
		if _, err := x.pool.Apply(ctx, first.name, w); !isConflict(err) {
			return name, err
		}
	}
}

// mark marks an empty shard for removal.
func (s *shard) mark(ctx context.Context, name string, unless []byte) error {
	for {
		now, err := s.stateIfEmpty(ctx, unless)
		alreadyMarked := err == nil && string(now.Xattrs[attrMark]) == name
		if errors.Is(err, ErrRemoved) || alreadyMarked {
			return nil
		}
		if err != nil {
			return err
		}
		_, err = s.x.pool.Apply(ctx, s.name, new(client.Write).IsVersion(now.Version).SetXattr(attrMark, []byte(name)))
		if !isConflict(err) {
			return err
		}
	}
}

// callOff is called when a change finds a removal mark in a shard. It cancels the removal, or returns ErrRemoved if the
// removal has already committed. The change itself clears the mark.
func (s *shard) callOff(ctx context.Context, mark string) error {
	first := s.x.shards[0]
	if s == first {
		if strings.HasPrefix(mark, decided) {
			return ErrRemoved
		}
		return nil
	}
	now, err := first.state(ctx)
	if err != nil {
		return err
	}
	switch string(now.Xattrs[attrMark]) {
	case decided + mark:
		return ErrRemoved
	case begun + mark:
		w := new(client.Write).IsXattr(attrMark, []byte(begun+mark)).RemoveXattr(attrMark)
		_, err = s.x.pool.Apply(ctx, first.name, w)
		if isConflict(err) {
			return s.callOff(ctx, mark) // the removal was committed or canceled in the meantime, so check again
		}
		return err
	}
	return nil // the removal has already been canceled
}

// CallOff cancels a removal that has not committed, so that Seal starts over. If one has committed, or the index does
// not exist, it reports that, and returns what Seal would.
func (x *Index) CallOff(ctx context.Context) (name string, committed bool, err error) {
	first := x.shards[0]
	for {
		now, err := first.state(ctx)
		if errors.Is(err, ErrRemoved) {
			return "", true, nil
		}
		if err != nil {
			return "", false, err
		}
		mark := now.Xattrs[attrMark]
		if name, committed = strings.CutPrefix(string(mark), decided); committed || name == "" {
			return name, committed, nil
		}
		_, err = x.pool.Apply(ctx, first.name, new(client.Write).IsXattr(attrMark, mark).RemoveXattr(attrMark))
		if !isConflict(err) {
			return "", false, err
		}
	}
}

// Remove deletes the shards that are marked with name, the removal name that Seal returned. It never deletes an index
// that was re-created in the meantime, because the new shards do not carry that mark.
func (x *Index) Remove(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	remove := func(s *shard, mark string) error {
		_, err := x.pool.Apply(ctx, s.name, new(client.Write).IsXattr(attrMark, []byte(mark)).Remove())
		if isConflict(err) {
			return nil // another gateway has already removed the shard
		}
		return err
	}
	// Remove shard 0 last, because its mark is the only record that the removal has committed.
	if err := each(x.shards[1:], func(s *shard) error { return remove(s, name) }); err != nil {
		return err
	}
	return remove(x.shards[0], decided+name)
}
