// Package labcmd has the commands for experiments with real processes.
//
// No daemon runs on Windows. There, each of these commands only prints that.
//
//	commands.go              the list of commands
//	lab.go, lab_fault.go     "zeph lab": a cluster on this machine, and its faults
//	lab_foreground.go        "zeph lab up --foreground"
//	s3.go                    a lab with an S3 server
//	chaos.go                 scenarios on real processes
//	learn.go, learn_text.go  labs for students
//	serve.go                 the page and the metrics of a running cluster
package labcmd
