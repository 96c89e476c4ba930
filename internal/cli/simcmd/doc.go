// Package simcmd implements "zeph sim", which runs clusters in virtual time (package sim) and needs no daemons.
//
// The report of a failing run includes the command line that reproduces it.
package simcmd
