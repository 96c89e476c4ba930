package client

import (
	"context"
	"errors"

	"zeph/pkg/wire"
)

// errCorruptRecord is the error that a listing reports for an object whose record is corrupt.
var errCorruptRecord = wire.Damaged.Errorf("its record is corrupt, and no replica can repair it")

// errLostInSnapshot is the error that a listing reports for an object that its snapshot has lost.
var errLostInSnapshot = wire.Damaged.Errorf("the snapshot has lost it, because it was unfound and was given up")

// readHeadToReplace reads the record of an object that is about to be replaced or removed. If the record is corrupt
// beyond repair, it removes the object and sets removed to true. If that object was striped, GC collects its chunks
// later.
func (p Pool) readHeadToReplace(ctx context.Context, name string) (h *head, removed bool, err error) {
	h, _, err = p.readHead(ctx, name)
	if !errors.Is(err, ErrDamaged) {
		return h, false, err
	}
	// The zero version matches only a corrupt object, so this never removes a healthy one. A conflict means that
	// another client has already replaced or removed the object.
	_, _, err = p.write(ctx, name, all(isVersion(Version{}), step(wire.StepRemove)))
	if removed = err == nil; !removed && !isConflict(err) {
		return nil, false, err
	}
	h, _, err = p.readHead(ctx, name)
	return h, removed, err
}

// readHead reads the record of a put's target object. Conditions cannot be checked against a corrupt record, so only an
// unconditional put replaces one.
func (o *PutOptions) readHead(ctx context.Context, p Pool, name string) (h *head, err error) {
	if o.isConditional() {
		h, _, err = p.readHead(ctx, name)
	} else {
		var removed bool
		h, removed, err = p.readHeadToReplace(ctx, name)
		if removed {
			o.lost.note(LostAll)
		}
	}
	return h, err
}

func (o *PutOptions) isConditional() bool { return o.IfAbsent || o.IfExists || o.IfVersion != nil }

// MetadataLoss says what a Put could not keep of a corrupt object, because no replica could read it.
type MetadataLoss uint8

// The losses that a Put reports. The zero value means that nothing was lost.
const (
	LostOmap MetadataLoss = iota + 1 // no longer reported, because Put never discards an omap whose record is intact
	LostAll                          // the attributes and the omap
)

// String describes the loss, or returns "" if there was none.
func (l MetadataLoss) String() string {
	switch l {
	case LostOmap:
		return "the old object's omap was corrupt, and is lost"
	case LostAll:
		return "the old object's record was corrupt, so its attributes and omap are lost"
	}
	return ""
}

// note records a loss. l is nil if the caller replaces the metadata anyway.
func (l *MetadataLoss) note(loss MetadataLoss) {
	if l != nil {
		*l = max(*l, loss)
	}
}
