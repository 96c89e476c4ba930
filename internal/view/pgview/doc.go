// Package pgview describes what the web UI shows when it follows one PG message by message. The simulator fills in a
// Tape, and the web UI plays it:
//
//	instants   ●──────●────●─────────●──────●     each has a Snapshot, if anything in it has changed
//	messages   ├─ write ─▶│
//	                  ├─ sub-write ─▶│            each is an Envelope, from the time it is sent until it arrives or is lost
//
// A tape can also follow all PGs of a small cluster. It then has only their placement, the size of each replica, and the
// messages that carry objects.
//
// Times are in microseconds since the clients started, rounded up. Like a frame, a tape may change in any release.
package pgview
