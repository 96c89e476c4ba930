// Package simcmd has "zeph sim", which runs clusters in virtual time (package sim). It needs no daemon and no cluster.
//
// The report of a run that fails has the command line that repeats it.
//
//	sim.go       "zeph sim run", and the flags that describe a run
//	plan.go      flags that list the steps, faults and operations of a run
//	scenario.go  scenarios from files, and the shipped ones
//	report.go    the result for people
//	trace.go     the events of a run
//	search.go    runs many seeds
//	shrink.go    makes a failing run shorter
//	page.go      writes a run as a page for browsers
//	play.go      serves the page, with a simulator behind it
package simcmd
