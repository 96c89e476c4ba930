// Package store defines the contract of an OSD's local store, and does no I/O itself. Package store/mem implements it
// in memory and store/disk on disk, and storetest checks both against the contract.
//
//	pool 0            the OSD's own metadata: osdmaps by epoch, and the gids that it has used; temporary objects
//	pool 1, 2, …      objects: bytes, attributes, an omap of key-value pairs, version, time
//	   └─ PG 1.0      owns a span of its pool's hashes; has
//	                     an info     opaque bytes
//	                     a log       entries by version, in order
//	                     rows        sorted key-value pairs: missing objects, request results
//	                     statistics  updated by the store in every transaction
//
// # Writing
//
// Every change is part of a transaction. A Txn is plain data, a list of Ops, built by one goroutine. From Submit until
// its outcome is delivered, the store owns the Txn and all the bytes that it references.
//
// Submit queues the transaction and never blocks. If it returns an error, the transaction has had no effect and never
// will: ErrBusy (the queue is full; retry after the next outcome), ErrFull, ErrTooBig, ErrInvalid or ErrDead. Otherwise
// the store later calls done exactly once, in submission order, with one of these:
//
//	nil          the transaction is durable and visible to every read
//	ErrConflict  it conflicts with the store's state; none of it was applied, and
//	             later transactions are not affected, unless they share its Chain
//	ErrTooBig    an object would have exceeded a limit; otherwise the same as ErrConflict
//	ErrDead      the store has failed; the outcome is unknown until it is reopened
//
// A transaction is atomic, and transactions become durable in order. After a crash the store contains a prefix of the
// submitted transactions, including at least those for which done(nil) was called.
//
// # Reading
//
// A read sees a prefix of the submitted transactions, and never part of a transaction. It sees every transaction for
// which done(nil) was called before the read started, and none that a crash could still undo. (It may see a transaction
// shortly before done is called.) A crash therefore never invalidates a reply that was based on a read. These
// guarantees are easy to provide with group commit: bbolt exposes its last commit, and an engine with a write-ahead log
// exposes what it has synced. Reads do not see pending writes, so a caller that orders writes must track the pending
// ones itself.
//
// Results are plain values. They share no memory with the store, and the caller may keep them. Listings are paginated.
// A page has at most the requested number of items, or fewer if they are large, and comes with a flag that says whether
// more follow.
//
// # Order
//
// Within a pool, objects are ordered by bit-reversed hash, then namespace, name and clone. The order is the same on
// every OSD, so two OSDs can be compared in a single merge pass. The objects of a PG are contiguous (see Span).
// Splitting a PG divides its span in two without moving any objects.
//
// # Kept writes and clones
//
// Erasure-coded pools must be able to undo a write that reached too few shards, so Txn.Keep retains the state that a
// transaction overwrites until Txn.Undo or Txn.Settle is applied. Snapshots preserve an object's old state as a clone;
// see Txn.Clone. Neither copies data: an object, its clones and their kept writes share the blocks that they have in
// common. A shared block is stored only once, so its corruption affects all of them. Txn.Deduplicate restores
// the sharing among objects that were written separately.
//
// # Corruption
//
// The store verifies every byte that it reads. Corrupt data yields a *CorruptError, never wrong bytes, and everything
// else stays readable. Corruption persists until the corrupt part is replaced. To clear it, overwrite the whole data
// block (BlockSize bytes), set or delete the omap entry, or remove the object if its record is corrupt. Other
// operations on a corrupt object succeed and leave it corrupt, because a replica must not reject a write that the
// primary has already accepted.
//
// A store that has failed to write or sync is dead: every call returns ErrDead, and the state on disk is unknown until
// a new process opens the store. Retrying is unsafe, because a sync that follows a failed sync may succeed without
// writing anything, as Ceph and PostgreSQL both discovered. The error also wraps the cause of death, which may be a
// *CorruptError about something other than what was read, so check for ErrDead first.
//
// # Files
//
//   - store.go, txn.go, op.go, object.go: the Store interface, transactions, and what they contain
//   - key.go, span.go, version.go, attr.go, page.go, digest.go: keys, PGs, versions and listings
//   - keep.go, clone.go, temp.go: kept writes, clones and temporary objects
//   - split.go: PG splits
//   - omapsize.go: the size of an omap
//   - locate.go, sample.go, once.go: what only a store on a disk can do. A wrapper does not inherit these interfaces
//     by embedding a Reader, because they would bypass its Read
//   - errors.go, limits.go, check.go, against.go, chain.go: errors, and transaction validation
package store
