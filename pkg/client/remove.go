package client

import (
	"context"
	"errors"

	"zeph/pkg/wire"
)

// Remove removes an object along with its attributes and omap. It also removes an object that is corrupt on every
// replica, unless an OSD that is down may have it intact, and one that health reports as impossible to copy. If the
// record of a striped object is unreadable, GC collects its chunks later.
func (p Pool) Remove(ctx context.Context, name string) error {
	return p.remove(ctx, name, &PutOptions{})
}

// RemoveVersion is like Remove, but returns ErrMismatch unless the object still has version v, such as the one that a
// listing reported. The zero version matches only an object whose record is corrupt. It takes one round trip for an
// unstriped object that Put has stored.
func (p Pool) RemoveVersion(ctx context.Context, name string, v Version) error {
	if v != (Version{}) {
		// These conditions prove what the record would show: there are no chunks to remove, and no markers to keep.
		isSimple := all(isXattr(attrKind, []byte(kindPlain)), countXattrs(attrNote, 0))
		_, _, err := p.write(ctx, name, all(isVersion(v), isSimple, step(wire.StepRemove)))
		if err == nil {
			return nil
		}
		if !needsRecord(err) {
			return p.wrap("remove", name, err)
		}
	}
	return p.remove(ctx, name, &PutOptions{IfVersion: &v})
}

// remove removes an object if it meets the conditions in opt.
func (p Pool) remove(ctx context.Context, name string, opt *PutOptions) error {
	for r := (retries{c: p.c}); ; {
		var h *head
		var removed bool
		var err error
		if opt.isConditional() && (opt.IfVersion == nil || *opt.IfVersion != Version{}) {
			h, _, err = p.readHead(ctx, name)
		} else if h, removed, err = p.readHeadToReplace(ctx, name); removed {
			return nil
		}
		if !opt.isConditional() && errors.Is(err, ErrDamaged) && !errors.Is(err, ErrUnknown) {
			// An object that recovery has set aside may be unreadable, and then accepts only an unconditional removal.
			if _, _, err = p.write(ctx, name, step(wire.StepRemove)); err == nil {
				return nil
			}
		}
		if err == nil && !h.exists() {
			err = ErrNotFound
		}
		if err == nil {
			err = opt.checkConditions(h)
		}
		if err != nil {
			return p.wrap("remove", name, err)
		}
		_, _, err = p.write(ctx, name, h.removeSteps(opt.IfVersion == nil && r.isContended(), &r))
		if err == nil {
			if h.manifest != nil {
				p.removeChunks(ctx, name, h.manifest)
			}
			return nil
		}
		if err := r.retry(ctx, err); err != nil {
			return p.wrap("remove", name, err)
		}
	}
}

// removeSteps returns the steps that remove an object but keep the markers (notes) of large puts in progress, so that
// those puts can finish. The steps fail if the notes have changed since the record was read. Unless anyVersion is set,
// they also fail after any other write.
func (h *head) removeSteps(anyVersion bool, r *retries) steps {
	list := []steps{h.unchanged()}
	if anyVersion {
		list = []steps{h.sameLayout(r), countXattrs(attrNote, len(h.notes))}
		for _, n := range h.notes {
			list = append(list, isXattr(n.Name, n.Value))
		}
	}
	list = append(list, step(wire.StepRemove))
	if len(h.notes) > 0 {
		list = append(list, step(wire.StepCreate), setXattr(attrKind, []byte(kindVoid)))
		for _, n := range h.notes {
			list = append(list, setXattr(n.Name, n.Value))
		}
	}
	return all(list...)
}
