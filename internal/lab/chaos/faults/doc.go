// Package faults executes a scenario's steps and random faults on real processes. Package scenario lists the available
// steps and faults, and the tables stepFuncs and randomKinds map each one to the function that executes it.
//
//	Breaker   runs the fault phase, undoes all faults, and can lose an OSD permanently
//	stepper   executes the scenario's steps
//	striker   injects the scenario's random faults
//	injector  injects faults into daemons, and tracks which are active
//	operator  sends operator commands, and tracks what must be restored
//	Journal   records the faults in a file, and collects failures
//
// A failed step or fault does not stop the run, but is recorded in the journal and keeps the run from passing.
//
// Files:
//
//	breaker.go                  Breaker, and what its parts share
//	steps.go, step_faults.go    steps; layout.go describes the cluster for their selectors
//	random.go, random_*.go      random faults: when they occur, and what each kind does
//	injector.go, operator.go    the two ways to change a cluster
//	step_effect.go              whether a step has had the outcome that its scenario asks for
//	blame.go                    whether the run or the daemon has caused an injection to fail
//	rot.go                      bit rot: which block to corrupt
//	moved.go                    reading an OSD's count of moved bytes before a fault ends its process
//	journal.go                  Journal
//	support.go                  which scenarios a target can run on this machine
//	hands.go                    individual steps on a running cluster
//	hands_fault.go              the steps among them that package inject executes
//	hands_lab.go                previews of steps, and adding OSDs to a lab
package faults
