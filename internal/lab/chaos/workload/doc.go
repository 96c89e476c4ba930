// Package workload runs the clients of a chaos run, and records each operation with its outcome. Checking the results
// is left to package verdict.
//
// Clients use three kinds of objects: registers (reg.N) are replaced as a whole, logs (log.N) are appended to, and
// static objects (still.N) are written once, before any fault. No value is written twice, so each read shows which
// write it saw.
//
// Files:
//
//	workload.go   Workload: starts and stops the clients, keeps the history and the clock of the run
//	client.go     Client: its lanes and operations; it can be killed and restarted
//	contend.go    makes the clients race for registers
//	objects.go    the names and pools of the objects
//	value.go      written values, which let a reader verify every byte
package workload
