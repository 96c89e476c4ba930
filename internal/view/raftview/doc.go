// Package raftview shows the monitors' Raft, for "zeph mon raft" and the web UI. It asks each monitor for its own record
// (package raftrecord), which needs no quorum, and merges the records into one story for each election and each change.
//
//	mon.a ─ record ─┐
//	mon.b ─ record ─┼─▶ merge ─▶ View: monitors, elections, changes
//	mon.c ─ (none) ─┘
//
// The steps of a story are ordered by cause. Each monitor's events keep their own order, and an event that a
// message caused comes after the event that sent the message. Steps that do not depend on each other may have happened
// in another order. Only the old leader's step down is placed by time, from the ages that the monitors report.
//
// # Files
//
//	ask.go    asks the monitors
//	view.go   the View, and how it is assembled from the records
//	log.go    the monitors' logs, side by side
//	order.go  the order of a story's steps
//	time.go   when an event has happened
//	words.go  the sentence for each step
package raftview
