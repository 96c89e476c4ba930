// Package scenario describes test runs: a cluster, its workload, the faults to inject, and the expected outcome. The
// simulator (internal/sim) runs scenarios in virtual time, and internal/lab/chaos runs them against real processes.
//
// This package is the catalog that both runners share. Kinds lists the random faults and Verbs lists the step actions;
// each entry has a description, its keys and the targets that support it. Each runner maps these entries to its own
// actions, and has a test that checks that it implements exactly the entries marked as supported on its targets. The
// semantics of a scenario are also defined here:
//
//	a runner supplies  and gets
//	a Layout           the daemons that a selector matches; the commands for an operator step
//	a State            whether a condition holds
//	an Outcome         whether a claim holds
//
// Files:
//
//	scenario.go, step.go, defaults.go   the keys of a file, and their defaults
//	kinds.go, verbs.go, targets.go      the catalog
//	settings.go, zeros.go               cluster settings; keys that are set to zero
//	topology.go                         which OSDs share a host, and which hosts a rack
//	zones.go                            zones, and the distances between them
//	experiment*.go                      hardware, data and sized requests
//	workloads.go                        several workloads in one run
//	realmap.go                          the maps of a real cluster
//	selector.go, layout.go              what a step acts on
//	commands.go                         steps that are operator commands
//	effect.go                           steps that have no effect
//	erasure.go, put.go                  erasure codes; steps that write an object
//	condition.go                        conditions and claims
//	parse.go, decode.go, values.go      parsing; format.go does the reverse
//	validate.go                         validation
//	shipped.go, lesson.go               the built-in scenarios and their explanations
package scenario
