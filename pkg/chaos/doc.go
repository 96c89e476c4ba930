// Package chaos runs scenarios on clusters of real processes, and judges the answers that clients received.
//
// A run creates a cluster, lets clients use it and records their operations. Meanwhile it takes the scenario's steps and
// injects random faults. Then it undoes everything, waits until the cluster has healed, reads every object once more, and
// judges the record. The record stays in the run's folder, and can be judged again.
//
// This package has the order of a run. Each of its parts is a package, which imports only those below it in this list:
//
//	verdict    judges a record
//	faults     takes the steps, injects random faults, and undoes them
//	watch      polls the cluster's state
//	workload   the clients and their operations
//	record     the files of a run's folder
//	targets    the clusters: a lab, network namespaces, containers
//
// Files:
//
//	run.go       Run: the phases of a run, from creating the cluster to the report
//	scrub.go     the last phase, which compares all copies
//	clean.go     Clean: removes the clusters of runs whose program was killed
//	names.go     what callers need of the packages below
package chaos
