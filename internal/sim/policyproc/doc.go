// Package policyproc runs a user's program as a policy. docs/reference/policies.md specifies the protocol.
//
//	simulator or lab ── policy.Cluster ── session ── conversation ── JSON lines ── the program
//
// A Program is a command line, and a Run is its part in one run of a scenario. The cluster waits while the program
// handles an event, so virtual time does not depend on how long that takes. A program that breaks the protocol or a limit
// aborts its run, and the Outcome says why.
//
// Files:
//
//	program.go       the command line, and the environment in which it runs
//	files.go         finds and hashes a program's files
//	run.go           one run, and its repetition
//	session.go       delivers events, and executes effects
//	conversation.go  exchanges lines with a process, and explains its failures
//	effect.go        parses effects
//	commands.go      the commands that a policy may send
//	zeros.go         adds the measurements that replies leave out while they are 0
//	requests.go      client requests
//	osds.go          the effect osds, which joins several queries
//	counters.go      keeps the PGs' counters from falling
//	outcome.go       measurements, actions and the log
package policyproc
