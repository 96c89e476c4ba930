// Package deployment injects faults into the daemons of a lab or a Compose project, and undoes them. The commands, the
// web UI's buttons and chaos runs all go through it, and it keeps the cluster's list of faults, a fault.Dir.
//
//	Start, Heal, Lease ─┬─▶ partitions and delays: the list itself, which the daemons' gates obey
//	                    └─▶ Deployment ─┬─ Lab       signals, strace, the packet filter
//	                                    └─ Compose   the container engine
//
// A Compose project's list is in a volume, which the host changes through a helper in one of the project's containers:
//
//	Remote ── docker exec ──▶ zeph chaos gate: Serve ──▶ fault.Dir
//
// Nothing here asks the monitors, so it works without a quorum.
package deployment
