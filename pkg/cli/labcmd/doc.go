// Package labcmd implements the commands for experiments with real processes.
//
// The daemons do not run on Windows, where these commands only print an error to that effect.
//
//	commands.go              the list of commands
//	lab.go, lab_fault.go     "zeph lab": a cluster on this machine, and its faults
//	lab_foreground.go        "zeph lab up --foreground"
//	s3.go                    a lab with an S3 server
//	chaos.go                 scenarios on real processes
//	learn.go, learn_text.go  exercises for students
//	serve.go                 the web UI and metrics of a running cluster
package labcmd
