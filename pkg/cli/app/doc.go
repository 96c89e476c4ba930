// Package app is one run of zeph, as its commands see it: streams, global flags, and the way to the cluster.
//
// A command gets the App when it is built, and reads its fields only when it runs, because flags are parsed in between.
// It prints results with Print, and returns errors. Report prints the error once, and selects the exit code.
//
// Commands reach a cluster only through App.Connect and App.Open. Tests replace these with a recorded, simulated or
// in-process cluster.
//
//	app.go        App, and the global flags
//	connect.go    finds the cluster file, and connects
//	commander.go  commands for monitors and PGs: questions and changes
//	watch.go      --watch
//	complete.go   completion of names that the cluster knows
//	print.go      results and summaries
//	report.go     errors and exit codes
//	listen.go     the socket of commands that serve a page
//	build.go      the version of this program
package app
