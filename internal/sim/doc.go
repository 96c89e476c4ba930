// Package sim simulates whole clusters in virtual time. It runs the unmodified cores of monitors, OSDs and clients
// against models of the network, disks, clocks and the replicated log.
//
//	World   one seed and one event queue, ordered by time and then by insertion; traces every event
//	Node    a machine with a drifting clock, a disk, and a process that can crash, pause or hang
//	links   one ordered session per message class; subject to resets, silent partitions and refused connections
//	disk    group commit; a crash keeps a random prefix of the transactions that are not yet durable
//	Log     a total order of commands for all members, with no stronger guarantees than hashicorp/raft gives
//
// Run simulates one seed: clients issue operations while random faults and a scenario's steps are injected, and
// checkers verify the invariants, the clients' history and the final state. Running takes a run through these phases.
// It is made of parts, each of which holds only parts that are listed below it; parts.go wires them together.
//
//	timeline   executes a scenario's steps, each with a stepRun; narrator and gauge observe the run
//	settling   checks how the cluster comes to rest after those steps, if the scenario asks for it
//	policyHost connects a user's policy to the cluster, through a client of its own
//	injector   schedules the random faults; faultFuncs has one function for each kind
//	operator   sends commands, replaces disks, and follows the advice of "zeph health"
//	clientSet  the applications: readers, writers, watchers, tenants, and the clients that list and take snapshots
//	checkers   one type for each family of invariants
//	findings   the violations
//	budget     the disk faults so far, and the objects that may therefore lose writes
//	ledger     what the clients have done, and what the cluster has promised them
//	Cluster    the monitors and OSDs in a World, with their pools and PGs
//
// The same seed produces the same run, byte for byte, which World.Hash can verify. To keep runs deterministic, the
// package never reads a real clock, starts a goroutine, or iterates over a map where order matters. Each component has
// its own random generator, derived from the seed and a name. Delays come from a hash of the seed, the virtual time and
// the node or link, so one more message or disk access changes no other delay.
//
// Comments name rules by their number: I1 is in docs/internals/invariants.md, H1 in test/mutants/hazards.md, and
// "protocol 5.3" in docs/internals/protocol.md.
package sim
