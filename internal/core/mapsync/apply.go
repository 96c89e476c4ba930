package mapsync

import (
	"errors"
	"fmt"
	"iter"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Step is an encoded incremental osdmap change, together with the map that results from applying it.
type Step struct {
	Change []byte
	Map    *osdmap.Map
}

// ErrUnreadable means that a received change cannot be decoded.
var ErrUnreadable = errors.New("unreadable change")

// ErrDiverged means that the sender of a change has a different map for the receiver's newest epoch.
var ErrDiverged = errors.New("the change belongs to another map history")

// Apply applies received changes to a map, and yields each new epoch in order (protocol 3.1). It skips the changes that
// the map already contains. It stops at the first error, which is one of these:
//
//   - ErrUnreadable;
//   - ErrDiverged;
//   - osdmap.ErrEpochGap: an earlier change is missing, and has to be fetched;
//   - any other: the change has the right epoch but does not apply, so its sender has a different map history.
func Apply(a *placement.Atlas, m *osdmap.Map, changes [][]byte) iter.Seq2[Step, error] {
	return func(yield func(Step, error) bool) {
		m := m
		for _, b := range changes {
			c, err := a.Change(b)
			switch {
			case err != nil:
				err = fmt.Errorf("%w: %w", ErrUnreadable, err)
			case c.Epoch() == m.Epoch() && c.Modified != m.Modified():
				err = ErrDiverged
			case c.Epoch() <= m.Epoch():
				continue
			case c.Base > m.Epoch():
				err = fmt.Errorf("change follows epoch %d, the map is at %d: %w", c.Base, m.Epoch(), osdmap.ErrEpochGap)
			default:
				m, err = a.Apply(m, b)
			}
			if err != nil {
				yield(Step{}, err)
				return
			}
			if !yield(Step{b, m}, nil) {
				return
			}
		}
	}
}
