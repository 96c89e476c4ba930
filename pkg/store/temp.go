package store

import (
	"crypto/sha256"
	"fmt"

	"zeph/internal/core/bitrev"
)

// tempNamespace holds the temporary objects. They are in pool 0, where no listing, scrub or statistic of a PG sees them
// and older releases ignore them.
const tempNamespace = "temp"

// Temp returns the key of the temporary object in which a replacement for k is assembled; see Txn.Move.
func (k Key) Temp() Key {
	name := sha256.Sum256(fmt.Appendf(nil, "%q %q %v", k.Namespace, k.Name, k.Clone))
	temp := firstTemp(k)
	temp.Name += fmt.Sprintf("%x", name[:16])
	return temp
}

// IsTemp reports whether k names a temporary object.
func (k Key) IsTemp() bool { return k.Pool == 0 && k.Namespace == tempNamespace }

// TempBounds is like Bounds, for the temporary objects of the span's objects.
func (s Span) TempBounds() (from, to Key) {
	from, to = s.Bounds()
	return firstTemp(from), firstTemp(to)
}

// firstTemp returns the lower bound of the temporary objects for k's pool and hash. They sort like their objects.
func firstTemp(k Key) Key {
	return Key{Namespace: tempNamespace, Name: fmt.Sprintf("%016x.%08x.", uint64(k.Pool), bitrev.Uint32(k.Hash))}
}

// Move replaces the object k with its temporary object. It is like Clone, except that the temporary object gives up its
// data and the first slice of its omap. The temporary object keeps its attributes and version until it is removed.
func (t *Txn) Move(k Key) { t.add(Op{Kind: OpMove, Key: k, Source: new(k.Temp())}) }

// MoveOmap continues a Move, as CloneOmap continues a Clone.
func (t *Txn) MoveOmap(k Key) { t.add(Op{Kind: OpMoveOmap, Key: k, Source: new(k.Temp())}) }

func (op *Op) checkMove() error {
	if op.Key.Pool == 0 || op.Source == nil || *op.Source != op.Key.Temp() {
		return fmt.Errorf("object %v: source %v must be its temporary object: %w", op.Key, op.Source, ErrInvalid)
	}
	return nil
}
