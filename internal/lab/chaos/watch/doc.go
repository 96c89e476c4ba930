// Package watch observes the cluster of a chaos run from outside, as any client could. A Watcher polls the osdmap, PG
// states and cluster health, and records a sample for each change. Scenario steps use the samples to wait for
// conditions, and the checkers read them after the run. The Watcher also counts the bytes that recovery and backfill
// copy, and how many of those bytes had to be copied (osd_totals.go, moved_bytes.go).
package watch
