// Package sched divides an OSD's time between clients and background work: recovery, backfill and scrubs (protocol
// 10.4). It needs no configured capacity, because it measures what the clients do when they are left alone.
//
// Time is divided into rounds, which start at the same moment on all OSDs. Each round starts with the clients' turn, in
// which no background work starts:
//
//	|◀──────────────────────────── Round ────────────────────────────▶|
//	|◀────── the clients' turn ──────▶|
//	| settling       | alone          | shared                        |
//	  background       measure the      background work runs beside
//	  work drains      clients' demand  the clients
//
// The more the clients' requests wait, the longer their next turn is, within the bounds of a Profile. An OSD without
// clients has no such turn. Each OSD tells its peers the length of its turn, and a PG observes the longest one among
// its members.
//
// The rounds are aligned because a client that waits for one OSD sends nothing to the others. If the OSDs yielded at
// different times, its requests would collect wherever background work is running, and all other OSDs would look idle.
// A wrong clock therefore costs throughput, but nothing else depends on it.
//
// Under a light load, the clients care about latency instead, so backfill proceeds in small batches (light.go).
//
// Disk is independent of the rounds. It keeps the store's queue short, so that urgent commits do not wait for bulk data.
package sched
