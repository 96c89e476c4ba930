// Package record defines the files in the directory of a chaos run. The clients write an Op for each operation, the
// watcher a Sample for each change of the cluster, and the faults a Mark each. Lines appends these to their files
// during the run, so they survive a crash of the process. Read returns all of them as a Record, which is all that the
// checkers see.
//
// All times are counted from the start of the clients. docs/experiment/chaos.md describes the files.
package record
