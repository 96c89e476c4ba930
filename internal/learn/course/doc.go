// Package course serves the simulator's lessons from the web UI of a real cluster, without putting that web UI at risk.
//
//	browser ──▶ zeph serve ──▶ Proxy ── loopback ──▶ child process: Serve ──▶ one play.Engine for each tab
//
// A visitor can submit any scenario, and Go cannot limit the memory or CPU time of a goroutine. The simulations
// therefore run in a child process, which has one CPU at a low priority and, on Linux, a hard memory limit. It is told
// nothing about the cluster.
//
// The first request starts the child. It exits when its parent does, when nobody has used it for an hour, or when a run
// exceeds its limits. All runs in progress are then lost, and the next request starts a new child.
package course
