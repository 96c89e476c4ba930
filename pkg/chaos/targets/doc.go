// Package targets makes and breaks the clusters of real processes that chaos runs use. A Target starts the cluster of a
// scenario, and injects a Fault into one daemon or undoes it. It does not decide which faults strike, or when.
//
//	lab       processes of this machine, on loopback
//	netns     the same, each in a network namespace
//	compose   containers
//
// Files:
//
//	target.go           Target: what every target can do; Open
//	fault.go            Fault, and which targets lack which faults
//	calls.go            calls in parallel, and questions to a cluster
//	cluster_setup.go    settings and pools of a new cluster
//	lab.go, netns.go    processes of this machine; attached.go is for a lab that runs already
//	compose*.go         containers
//	network_fault.go    cuts and delays, for all targets
//	fill.go, rot.go     full disks, damaged blocks
package targets
