package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/wire"
)

// Write is a list of steps for Apply. Each method appends a step and returns the Write.
//
//	w := new(client.Write).IsXattr("state", []byte("draft")).Append(line).SetXattr("state", []byte("final"))
type Write struct {
	parts []steps
	data  bool // at least one step changes the object's data
}

func (w *Write) add(s steps) *Write {
	w.parts = append(w.parts, s)
	return w
}

func (w *Write) change(s wire.Step, data []byte) *Write {
	w.data = true
	return w.add(one(s, data))
}

// IsVersion adds the condition that the object has this version.
func (w *Write) IsVersion(v Version) *Write { return w.add(isVersion(v)) }

// IsXattr adds the condition that an attribute has this value.
func (w *Write) IsXattr(name string, value []byte) *Write { return w.add(isXattr(name, value)) }

// Absent adds the condition that the object does not exist.
func (w *Write) Absent() *Write { return w.add(step(wire.StepAbsent)) }

// Exists adds the condition that the object exists.
func (w *Write) Exists() *Write { return w.add(step(wire.StepExists)) }

// Create creates an empty object, unless the object exists.
func (w *Write) Create() *Write { return w.add(step(wire.StepCreate)) }

// WriteAt writes data at an offset. If the offset is past the end of the object, the gap is filled with zeros.
func (w *Write) WriteAt(off uint64, data []byte) *Write {
	return w.change(wire.Step{Op: wire.StepWrite, Offset: off}, data)
}

// Append writes data at the end of the object.
func (w *Write) Append(data []byte) *Write { return w.change(wire.Step{Op: wire.StepAppend}, data) }

// Truncate sets the object's size, shrinking it or extending it with zeros.
func (w *Write) Truncate(size uint64) *Write {
	return w.change(wire.Step{Op: wire.StepTruncate, Offset: size}, nil)
}

// Zero fills a range with zeros.
func (w *Write) Zero(off, n uint64) *Write {
	return w.change(wire.Step{Op: wire.StepZero, Offset: off, Length: n}, nil)
}

// SetXattr sets an attribute.
func (w *Write) SetXattr(name string, value []byte) *Write { return w.add(setXattr(name, value)) }

// RemoveXattr removes an attribute.
func (w *Write) RemoveXattr(name string) *Write {
	return w.add(withName(wire.StepRemoveXattr, name, nil))
}

// SetOmap sets a key in the omap.
func (w *Write) SetOmap(key string, value []byte) *Write {
	return w.add(withName(wire.StepSetOmap, key, value))
}

// RemoveOmap removes a key from the omap.
func (w *Write) RemoveOmap(key string) *Write {
	return w.add(withName(wire.StepRemoveOmap, key, nil))
}

// ClearOmap removes all keys from the omap.
func (w *Write) ClearOmap() *Write { return w.add(step(wire.StepClearOmap)) }

// Remove removes the object along with its attributes and omap. It must be the last step. The object must not be
// striped, and any large puts to it that are in progress will fail.
func (w *Write) Remove() *Write { return w.change(wire.Step{Op: wire.StepRemove}, nil) }

// check returns an error if a step uses a reserved attribute or follows the removal of the object.
func (w *Write) check() error {
	for i, part := range w.parts {
		for _, s := range part.steps {
			if s.Op == wire.StepRemove && i < len(w.parts)-1 {
				return errors.New("no step may follow the removal of the object")
			}
			if onXattr(s.Op) {
				if err := checkAttr(s.Name); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func onXattr(op wire.StepOp) bool {
	return op == wire.StepSetXattr || op == wire.StepRemoveXattr || op == wire.StepIsXattr
}

func checkAttr(name string) error {
	if name == "" || strings.HasPrefix(name, attrOwn) {
		return fmt.Errorf("attribute '%s': %w: names that start with %s are reserved", name, ErrName, attrOwn)
	}
	return nil
}

// Apply executes the steps of a Write on one object, in order and atomically.
//
// Most objects are plain (unstriped), so Apply first sends the steps with a precondition that the object is plain, and
// reads the object's record only if that precondition fails. Apply therefore usually takes one round trip.
func (p Pool) Apply(ctx context.Context, name string, w *Write) (Version, error) {
	fail := func(err error) (Version, error) { return Version{}, p.wrap("write", name, err) }
	if err := errors.Join(checkName(name), w.check()); err != nil {
		return fail(err)
	}
	r := retries{c: p.c}
	reply, _, err := p.write(ctx, name, all(append([]steps{isXattr(attrKind, []byte(kindPlain)), w.forgetSum()}, w.parts...)...))
	for looked := false; err != nil; looked = true {
		switch at := failed(reply.Results); {
		// Either the error is not a conflict, or one of the caller's own conditions failed.
		case !isConflict(err) && !looked, isConflict(err) && at > 0:
			return fail(err)
		case looked:
			if err := r.retry(ctx, err); err != nil {
				return fail(err)
			}
		}
		h, _, rerr := p.readHead(ctx, name)
		if rerr != nil {
			return fail(rerr)
		}
		if isConflict(err) && failed(reply.Results) < 0 && h.hasKind && h.kind == kindPlain {
			// Apply's own check that the object is plain passed, so one of the caller's conditions must have failed.
			return fail(err)
		}
		s, serr := w.stepsFor(h, &r)
		if serr != nil {
			return fail(serr)
		}
		reply, _, err = p.write(ctx, name, s)
	}
	return reply.Version, nil
}

// forgetSum returns a step that marks a plain object's checksum as unknown if the Write changes its data.
func (w *Write) forgetSum() steps {
	if w.data {
		return setXattr(attrSum, nil)
	}
	return steps{}
}

// stepsFor builds the request for a Write, given the object's record h. The precondition that the library adds always
// comes first, so the index of a failed step shows whether that precondition or one of the caller's failed.
func (w *Write) stepsFor(h *head, r *retries) (steps, error) {
	parts := w.parts
	switch {
	case h.kind == kindStriped && w.data:
		return steps{}, ErrStriped
	case h.kind == kindStriped:
		return all(append([]steps{isXattr(attrKind, []byte(kindStriped))}, parts...)...), nil
	case h.exists():
		return all(append([]steps{h.sameLayout(r), setXattr(attrKind, []byte(kindPlain)), w.forgetSum()}, parts...)...), nil
	}
	// The object does not exist, so evaluate the caller's conditions locally. The request is built to fail if the
	// object is created in the meantime.
	parts = nil
	creates := false
	for _, part := range w.parts {
		switch op := part.steps[0].Op; {
		case op == wire.StepAbsent:
			continue
		case op.Compares() && !creates:
			return steps{}, ErrNotFound
		case op.Creates() && op != wire.StepTruncate: // unlike an OSD, the library truncates only an object that exists
			creates = true
		}
		parts = append(parts, part)
	}
	if !creates {
		return steps{}, ErrNotFound
	}
	return all(slices.Concat([]steps{h.sameLayout(r), step(wire.StepCreate), setXattr(attrKind, []byte(kindPlain)), w.forgetSum()}, parts)...), nil
}

// Append appends data to an unstriped object, creating the object if it does not exist.
func (p Pool) Append(ctx context.Context, name string, data []byte) (Version, error) {
	return p.Apply(ctx, name, new(Write).Append(data))
}

// WriteAt writes data at an offset in an unstriped object, creating the object if it does not exist.
func (p Pool) WriteAt(ctx context.Context, name string, off uint64, data []byte) (Version, error) {
	return p.Apply(ctx, name, new(Write).WriteAt(off, data))
}

// Truncate sets the size of an unstriped object, shrinking it or extending it with zeros. The object must exist.
func (p Pool) Truncate(ctx context.Context, name string, size uint64) (Version, error) {
	return p.Apply(ctx, name, new(Write).Exists().Truncate(size))
}
