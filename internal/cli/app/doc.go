// Package app gives commands their environment: the standard streams, the global flags and the cluster connection.
//
// A command receives the App when it is constructed, but must not read the App's fields until it runs, because flags
// are parsed only after construction. A command prints results with Print and returns errors, which Report prints once
// and maps to an exit code.
//
// Commands reach a cluster only through App.Connect and App.Open, so tests can substitute a recorded, simulated or
// in-process cluster.
package app
