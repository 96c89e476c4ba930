// Package faults executes a scenario's steps and random faults on real processes. Package scenario lists the available
// steps and faults, and the tables stepFuncs and randomKinds map each one to the function that executes it.
//
//	Phase         runs the fault phase, undoes all faults, and can lose an OSD permanently
//	script        executes the scenario's steps
//	randomFaults  injects the scenario's random faults
//	tracker       passes faults to the deployment, journals them, and tracks which daemons they have taken
//	operator      sends operator commands, and tracks what must be restored
//	Journal       records the faults in a file, and collects failures
//	Interactive   executes single steps on a running cluster, outside a run
//
// A failed step or fault does not stop the run, but is recorded in the journal and keeps the run from passing.
//
// Files:
//
//	phase.go                    Phase, and what its parts share
//	steps.go, step_links.go     steps; layout.go describes the cluster for their selectors
//	step_faults.go              the faults that a step stands for
//	random.go, random_*.go      random faults: when they occur, and what each kind does
//	tracker.go, operator.go     the two ways to change a cluster
//	step_effect.go              whether a step has had the outcome that its scenario asks for
//	blame.go                    whether the run or the daemon has caused an injection to fail
//	rot.go                      bit rot: which block to corrupt
//	moved.go                    reading an OSD's count of moved bytes before a fault ends its process
//	journal.go                  Journal
//	support.go                  which scenarios a target can run on this machine
//	interactive*.go             Interactive: its faults, its previews, and adding OSDs to a lab
package faults
