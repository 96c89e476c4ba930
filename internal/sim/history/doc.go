// Package history checks whether the results that clients received are linearizable (Herlihy and Wing, 1990): whether
// all operations could have happened one after another, each at some instant between its start and its completion.
// Porcupine searches for such an order.
//
//	Operation    write, read, append, compare-and-set or remove of one object
//	Outcome      done, rejected because of the object's state (missing, or a compare failed), or unknown
//	Check        checks operations, object by object, and explains any violation
//
// Operations that definitely had no effect, for example because the disk was full or the pool was deleted, must be left
// out of a history. Operations that may have had an effect are Unknown: they may take effect at any time after they
// started, or never.
package history
