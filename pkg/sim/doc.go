// Package sim simulates whole clusters in virtual time. It runs the unmodified cores of monitors, OSDs and clients
// against models of the network, disks, clocks and the replicated log.
//
//	World   one seed and one event queue, ordered by time and then by insertion; traces every event
//	Node    a machine with a drifting clock, a disk, and a process that can crash, pause or hang
//	links   one ordered session per message class; subject to resets, silent partitions and refused connections
//	disk    group commit; a crash keeps a random prefix of the transactions that are not yet durable
//	Log     a total order of commands for all members, with no stronger guarantees than hashicorp/raft gives
//
// A Cluster runs inside a World. Clients issue operations while random faults and a scenario's steps are injected.
// Checkers (the functions whose names start with "judge") verify the clients' histories and the final state, and check
// the invariants at least once per virtual second. Run does all of this for one seed.
//
// The same seed produces the same run, byte for byte, which World.Hash can verify. To keep runs deterministic, the
// package never reads a real clock, starts a goroutine, or iterates over a map where order matters. Each component has
// its own random generator, derived from the seed and a name, so that consuming an extra random number for a disk does
// not change the numbers used for the links.
//
// Comments name rules by their number: I1 is in docs/internals/invariants.md, H1 in scripts/mutants/hazards.md, R1 in
// docs/experiment/faults.md, and "protocol 5.3" in docs/internals/protocol.md.
//
// Files:
//
//	run.go, settings*.go             options, randomized settings, the phases of a run, its report
//	world.go, queue.go, clock.go     virtual time
//	node.go, disk.go, log.go         machines, their disks, and the monitors' replicated log
//	link.go, session.go, message.go  connections; index.go looks them up
//	link_faults.go, queue_full.go    network faults
//	zones.go, phases.go              zones and their faults; latency, stalls and recovery traffic in runs with zones
//	overlap.go                       overlapping faults on one link or node, which end independently
//	cluster.go, pools.go             the cluster; pg_state.go reports the state of its placement groups
//	spans.go                         PGs that splits create, and replicas that have not split yet
//	client.go, op.go, commands.go    client operations and operator commands
//	client_erasure.go, coder.go      operations on erasure pools; the checkers' own erasure coder
//	keys.go, tenants.go              authentication; clients with restricted caps
//	watchers.go                      clients that watch and notify, and their checkers
//	strike.go, faults.go, faults_*   random faults: when they are injected and what each kind does
//	experiment.go, gauge.go          runs with hardware or data: their checks, progress and end; their measurements
//	hardware*.go                     messages, commits and reads on the resource model (pkg/sim/internal/resource)
//	load.go                          preloaded objects and requests of true sizes, and their checkers
//	timeline.go, step.go             scenario steps; selectors.go finds the nodes that they act on
//	conditions.go                    evaluation of a scenario's conditions and claims
//	limits.go                        scaled-down limits, their checkers, and rejected transactions
//	budget.go, excess.go             the fault budget, and runs that exceed it
//	lost.go                          destroyed disks and OSDs, and the writes lost beyond the budget
//	operator.go                      the operator who follows health's advice after a disk fault
//	judge*.go, reached.go            checkers, and the rare states that runs should reach
//	story.go                         a human-readable account of the run
//	live.go, live_step.go            interactive runs
//	live_objects.go, live_writes.go  objects in an interactive run: reading and storing them, and timing their writes
//	frame*.go, recording.go          snapshots of a run for the web UI
//	shrink.go, try.go                minimization of failing runs
//	trace*.go                        the trace, its hash, and sequence diagrams
package sim
