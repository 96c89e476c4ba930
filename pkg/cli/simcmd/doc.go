// Package simcmd implements "zeph sim", which runs clusters in virtual time (package sim) and needs no daemons.
//
// The report of a failing run includes the command line that reproduces it.
//
//	sim.go       "zeph sim run", and the flags that describe a run
//	plan.go      flags that list the steps, faults and operations of a run
//	scenario.go  scenario files and built-in scenarios
//	report.go    the text report
//	trace.go     the events of a run
//	search.go    runs many seeds
//	shrink.go    minimizes a failing run
//	page.go      writes a run as a self-contained web page
//	play.go      serves the web UI, backed by the simulator
package simcmd
