// Package consensus is the monitors' replicated log: hashicorp/raft over the messenger, with a custom log store. No
// other package imports raft.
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
// Package core defines the guarantees of Propose, Barrier and Applied, and package logtest checks this log and every
// model of it against them. The log adds the following safeguards to raft, which docs/decisions/0004-raft.md explains:
//
//   - A member whose disk hangs goes silent. While a write takes longer than HangAfter, it sends and accepts nothing,
//     so that the others elect a new leader. After ExitAfter, Run returns ErrDisk.
//   - A member whose disk fails does the same, but without any delay. The error is hidden from raft, which would panic.
//   - A member whose disk is full uses up its preallocated space, and then stays silent until space is freed.
//   - A vote is cast for an id, not for an address. The id consists of a name and a store, so a monitor that has lost
//     its store is a different member.
//   - Pipelining, VerifyLeader and the last-contact time are not used.
//
// The bulk payload of a LogCall is a raft request or a chunk of a snapshot, and the bulk payload of a LogReply is the
// response. Integers are big-endian, and byte strings have a four-byte length prefix:
//
//	every request    version u8, id bytes, address bytes (of the sender), term u64
//	append           previous index u64, its term u64, commit index u64, entries u32, then each:
//	                 index u64, term u64, type u8, appended at i64 (ns), data bytes
//	vote, pre-vote   last index u64, last term u64, transfer u8 (0 or 1)
//	timeout now      nothing more
//	identify         nothing more; the response carries the responding member's id
//	origin           nothing more; the response is version, id, address, term 0, then the origin as stored
//	snapshot (Body)  last index u64, last term u64, configuration index u64, size u64, configuration bytes
//	every response   version u8, id bytes, address bytes, term u64, success u8, last index u64, no backoff u8
//
// The files:
//
//   - node.go, config.go: the Node, from Open to the return of Run
//   - propose.go, barrier.go, members.go, queue.go: proposals, barriers, membership changes, and events for the core
//   - fsm.go, snapshots.go: the state machine and its snapshots
//   - logstore.go, openlog.go, bounds.go, row.go, stable.go: the log on disk
//   - writetimer.go, lock.go: detecting a hung disk, and locking the directory
//   - space.go, unsaved.go: a full disk
//   - transport.go, serve.go, codec.go, peer.go: outgoing and incoming calls, and their encoding
//   - make.go, origin.go, newlog.go, prepare.go: new directories, who may vote in a new log, and repairs at startup
//   - identify.go, excluded.go, recover.go: identifying the member at an address, and recovering from the loss of a
//     majority
//   - logger.go: raft's own log lines
package consensus
