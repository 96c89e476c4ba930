// Package consensus is the replicated log of the monitors: hashicorp/raft over the messenger, with
// a log store of its own. No other package imports raft.
//
//	core's effects                                          core's events
//	Propose, Barrier, ChangeMembers                         Leading, Applied, Proposed, Members
//	       │                                                        ▲
//	       ▼                                                        │ one queue, in order
//	  ┌── Node ─────────────────────────────────────────────────────┴──┐
//	  │  proposals ──► raft ──► machine (core.Machine: commands → state)│
//	  │                 │ ▲                                            │
//	  │   logStore ◄────┤ │      snapshots ◄── state                   │
//	  │   (bbolt)       ▼ │      (a file each)                         │
//	  └────────────── transport ───────────────────────────────────────┘
//	         Caller: LogCall out      Serve: LogCall in
//
// Package core defines what Propose, Barrier and Applied promise. Package logtest tests this log,
// and each model of it, against that. The log is more careful than raft alone in these ways, which
// docs/decisions/0004-raft.md explains:
//
//   - A member whose disk hangs becomes silent. While a write takes longer than HangAfter, it
//     sends nothing and accepts nothing, so that the others elect a leader. After ExitAfter, Run
//     ends with ErrDisk.
//   - A member whose disk fails does the same at once. Raft does not get the error, because it
//     would panic.
//   - A member whose disk is full uses preallocated space, and then stays silent until there is more.
//   - A vote is for an id, not for an address. The id consists of a name and a store, so a monitor
//     that has lost its store is another member.
//   - Pipelining, VerifyLeader and the time of the last contact are not used.
//
// The bulk part of a LogCall is a request, or a part of a snapshot. That of a LogReply is the
// answer. Integers are big-endian. Byte strings have a length of four bytes in front:
//
//	every request    version u8, id bytes, address bytes (of the sender), term u64
//	append           previous index u64, its term u64, commit index u64, entries u32, then each:
//	                 index u64, term u64, type u8, appended at i64 (ns), data bytes
//	vote, pre-vote   last index u64, last term u64, transfer u8 (0 or 1)
//	timeout now      nothing more
//	identify         nothing more; the answer contains the id of the member that answers
//	origin           nothing more; the answer is version, id, address, term 0, then the origin as stored
//	snapshot (Body)  last index u64, last term u64, configuration index u64, size u64, configuration bytes
//	every answer     version u8, id bytes, address bytes, term u64, success u8, last index u64, no backoff u8
//
// The files:
//
//   - node.go, config.go: the Node, from Open to the end of Run
//   - propose.go, barrier.go, members.go, queue.go: proposals, barriers, changes of the members,
//     and events for the core
//   - fsm.go, snapshots.go: the state that the entries lead to, and its snapshots
//   - logstore.go, openlog.go, bounds.go, row.go, stable.go: the log on disk
//   - writetimer.go, lock.go: a disk that hangs, and a folder that is in use
//   - space.go, unsaved.go: a full disk
//   - transport.go, serve.go, codec.go, peer.go: calls to other members, calls from them, and
//     their format
//   - make.go, origin.go, newlog.go, prepare.go: new folders, which members may vote in a new
//     log, and what a start corrects
//   - identify.go, excluded.go, recover.go: which member answers at an address, and the
//     loss of a majority
//   - logger.go: raft's own log lines
package consensus
