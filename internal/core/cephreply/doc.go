// Package cephreply builds the replies to Ceph's read-only commands from Zeph's own replies.
//
//	ceph, rados (internal/cli/cephcmd) ──┐
//	                                ├─▶ Run ──▶ Cluster.Query ──▶ values from package status
//	mon_command ──▶ monitor ────────┘
//
// The package is pure, so that both the command line and the monitors can run it. Commands and arguments have the names
// that Ceph's monitors use. A reply has Ceph's keys and types, and omits the values that Zeph does not have.
// TestAgainstCeph in internal/cli compares every reply with a recording of a real Ceph.
package cephreply
