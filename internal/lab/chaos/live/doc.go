// Package live is the chaos target "running": a lab or Compose project that the user has started and keeps data in.
//
//	Open ──▶ the user confirms ──▶ Up ──▶ Inject, Command ────▶ Mend ──▶ CheckObjects ──▶ Down
//	  │                             │            │                                          │
//	  checks, changes nothing       └────────────┴──▶ journal ◀── Clean, after a crash      removes the pools
//
// Unlike the other targets, it owns nothing but its pools, so it follows three rules:
//
//   - It acts on a process or container only if its data directory has the store id that the monitors list for that
//     daemon. An OSD must also have its address in the osdmap, which rules out a copy of the directory.
//   - Every change is synced to a journal before it is made. The journal is in the user's state directory, because the
//     run's directory may be deleted. Its lock keeps a second run off the cluster, and the run's pools do the same for
//     other users.
//   - It undoes only what the journal lists, and only if nobody else has changed that daemon, flag or weight since.
//
// Files:
//
//	cluster.go                 Cluster: opening, starting and ending a run
//	support.go                 which steps and random faults are allowed
//	preflight.go, room.go      whether the cluster is fit for a run
//	forecast.go, spares.go     whether the steps' conditions can hold on this topology
//	rolling.go                 adapting a rolling restart to the cluster's OSDs
//	postflight.go              whether the cluster is whole again afterwards
//	connect.go                 finding the cluster file, and connecting
//	members.go                 proving which processes belong to the cluster; lab.go and compose.go do so for each kind
//	survey.go                  which scenarios the cluster can run
//	alive.go                   telling the monitors that the run is in progress
//	journal.go                 the journal, its lock, and Clean
//	faults.go                  faults in daemons
//	find.go                    finding the cluster for faults outside a run
//	commands.go                flags and weights
//	pools.go                   the workload's pools
//	objects.go                 verifying the user's objects
package live
