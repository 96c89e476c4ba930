package store

import (
	"errors"
	"fmt"

	"zeph/pkg/osdmap"
)

// Sentinel errors. Every error except ErrDead means that the operation had no effect.
var (
	ErrNotFound = errors.New("not found")           // the object or PG does not exist
	ErrFull     = errors.New("store is full")       // only operations that need no more space are accepted
	ErrTooBig   = errors.New("beyond a limit")      // retrying will not help
	ErrBusy     = errors.New("store queue is full") // retry after a pending transaction completes
	// Only the Reader from Store.Cached returns ErrUncached; repeat the call on the Store itself.
	ErrUncached = errors.New("the disk is needed")
	ErrInvalid  = errors.New("invalid operation")                // a bug in the caller
	ErrConflict = errors.New("conflicts with the store's state") // such as a missing PG, or log entries out of order
	// The store has failed or been closed. Transactions that were pending may or may not be durable.
	ErrDead = errors.New("store is dead")
)

// CorruptError reports corrupt data or metadata. The store returns no bytes from the corrupt part.
type CorruptError struct {
	Part Part
	Key  Key         // the affected object; unset if the corruption is in PG metadata
	PG   osdmap.PGID // the affected PG; unset if the corruption is in an object
	Off  uint64      // for PartData: offset of the corrupt blocks in the object
	Len  uint64      // for PartData: length of the corrupt blocks, in bytes
	Why  string      // the check that failed, for logging

	// Unlocated is set for PartOmap if entries are missing at an unknown position, so that no range of the omap is
	// known to be complete.
	Unlocated bool
}

// Error describes the corrupt part.
func (e *CorruptError) Error() string {
	switch e.Part {
	case PartData:
		return fmt.Sprintf("object %v: bytes %d to %d are corrupt: %s", e.Key, e.Off, e.Off+e.Len, e.Why)
	case PartObject, PartOmap:
		return fmt.Sprintf("object %v: its %v is corrupt: %s", e.Key, e.Part, e.Why)
	case PartIndex:
		return fmt.Sprintf("the %v is corrupt: %s", e.Part, e.Why)
	}
	return fmt.Sprintf("pg %v: its %v is corrupt: %s", e.PG, e.Part, e.Why)
}

// Part identifies which part of an object or PG is corrupt.
type Part uint8

// Parts of objects and PGs.
const (
	PartData   Part = iota + 1 // blocks of an object's data
	PartObject                 // an object's record: size, version, attributes
	PartOmap                   // an entry in an object's omap
	PartPG                     // a PG's record: info, statistics
	PartLog                    // an entry of a PG's log
	PartRows                   // one of the PG's own key-value pairs
	PartIndex                  // the index that locates everything else
)

// String returns the name of the part.
func (p Part) String() string {
	switch p {
	case PartData:
		return "data"
	case PartObject:
		return "record"
	case PartOmap:
		return "omap"
	case PartPG:
		return "record"
	case PartLog:
		return "log"
	case PartRows:
		return "rows"
	case PartIndex:
		return "index"
	}
	return fmt.Sprintf("part %d", uint8(p))
}
