// Package history checks whether the results that clients received are linearizable (Herlihy and Wing, 1990): whether
// all operations could have happened one after another, each at some instant between its start and its completion.
// Porcupine searches for such an order.
//
//	Operation    write, read, append, compare-and-set or remove of one object
//	Outcome      done, rejected because of the object's state (missing, or a compare failed), or unknown
//	Check        checks operations, object by object, and explains any violation
//
// Operations that certainly did not happen, for example because the disk was full or the pool is gone, do not belong in
// a history. Operations that may have happened are Unknown: they may take effect at any time after they started, or
// never.
package history
