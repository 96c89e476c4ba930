// Package targets starts the clusters of real processes that chaos runs use, and injects faults into them. A Target
// starts a scenario's cluster, and injects a Fault into one daemon or undoes it. The caller decides which faults to
// inject, and when.
//
//	lab       local processes on loopback
//	netns     the same, each in a network namespace
//	compose   containers
//
// Files:
//
//	target.go           the Target interface and Open
//	fault.go            Fault, and which faults each target does not support
//	calls.go            parallel calls, and cluster queries
//	cluster_setup.go    settings and pools of a new cluster
//	lab.go, netns.go    local processes; attached.go wraps an already running lab
//	lab_gate.go         a lab's partitions and delays without a packet filter
//	compose*.go         containers
//	network_fault.go    partitions and delays, for all targets
//	fill.go, rot.go     full disks, corrupt blocks
package targets
