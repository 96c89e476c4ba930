// Package targets creates and breaks the clusters of real processes that chaos runs use. A Target starts the cluster of
// a scenario, and injects a Fault into one daemon or undoes it. It does not decide which faults to inject, or when.
//
//	lab       processes of this machine, on loopback
//	netns     the same, each in a network namespace
//	compose   containers
//
// Files:
//
//	target.go           Target: what every target can do; Open
//	fault.go            Fault, and which faults each target does not support
//	calls.go            parallel calls, and cluster queries
//	cluster_setup.go    settings and pools of a new cluster
//	lab.go, netns.go    processes of this machine; attached.go is for a lab that is already running
//	compose*.go         containers
//	network_fault.go    partitions and delays, for all targets
//	fill.go, rot.go     full disks, corrupt blocks
package targets
