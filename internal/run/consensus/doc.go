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
// model of it against them. The log adds the following safeguards to raft (see also docs/design/monitors.md):
//
//   - A member whose disk hangs goes silent. While a write takes longer than HangAfter, it sends and accepts nothing,
//     so that the others elect a new leader. After ExitAfter, Run returns ErrDisk, unless WaitForDisk is set.
//   - If the other members' disks are slow too, it waits longer before it goes silent, and elections get more time.
//   - A member whose disk fails goes silent at once. The error is hidden from raft, which would panic.
//   - A member whose disk is full uses up its preallocated space, and then stays silent until space is freed.
//   - A vote is cast for an id, not for an address. The id consists of a name and a store, so a monitor that has lost
//     its store is a different member.
//
// # Pitfalls of raft v1.8.0
//
// Most of these are undocumented, so recheck them before upgrading the library.
//
//   - Pipelining can block a follower forever (hashicorp/raft#612), so it is off.
//   - Heartbeats that bypass the main loop race with it, and can lead to two leaders in one term. They are queued.
//   - The leader's lease cannot be changed at run time, so a member that is writing acknowledges heartbeats itself.
//   - VerifyLeader and the last-contact time count replies to messages sent before a read arrived. Reads use a barrier.
//   - A leader with a hung disk keeps sending heartbeats (#503), and errors of the log store make raft panic or treat
//     an unknown outcome as a failure. The safeguards above cover both.
//   - With RestoreCommittedLogs, NewRaft can miss the current configuration, and deadlocks on more than 128 batches.
//     prepare.go writes a snapshot first.
//   - A failed append makes the leader back off for up to 10 s, so it is reported only when the member responds again.
//   - AddVoter grants the vote at once, whatever its comment says. catchup.go first waits for the member's log.
//   - A transfer to a member that is down blocks proposals. Only a member that has just responded is chosen.
//   - A vote is stored as an address, which a replacement can reuse, so the address includes the server id.
//   - Raft panics on malformed messages, and counts one error text as a granted pre-vote. Messages are validated, and
//     the errors of peers are rewritten.
//   - Raft looks for the entry before an append in the log but not in the snapshot, and reads entries that it has
//     deleted for a snapshot. The log store returns placeholders for both.
//   - Raft installs a snapshot even if it is out of date. Such a snapshot is only acknowledged.
//   - A snapshot is sent only if the log is missing an entry, so a log that was recovered at index 1 hides that entry.
//   - If every address has changed, no leader can update the configuration, so other addresses are accepted too.
//   - The main loop blocks while it reads a snapshot, so incoming ones are spooled to a file.
//   - Shutdown abandons proposals, so the transport stops first, and the leader fails them as it steps down.
//   - Raft explains timeouts, refused votes and stepping down only in log lines, so the record matches on their text.
//   - Raft's snapshot store does not checksum its metadata, nor raft-boltdb its entries. Neither is used.
//
// # Encoding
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
//	disk             only leader u8 (0 or 1); the response is id bytes, latest and sustained write time u64 (ns)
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
//   - slowdisk.go: comparing the members' disks, and fitting the timeouts to them
//   - space.go, unsaved.go: a full disk
//   - transport.go, serve.go, codec.go, peer.go: outgoing and incoming calls, and their encoding
//   - idle.go: fewer heartbeats while there is nothing to append
//   - make.go, origin.go, newlog.go, prepare.go: new directories, who may vote in a new log, and repairs at startup
//   - identify.go, excluded.go, recover.go: identifying the member at an address, and recovering from the loss of a
//     majority
//   - logid.go: rejecting calls from a log that was founded separately
//   - logger.go: raft's own log lines
//   - record.go: the bounded record that Inspect returns; record_store.go, record_calls.go and record_raft.go fill it
//     from what is stored, from what is sent and received, and from raft's observations and log lines
package consensus
