// Package serve exposes a running cluster's state to browsers and to Prometheus. It is an ordinary client of the
// cluster.
//
//	browsers ──▶ server ──▶ feed ◀── collector ──▶ monitors, OSDs
//
// A single collector polls the monitors, no matter how many browsers are connected. It polls only on demand: twice a
// second while the web UI is open, and otherwise when a request needs fresher data. The feed keeps the most recent
// frames (snapshots of the cluster). Each browser reads the frames at its own pace, and a browser that falls behind
// skips some of them.
//
// The server acts with its own key, so it acts only for the owner, whose requests carry the token from the owner's link.
// Everybody else is a visitor, who must learn no object's name or data. Commands, health checks and log lines reach
// visitors only if they are listed as public.
//
// # Files
//
//	server.go     Server: the endpoints
//	owner.go      tells the owner from visitors
//	visitor.go    what visitors see of health and the log
//	memory.go     limits on the memory of requests and responses
//	transfers.go  limits on uploads and downloads
//	collector.go  polls the cluster and builds frames
//	feed.go       the newest frames and log lines, and their readers
//	events.go     frames as server-sent events
//	ask.go        read-only commands
//	raft.go       the monitors' Raft
//	quorum.go     what the web UI says while the monitors have no leader
//	do.go         steps taken in the web UI: operator commands, and growth and faults in a lab
//	load.go       the load that the web UI can start
//	replay.go     records these steps, and exports them as a scenario
//	replay_steps.go the steps that repeat the history of the cluster's faults
//	replay_shape.go the cluster on which that scenario starts
//	objects.go    the placement of objects, and access to a lab's objects
//	objects_list.go lists a pool without waiting for its blocked PGs
//	objects_limits.go the turns and memory of requests for objects
//	truth.go      the actual state of a lab's processes, regardless of what the monitors know
//	faults.go     the injected faults, and what they imply for the daemons; the services of Compose
package serve
