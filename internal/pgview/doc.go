// Package pgview describes what the web UI shows when it follows one PG message by message. The simulator fills in a
// Tape, and the web UI plays it:
//
//	instants   ●──────●────●─────────●──────●     each has a Snapshot, if anything in it has changed
//	messages   ├─ write ─▶│
//	                  ├─ sub-write ─▶│            each is an Envelope, from the time it is sent until it arrives or is lost
//
// Times are in microseconds since the clients started, rounded up. Like a frame, a tape may change in any release.
package pgview
