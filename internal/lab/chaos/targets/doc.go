// Package targets starts the clusters of real processes that chaos runs use. A Target is a deployment.Deployment that
// can also create and remove a scenario's cluster, and that adds the faults which reconfigure a daemon. The caller
// decides which faults to inject, and when.
//
//	lab       local processes on loopback
//	netns     the same, each in a network namespace
//	compose   containers
//
// Files:
//
//	target.go           the Target interface and Open
//	fault.go            which faults each target does not support
//	calls.go, roster.go parallel calls, and cluster queries
//	cluster_setup.go    settings and pools of a new cluster
//	lab.go, netns.go    local processes
//	lab_gate.go         a lab's partitions and delays without a packet filter
//	compose*.go         containers
//	fill.go             full disks
package targets
