// Package app gives commands their environment: the standard streams, the global flags and the cluster connection.
//
// A command receives the App when it is constructed, but must not read the App's fields until it runs, because flags
// are parsed only after construction. A command prints results with Print and returns errors, which Report prints once
// and maps to an exit code.
//
// Commands reach a cluster only through App.Connect and App.Open, so tests can substitute a recorded, simulated or
// in-process cluster.
//
//	app.go        App and the global flags
//	connect.go    finds the cluster file and connects
//	commander.go  queries and changes sent to monitors and PGs
//	watch.go      --watch
//	complete.go   shell completion of names from the cluster
//	print.go      results and summaries
//	report.go     errors and exit codes
//	listen.go     the listener for commands that serve the web UI
//	build.go      the binary's version
package app
