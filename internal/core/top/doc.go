// Package top computes the live statistics that "zeph top" shows.
//
//	OSD                                        leader monitor
//	operation ──▶ Recorder ── wire.Top, 1/s ──▶ Board ──▶ status.Top
//	                           PUSH/PULL
//
// A Recorder counts operations exactly by PG, and uses fixed-size sketches to find the busiest clients and objects. A
// Board keeps only the latest report of each OSD, so a lost report is never resent and a new leader needs no history.
//
// OSDs push their reports, because polling would connect every viewer to every OSD, and beacons are retried and drive
// failure detection. An OSD does not know who will read a report, so the leader filters by the caller's caps.
//
// Neither type does I/O or is safe for concurrent use.
package top
