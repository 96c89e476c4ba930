// Package realmap translates the maps of a real cluster, usually Ceph's, for the simulator.
//
//	source ──plan 1──▶ map ──plan 2──▶ map      computed as by "zeph whatif"
//	   │ Install         │ Follower.Next  │
//	   ▼                 ▼                ▼
//	 the simulated monitors' maps               the same up sets, with OSDs that really run
//
// New computes the upper row before anything runs, and rejects what the simulator could not finish. Any stage may
// have PGs with too few OSDs. The OSDs that a plan adds run from the start, outside the CRUSH map, so that each plan
// takes effect in a single epoch.
//
// A cluster's data is scaled down by dividing the number of objects in each PG. The objects keep their size.
package realmap
