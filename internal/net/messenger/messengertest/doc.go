// Package messengertest is a conformance suite for implementations of messenger.Transport. Testing a transport takes a
// single call:
//
//	messengertest.Run(t, messengertest.Backend{Transport: …, Endpoint: …})
//
// Most cases are scripts in testdata, which explain what messengers do. Package script runs them. The cases that check
// memory, goroutines or statistics, or that need several goroutines, are Go functions in case_*.go.
//
//	script ── commands ──▶ world ──▶ node: a Messenger ──▶ host ──▶ the Transport under test
//	       ◀── events ──── Log  ◀───        handler, peers   stalls, cuts, blocks, kills
//
// The messengers run on the wall clock, or in a synctest bubble (RunBubbles). In a bubble, time is simulated, scripts
// can assert that no further events occur, and a leaked goroutine fails the test.
//
// For each script, the test world also checks that every message is freed exactly once, that bulk data arrives intact
// and does not change until it is released, and that a closed messenger reports no more events.
//
// # Files
//
//	suite.go                          Run, which runs everything
//	world.go, node.go, act.go         runs the commands of scripts with real messengers
//	network.go, host.go, conn.go      injects faults between the messengers and the transport
//	content.go, freetracker.go        what messages contain, and whether they are freed
//	keys.go                           how the messengers authenticate
//	cases.go, case_*.go               the cases in Go
package messengertest
