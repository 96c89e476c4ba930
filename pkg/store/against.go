package store

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
)

// State is the view of a store that Txn.Against uses to validate a transaction. Its methods return zero values for
// items that do not exist. For a corrupt item, they return whatever is still readable.
type State interface {
	Span(pg osdmap.PGID) (Span, bool) // the PG's span, and whether the PG exists
	Overlaps(s Span) bool             // whether the span of any PG overlaps s
	Owner(k Key) bool                 // whether the object belongs to an existing PG
	Head(pg osdmap.PGID) Version      // version of the PG's newest log entry
	ObjectAttrs(k Key) []Attr
	ObjectRows(k Key) uint64 // number of entries in the object's omap
}

// Against validates the transaction against a store's state. It returns ErrConflict if the transaction conflicts with
// that state, or ErrTooBig if an object would exceed a limit; otherwise every operation can be applied. Stores call it
// after Check and before changing anything. An error breaks the transaction's chain.
//
// Against does not look up omap keys, so it tolerates one transaction's worth of entries beyond MaxOmapRows. Otherwise
// the keys of a full omap could not be overwritten. The caller enforces the exact limit.
func (t *Txn) Against(s State) error {
	if t.Chain == nil {
		return t.against(s)
	}
	if t.Chain.broken {
		return errBrokenChain
	}
	err := t.against(s)
	t.Chain.broken = err != nil
	return err
}

func (t *Txn) against(s State) error {
	j := checker{state: s, attrsFit: t.attrsSurelyFit(s)}
	for i := range t.Ops {
		j.later = t.Ops[i+1:]
		if err := j.add(&t.Ops[i]); err != nil {
			return fmt.Errorf("operation %d, %v: %w", i, t.Ops[i].Kind, err)
		}
	}
	if w, ok := t.Keeps(); ok {
		if span, _ := j.span(t.keepOp().PG); !span.Has(w.Key) {
			return fmt.Errorf("%v: object %v does not belong to pg %v: %w", OpKeep, w.Key, span.PG, ErrConflict)
		}
	}
	return nil
}

// attrsSurelyFit reports whether even the object with the largest attributes has room for all those that the
// transaction sets. This is almost always so, and then the checker need not track any object's attributes.
func (t *Txn) attrsSurelyFit(s State) bool {
	var largest, added uint64
	var measured *Key
	for i := range t.Ops {
		switch op := &t.Ops[i]; op.Kind {
		case OpSetAttr:
			added += uint64(len(op.Name) + len(op.Data))
			if measured == nil || *measured != op.Key {
				largest, measured = max(largest, attrBytes(s.ObjectAttrs(op.Key))), &op.Key
			}
		case OpSetAttrs:
			largest = max(largest, attrBytes(op.Attrs()))
		case OpClone, OpMove:
			largest = max(largest, attrBytes(s.ObjectAttrs(*op.Source)))
		}
	}
	return largest+added <= MaxAttrs
}

// checker validates the operations of a transaction in order, tracking the effects that later operations depend on.
type checker struct {
	state State
	later []Op                    // the operations after the current one
	made  []Span                  // spans of new PGs
	heads map[osdmap.PGID]Version // updated log heads
	attrs map[Key]*attrList       // updated object attributes
	rows  map[Key]uint64          // updated omap entry counts

	attrsFit bool // see Txn.attrsSurelyFit
}

// add validates an operation and records its effect.
func (j *checker) add(op *Op) error {
	if op.Kind.OnObject() {
		if op.Key.Pool > 0 && !j.state.Owner(op.Key) && !j.madeFor(op.Key) {
			return fmt.Errorf("object %v: its pg does not exist: %w", op.Key, ErrConflict)
		}
		return j.addToObject(op)
	}
	if op.Kind == OpMakePG {
		return j.makePG(op)
	}
	if _, there := j.span(op.PG); !there {
		return fmt.Errorf("pg %v: it does not exist: %w", op.PG, ErrConflict)
	}
	switch op.Kind {
	case OpSplitPG:
		return j.splitPG(op)
	case OpAppendLog:
		return j.append(op)
	case OpRewindLog:
		if j.head(op.PG).Compare(op.Version) > 0 {
			j.setHead(op.PG, op.Version)
		}
	}
	return nil
}

func (j *checker) makePG(op *Op) error {
	span := SpanOf(op.PG, op.Count)
	had, there := j.span(op.PG)
	if there && had == span {
		return nil
	}
	if there || j.state.Overlaps(span) || slices.ContainsFunc(j.made, span.Overlaps) {
		return fmt.Errorf("pg %v of %d: it overlaps another pg: %w", op.PG, op.Count, ErrConflict)
	}
	j.made = append(j.made, span)
	return nil
}

func (j *checker) madeFor(k Key) bool {
	return slices.ContainsFunc(j.made, func(s Span) bool { return s.Has(k) })
}

func (j *checker) append(op *Op) error {
	if len(op.Entries) == 0 {
		return nil
	}
	if first, head := op.Entries[0].Version, j.head(op.PG); first.Compare(head) <= 0 {
		return fmt.Errorf("pg %v: entry %v is not newer than the log's head %v: %w", op.PG, first, head, ErrConflict)
	}
	j.setHead(op.PG, op.Entries[len(op.Entries)-1].Version)
	return nil
}

func (j *checker) head(pg osdmap.PGID) Version {
	if v, ok := j.heads[pg]; ok {
		return v
	}
	return j.state.Head(pg)
}

// isFollowedBy reports whether a later operation has one of the given kinds. Recording the effect of an operation
// allocates memory, so the checker only does so if a later operation could depend on that effect.
func (j *checker) isFollowedBy(kinds ...OpKind) bool {
	for i := range j.later {
		if slices.Contains(kinds, j.later[i].Kind) {
			return true
		}
	}
	return false
}

func (j *checker) setHead(pg osdmap.PGID, v Version) {
	if !j.isFollowedBy(OpAppendLog, OpRewindLog) {
		return
	}
	if j.heads == nil {
		j.heads = make(map[osdmap.PGID]Version)
	}
	j.heads[pg] = v
}

// addToObject validates an operation on an object and records its effect. Attribute sizes are exact, but the omap count
// is an upper bound: it assumes that every key is new and none is deleted.
func (j *checker) addToObject(op *Op) error {
	switch op.Kind {
	case OpRemove:
		j.setAttrs(op.Key, nil)
		if j.rowsOf(op.Key) > 0 {
			j.setRows(op.Key, 0)
		}
	case OpClone, OpMove:
		j.setAttrs(op.Key, j.attrsOf(*op.Source))
		j.setRows(op.Key, min(MaxPage, j.rowsOf(*op.Source)))
	case OpCloneOmap, OpMoveOmap:
		j.setRows(op.Key, j.rowsOf(op.Key)+min(MaxPage, j.rowsOf(*op.Source)))
	case OpSetAttr:
		return j.setAttr(op)
	case OpSetAttrs:
		j.setAttrs(op.Key, op.Attrs())
	case OpRemoveAttr:
		if !j.attrsFit {
			j.editAttrs(op.Key).remove(op.Name)
		}
	case OpSetOmap:
		n := j.rowsOf(op.Key) + uint64(len(op.Rows))
		if n > MaxOmapRows+MaxTxnRows {
			return fmt.Errorf("object %v: %w", op.Key, limit("an omap", n, MaxOmapRows))
		}
		j.setRows(op.Key, n)
	}
	return nil
}

func (j *checker) setAttr(op *Op) error {
	if j.attrsFit {
		return nil
	}
	attrs := j.editAttrs(op.Key)
	attrs.set(op.Name, op.Data)
	if attrs.bytes > MaxAttrs {
		return fmt.Errorf("object %v: %w", op.Key, limit("attributes", attrs.bytes, MaxAttrs))
	}
	return nil
}

func (j *checker) attrsOf(k Key) []Attr {
	if attrs, ok := j.attrs[k]; ok {
		return attrs.list
	}
	return j.state.ObjectAttrs(k)
}

// editAttrs returns the checker's own copy of an object's attributes. attrsFit must be false.
func (j *checker) editAttrs(k Key) *attrList {
	if j.attrs[k] == nil {
		j.setAttrs(k, j.state.ObjectAttrs(k))
	}
	return j.attrs[k]
}

func (j *checker) setAttrs(k Key, attrs []Attr) {
	if j.attrsFit {
		return
	}
	if j.attrs == nil {
		j.attrs = make(map[Key]*attrList)
	}
	j.attrs[k] = &attrList{slices.Clone(attrs), attrBytes(attrs)}
}

// attrList is a sorted list of attributes that keeps track of its size, because it may have tens of thousands.
type attrList struct {
	list  []Attr
	bytes uint64
}

func (l *attrList) set(name string, value []byte) {
	if at, found := findAttr(l.list, name); found {
		l.bytes -= attrBytes(l.list[at : at+1])
	}
	l.list, l.bytes = SetAttr(l.list, name, value), l.bytes+uint64(len(name)+len(value))
}

func (l *attrList) remove(name string) {
	if at, found := findAttr(l.list, name); found {
		l.bytes -= attrBytes(l.list[at : at+1])
		l.list = slices.Delete(l.list, at, at+1)
	}
}

func (j *checker) rowsOf(k Key) uint64 {
	if n, ok := j.rows[k]; ok {
		return n
	}
	return j.state.ObjectRows(k)
}

func (j *checker) setRows(k Key, n uint64) {
	if !j.isFollowedBy(OpSetOmap, OpClone, OpCloneOmap, OpMove, OpMoveOmap) {
		return
	}
	if j.rows == nil {
		j.rows = make(map[Key]uint64)
	}
	j.rows[k] = n
}
