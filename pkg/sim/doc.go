// Package sim simulates whole clusters in virtual time. It runs the cores of monitors, OSDs and clients exactly as they
// are shipped, with models of links, disks, clocks and the replicated log around them.
//
//	World   one queue of events, ordered by time and insertion; one seed; a trace with a line for each event
//	Node    a machine: a clock that drifts, a disk, and a process that can crash, pause or hang
//	links   sessions by class: messages in order; resets at any point, silent cuts, refused connections
//	disk    transactions that arrive during one commit make up the next; a crash keeps a prefix of what is not durable
//	Log     one order of commands for all members, and no more promises than hashicorp/raft keeps
//
// A Cluster runs in the world. Random faults and the steps of a scenario disturb it, and clients use it. Judges check the
// histories of the clients, invariants at every virtual second, and the state at the end. Run does all of this for one
// seed.
//
// The same seed gives the same run, byte for byte, which World.Hash shows. So this package reads no clock, starts no
// goroutine, and iterates over no map where the order matters. Random generators are split by name: one more draw for a
// disk does not change the numbers of the links.
//
// Comments name rules by their number: I1 is in docs/internals/invariants.md, H1 in docs/internals/hazards.md, R1 in docs/experiment/faults.md, and
// "protocol 5.3" in docs/internals/protocol.md.
//
// Files:
//
//	run.go, settings.go              options, what is drawn by seed, the order of a run, its report
//	world.go, queue.go, clock.go     virtual time
//	node.go, disk.go, log.go         machines, their disks, and the replicated log of the monitors
//	link.go, session.go, message.go  connections; index.go finds them
//	link_faults.go, queue_full.go    what may happen to messages
//	overlap.go                       several faults on one link or node, each with its own end
//	cluster.go, pools.go             the cluster; pg_state.go has the state of its placement groups
//	client.go, op.go, commands.go    operations of clients, and commands of operators
//	keys.go, tenants.go              how nodes prove who they are; clients with few permissions
//	strike.go, faults.go, faults_*   random faults: when they strike, and what each kind does
//	timeline.go, step.go             steps of scenarios; selectors.go finds the nodes that they act on
//	conditions.go                    the state that conditions of scenarios see, and the check of claims
//	budget.go, stale_disk.go         how much may be destroyed; excess.go handles the case that it was more
//	lost.go                          disks that steps destroy, and the writes that only they had
//	judge*.go, reached.go            judges, and rare states that runs should reach
//	story.go                         what happened, for people
//	live.go, live_step.go            runs that a person watches, and takes steps in
//	frame*.go, recording.go          what the page shows of a run
//	shrink.go, try.go                makes a failing run smaller
//	trace*.go                        the trace, its hash, and diagrams of it
package sim
