// Package record defines the files in the folder of a chaos run. The clients write an Op for each operation, the watcher a
// Sample for each change of the cluster, and the faults a Mark each. Lines appends these to their files while the run goes on,
// so they survive a crash of the program. Read returns all of them as a Record, which is all that the judges see.
//
// All times are counted from the start of the clients. docs/chaos.md describes the files.
package record
