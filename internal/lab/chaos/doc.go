// Package chaos runs scenarios on clusters of real processes, and checks the replies that clients received.
//
// A run creates a cluster, runs clients against it and records their operations. Meanwhile it executes the scenario's
// steps and injects random faults. Then it undoes all faults, waits until the cluster has healed, reads every object
// once more, and checks the recorded history. The record stays in the run's directory, so it can be checked again
// later.
//
// This package sequences the phases of a run. The work is done by these packages, each of which imports only packages
// listed below it:
//
//	live       the user's running cluster as a target
//	verdict    checks a record
//	faults     executes the steps, injects random faults, and undoes them
//	watch      polls the cluster's state
//	workload   the clients and their operations
//	record     the files in a run's directory
//	targets    the clusters: a lab, network namespaces, containers
//
// All faults go through zeph/internal/lab/deployment.
//
// Files:
//
//	run.go       Run: the phases of a run, from creating the cluster to the report
//	running.go   the additional phases of a run on the user's cluster
//	single.go    UserCluster: single faults in the user's cluster; roster.go selects their daemons
//	mechanism.go whether the gate or the packet filter made a run's network faults
//	measure.go   Measure: a run of zeph experiment, with the clients in load.go and the recording in meter.go
//	detection.go how soon Measure saw crashed OSDs marked down, and how often live ones
//	elections.go how long Measure saw no leader, and how long commands waited
//	policy.go    connects a user's policy to such a run
//	stalls.go    detects stalls of the machine itself
//	scrub.go     the last phase, which compares all replicas
//	clean.go     Clean: removes the clusters of runs whose process was killed
//	names.go     re-exports from the subpackages
package chaos
