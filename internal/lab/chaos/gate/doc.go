// Package gate injects partitions and delays through the gates of a cluster's daemons; see zeph/internal/net/cutgate.
//
// A lab's rules are in a directory on this machine. A Compose project's are in a volume, which this process changes
// through a helper in one of the project's containers:
//
//	Lease ──▶ Rules ──┬── cutgate.Dir
//	                  └── Remote ── docker exec ──▶ zeph chaos gate: Serve ──▶ cutgate.Dir
package gate
