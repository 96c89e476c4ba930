// Package mem implements an in-memory store. The simulator uses it as its disk, as do tests that do not need a real
// one.
//
// The store does nothing in the background. By default, a transaction is durable and done has been called by the time
// Submit returns. With Config.Stepped, a transaction stays pending until Commit makes it durable, Crash loses it, or
// Fail leaves its outcome unknown. This lets the caller control how long the disk takes, what survives a power failure
// and when the disk fails. The Damage methods inject corruption.
//
// Unlike other stores, it is not safe for concurrent use. It is deterministic, because it neither iterates over maps
// nor reads a clock.
//
// The package consists of these files:
//
//   - mem.go, apply.go: the Store, and how it applies transactions
//   - object.go, pg.go, sorted.go: the data
//   - filler.go: large data that takes no memory
//   - keep.go, share.go: kept writes, object clones, and the space that they share
//   - versions.go, split.go: an object's earlier versions, for checkers; PG splits
//   - read.go, verify.go: reads and checks
//   - fault.go, rot.go, clone.go: crashes, failures, corruption and copies of the store
package mem
