package core

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Submit passes a transaction to the store. It completes with Durable. Transactions become durable in submission order;
// the runtime queues them while the store is busy.
type Submit struct {
	Token Token
	Txn   *store.Txn // the core must not modify it until Durable arrives
}

// Durable completes a Submit. If Err is set, the transaction had no effect, unless the error is store.ErrDead, in which
// case the outcome is unknown.
type Durable struct {
	Token Token
	Err   error
	Took  wire.Micros // measured duration; see Measure
}

// Read runs Do on the store. Do runs on another goroutine, possibly much later, and may be rerun under memory pressure,
// so it may use only the reader and immutable values. Read completes with ReadDone.
type Read struct {
	Token Token
	Do    func(store.Reader) any

	// Client is set if the data will be sent to a client. Such reads have their own memory budget, because a slow
	// client can hold their memory for a long time.
	Client bool

	// For is the client's request whose reply will carry the data, so that a fast client need not wait for slow ones.
	// It is 0 if the data goes to an OSD first.
	For Request

	// MaySkip lets the runtime complete the read with Skipped if it has no room for the reply to For.
	MaySkip bool
	// IsPage is set if the result is usually small, but may be large without being object data, as a listing is.
	IsPage bool
	// Locked is the object whose lock the core holds for a read with MaySkip, or nil; see Hurry.
	Locked *store.Key
}

// Hurry says that a write is waiting for an object's lock. The reads that hold the lock must not wait for room for their
// replies any longer, so the runtime either runs or skips them.
type Hurry struct{ Locked store.Key }

// Skipped is the result of a Read that did not run; see Read.MaySkip. The core should reply with wire.Busy.
type Skipped struct{}

// Sized is a result of Read.Do that reports its size, so that a runtime can bound the results that await the core.
type Sized interface {
	// Bytes returns the approximate memory of the result.
	Bytes() int
}

// Extender allocates read buffers within a memory limit. If a runtime limits the memory of reads, the store.Reader that
// it passes to Read.Do implements this interface. Do uses it for data that it computes rather than reads from the
// store.
type Extender interface {
	// Extend lengthens dst by n bytes with undefined contents. If it fails, the runtime reruns Do later.
	Extend(dst []byte, n int) ([]byte, error)
}

// ReadDone completes a Read. Result is the value that Do returned. If the store has died, the runtime stops instead, so
// a core never has to tell store.ErrDead from the errors of what it reads.
type ReadDone struct {
	Token  Token
	Result any
	Took   wire.Micros // measured duration; see Measure
}

// StoreStats is an event that carries the store's statistics. It is delivered at startup and after changes.
type StoreStats struct {
	store.Stats
}
