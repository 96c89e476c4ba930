package archive

import (
	"fmt"
	"io"
	"slices"
)

// span is a range of object numbers whose headers were corrupt.
type span struct {
	from, to uint64
	cause    error
}

// belongs reports whether a member with intact headers can be the next one of this archive.
func (r *Reader) belongs(m *member) bool {
	return m.stamp.archive == r.last.archive && (m.stamp.archive == 0 || m.stamp.offset > r.last.offset)
}

// resync advances from a member with corrupt headers to the next one that belongs to this archive, and queues the
// errors that say what is lost.
func (r *Reader) resync(bad member) (m member, err error) {
	from := r.in.offset
	r.skipped = true
	if r.last.archive != 0 {
		for found := false; !found || !r.belongs(&m); {
			r.in.drop(1)
			if m, found = r.in.findMember(); !found {
				return m, r.noMore(from)
			}
		}
	} else if m, err = r.resyncUnstamped(bad); err != nil {
		return m, err
	}
	r.gap = fmt.Errorf("%w: bytes %d to %d hold no intact record", ErrCorrupt, from, r.in.offset)
	if bad.err != nil {
		r.gap = fmt.Errorf("%w (%v)", r.gap, bad.err)
	}
	switch {
	case m.stamp.number > r.number && from > 0: // noteNumber reports the objects
	case bad.record != nil && bad.Kind == kindObject && bad.length() == r.in.offset-from:
		r.queued = append(r.queued, &Lost{bad.Namespace, bad.Name, r.gap})
		r.named++
	case bad.path != "":
		r.queued = append(r.queued, &Lost{Err: fmt.Errorf("%w, starting with the member %.200q", r.gap, bad.path)})
	default:
		r.queued = append(r.queued, &Lost{Err: r.gap})
	}
	return m, nil
}

// noMore returns the error for an archive that has no usable member after an offset.
func (r *Reader) noMore(from int64) error {
	if err := r.in.medium.err; err != nil && err != io.EOF {
		return err
	}
	return fmt.Errorf("%w or truncated: it has no intact record after byte %d", ErrCorrupt, from)
}

// noteNumber notices the objects that were skipped before a stamped member, and names the ones in its echo.
func (r *Reader) noteNumber(m *member) {
	if m.stamp.number > r.number {
		if r.gap == nil {
			r.gap = fmt.Errorf("%w: members are missing before byte %d", ErrCorrupt, r.in.offset)
		}
		r.unnamed, r.skipped = append(r.unnamed, span{r.number, m.stamp.number, r.gap}), true
	}
	r.number, r.last, r.gap = m.stamp.number, m.stamp, nil
	if m.Kind == kindObject {
		r.number++
	}
	for i := range m.echo.names {
		n := m.echo.first + uint64(i)
		r.unnamed = slices.DeleteFunc(r.unnamed, func(s span) bool { return s.to <= n })
		if len(r.unnamed) > 0 && r.unnamed[0].from <= n {
			namespace, name := m.echo.object(i)
			r.queued = append(r.queued, &Lost{namespace, name, r.unnamed[0].cause})
			r.named++
		}
	}
}

// chain is a sequence of adjacent members without stamps.
type chain struct {
	start   int64
	objects uint64
	begins  bool    // it includes an opening record, so it starts inside an object
	closing *record // the closing record that ends it, if any
	nested  bool    // it may be part of an object's data
}

// resyncUnstamped is resync for an archive of release 0.4, or for one whose start is corrupt and whose kind is
// therefore unknown.
func (r *Reader) resyncUnstamped(bad member) (m member, err error) {
	from := r.in.offset
	if r.chains == nil {
		if bad.length() > 0 && from > 0 { // the intact part of the headers says where the next member is
			if err := r.in.moveTo(from + bad.length()); err != nil {
				return m, err
			}
			if m = r.in.peekMember(); m.err == nil && r.belongs(&m) {
				return m, nil
			}
		}
		if m, err = r.survey(from); err != nil || m.stamp.archive != 0 {
			return m, err
		}
	}
	for _, c := range r.chains {
		if c.start > from && !c.nested {
			err = r.in.moveTo(c.start)
			if m = r.in.peekMember(); err == nil && m.err != nil {
				err = r.noMore(from)
			}
			return m, err
		}
	}
	return m, r.noMore(from)
}

// survey follows the headers from a corrupt member at an offset to the end of the input, and decides which chains are
// this archive's own. If the start of the archive is corrupt, it instead returns the first member whose stamp has its
// true offset, because a nested archive's offsets are always lower.
func (r *Reader) survey(from int64) (member, error) {
	var chains []chain
	for m, found := r.in.findMember(); found; m, found = r.in.findMember() {
		if m.stamp.archive != 0 {
			if from == 0 && m.stamp.offset == r.in.offset {
				return m, nil
			}
			r.in.drop(1)
			continue
		}
		if err := r.in.rewindable(); err != nil {
			return m, err
		}
		c, last := chain{start: r.in.offset}, r.in.offset
		for ; m.err == nil && m.stamp.archive == 0 && c.closing == nil; m = r.in.peekMember() {
			c.add(&m)
			if last = r.in.offset; r.in.moveTo(last+m.length()) != nil {
				break
			}
		}
		if c.closing != nil && r.in.onlyZeros() {
			r.chains = append(chains, c)
			return member{}, r.markNested(from)
		}
		chains = append(chains, c)
		if len(r.in.peek(1)) == 0 { // the last member's length is wrong if a nested archive is truncated
			r.in.moveTo(last + 1)
		}
	}
	if err := r.noMore(from); len(chains) == 0 || r.in.medium.err != io.EOF {
		return member{}, err
	}
	return member{}, fmt.Errorf("%w at byte %d, and has no closing record, so the later records cannot be told from the "+
		"records of an archive that is stored as an object; tar -ixf extracts their data", ErrCorrupt, from)
}

func (c *chain) add(m *member) {
	switch m.Kind {
	case kindBegin:
		c.begins = true
	case kindObject:
		c.objects++
	case kindRetracted:
		c.objects -= min(c.objects, 1)
	case kindEnd:
		c.closing = m.record
	}
}

// leastObject is the smallest number of bytes that an object's member takes.
const leastObject = 3 * block

// markNested marks the chains that may be nested. The last one ends the input with a closing record, so at least its
// end is the archive's own. A nested archive shows by its opening or closing record, or else by a surplus of objects.
func (r *Reader) markNested(from int64) error {
	own := &r.chains[len(r.chains)-1]
	others := r.chains[:len(r.chains)-1]
	found, open := r.objects+own.objects, false
	for i := range others {
		c := &others[i]
		c.nested, open = open || c.begins || c.closing != nil, (open || c.begins) && c.closing == nil
		if c.closing != nil && !c.begins { // earlier chains may hold the rest of this nested archive
			left := c.closing.Objects - min(c.closing.Objects, c.objects)
			for j := i - 1; j >= 0 && !others[j].nested && others[j].objects <= left; j-- {
				others[j].nested, left = true, left-others[j].objects
			}
		}
	}
	for _, c := range others {
		if !c.nested {
			found += c.objects
		}
	}
	// Only an object's data can hide records, so if any are counted, that object itself is missing from the count.
	total := own.closing.Objects
	if own.begins && len(others) == 0 && from == 0 && found == total {
		return errForeign
	}
	if !own.begins && (found < total || (found == total && len(others) == 0 && r.lostNoObject(own))) {
		return nil
	}
	for i := range others {
		others[i].nested = true
	}
	if found = r.objects + own.objects; found >= total || own.begins {
		// A truncated nested archive runs into the last chain. Trust only as many objects as must be the archive's own.
		most := uint64((own.start-from)/leastObject) + 1
		r.doubted = found + most - min(total, found+most)
	}
	return nil
}

// lostNoObject reports whether a chain starts with an object whose omap is lost, which explains the gap before it.
func (r *Reader) lostNoObject(c *chain) bool {
	r.in.moveTo(c.start)
	m := r.in.peekMember()
	return m.err == nil && m.OmapSum != ""
}
