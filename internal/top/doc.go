// Package top computes the live statistics that "zeph top" shows.
//
//	OSD                                        leader monitor
//	operation ──▶ Recorder ── wire.Top, 1/s ──▶ Board ──▶ status.Top
//	                           PUSH/PULL
//
// A Recorder counts operations exactly by PG, and uses fixed-size sketches to find the busiest clients and objects. A
// Board keeps only the latest report of each OSD, so a lost report is never resent and a new leader needs no history.
//
// Neither type does I/O or is safe for concurrent use. See docs/decisions/0035-top.md.
package top
