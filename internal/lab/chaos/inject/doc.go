// Package inject starts and ends faults in a running lab or Compose project, for the commands and the web UI. It keeps
// the cluster's list of faults, a cutgate.Dir, which chaos runs also write to.
//
//	Injector ─┬─▶ partitions and delays: the list itself, which the daemons' gates obey
//	          └─▶ processes and disks ─┬─ a lab: lab.Lab.Inject
//	                                   ├─ a Compose project, from the host: the container engine
//	                                   └─ inside a container: not possible
//
// Nothing here asks the monitors, so it works without a quorum.
package inject
