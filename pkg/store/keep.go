package store

import (
	"cmp"
	"fmt"

	"zeph/pkg/osdmap"
)

// KeptWrite identifies a write that the store can still undo; see Txn.Keep.
type KeptWrite struct {
	Version Version
	Key     Key // the object that the write changed
}

// Compare orders kept writes by version, then by key.
func (w KeptWrite) Compare(other KeptWrite) int {
	return cmp.Or(w.Version.Compare(other.Version), w.Key.Compare(other.Key))
}

// Keep makes the transaction undoable: the store retains whatever the transaction replaces in its object (data,
// attributes, omap, Info and existence) as the kept write v, until Undo or Settle.
//
// Keep applies to the whole transaction, regardless of its position in it. Apart from objects in pool 0, the
// transaction may change only one object, which must belong to pg. It must not contain Undo, SplitPG or a second Keep.
// If it changes no object, nothing is kept.
//
// All of an object's kept writes are dropped if a later transaction operates on the object either without Keep, or with
// a Keep whose version is not newer than all of them. Kept writes follow their objects in SplitPG, and RemovePG drops
// them all.
//
// Replaced omap entries are copied, so callers should limit the omap to MaxShardOmap.
func (t *Txn) Keep(pg osdmap.PGID, v Version) { t.add(Op{Kind: OpKeep, PG: pg, Version: v}) }

// Undo reverts the PG's kept writes that are newer than a version, newest first, and updates the PG's statistics. It
// does not change the log.
//
// Undoing a corrupt kept write leaves the object's record corrupt. So does undoing a write if the record was corrupt
// before the write or is corrupt now, unless the write created the object, in which case the object is removed.
func (t *Txn) Undo(pg osdmap.PGID, after Version) { t.add(Op{Kind: OpUndo, PG: pg, Version: after}) }

// Settle drops the PG's kept writes up to and including a version, and frees their space.
func (t *Txn) Settle(pg osdmap.PGID, upTo Version) { t.add(Op{Kind: OpSettle, PG: pg, Version: upTo}) }

// Keeps returns the kept write that the transaction creates. ok is false if the transaction has no Keep, changes no
// object, or also settles that write.
func (t *Txn) Keeps() (w KeptWrite, ok bool) {
	keep := t.keepOp()
	if keep == nil {
		return KeptWrite{}, false
	}
	for i := range t.Ops {
		switch op := &t.Ops[i]; {
		case op.Kind.OnObject() && op.Key.Pool > 0:
			w, ok = KeptWrite{keep.Version, op.Key}, true
		case op.Kind == OpSettle && op.PG == keep.PG && op.Version.Compare(keep.Version) >= 0:
			return KeptWrite{}, false
		}
	}
	return w, ok
}

// keepOp returns the transaction's first OpKeep, or nil.
func (t *Txn) keepOp() *Op {
	for i := range t.Ops {
		if t.Ops[i].Kind == OpKeep {
			return &t.Ops[i]
		}
	}
	return nil
}

// checkKeep returns an error if the transaction contains an operation that the given OpKeep cannot be combined with.
func (t *Txn) checkKeep(keep *Op) error {
	var object *Key
	for i := range t.Ops {
		switch op := &t.Ops[i]; {
		case op.Kind == OpUndo || op.Kind == OpSplitPG || (op.Kind == OpKeep && op != keep):
			return fmt.Errorf("it cannot be combined with operation %d, %v: %w", i, op.Kind, ErrInvalid)
		case !op.Kind.OnObject() || op.Key.Pool == 0:
		case object == nil:
			object = &op.Key
		case *object != op.Key:
			return fmt.Errorf("it covers one object, but both %v and %v change: %w", *object, op.Key, ErrInvalid)
		}
	}
	return nil
}
