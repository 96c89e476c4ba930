// Package fallback decides what an object falls back to when no OSD has the version that the log requires (protocol
// 5.17). It is a pure function from evidence to a decision:
//
//	each OSD's Testimony ─┐              ┌─▶ Wait      an OSD that may have more to say is down
//	the object's history  ├─▶ Decide ────┼─▶ Restore   a copy that includes every acknowledged write
//	the PG's intervals   ─┘              ├─▶ Remove    likewise, for a removal
//	                                     └─▶ Ask       only an operator may give up the version
//
// The rule rests on one fact. A write starts only when every member has the object, and is acknowledged only when every
// member has the write. A sound disk keeps it until a later write or removal replaces it. So as long as each interval had
// a sound member, the newest state that the members still have includes every acknowledged write.
//
// The tests run Decide on every state of a small model of the protocol; see README.md.
package fallback
