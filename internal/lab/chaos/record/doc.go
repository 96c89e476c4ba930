// Package record defines the files in the directory of a chaos run. Clients write an Op for each operation, the watcher
// writes a Sample whenever the cluster changes, and each fault is recorded as a Mark. These entries are appended to
// their files (see Lines) during the run, so they survive a crash of the process. Read loads them into a Record, which
// is the checkers' only input.
//
// All times are relative to when the clients started. docs/reference/chaos.md describes the files.
package record
