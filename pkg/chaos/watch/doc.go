// Package watch observes the cluster of a chaos run from outside, as any client could. A Watcher polls maps, the states
// of PGs and the health, and records a sample for each change. Steps wait for its samples, and the checkers read them
// later. It also counts the bytes that recovery and backfill copy, and how many of them were necessary
// (moved_bytes.go).
package watch
