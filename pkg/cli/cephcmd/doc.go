// Package cephcmd accepts the command lines of Ceph's ceph and rados tools.
//
//	words ──▶ cephLine ──▶ table entry ──▶ translation ──▶ Program.Execute
//
// The translator runs each line as the equivalent zeph command, which it reaches only through the Program interface.
// When invoked as ceph, output that scripts parse uses Ceph's keys. docs/use/coming-from-ceph.md lists the
// translations.
//
//	translator.go           "zeph ceph", "zeph rados", and lines that zeph itself rejected
//	line.go                 parses a line and finds its table entry
//	table.go                Ceph's commands and flags, with their Zeph equivalents
//	translate.go            builds the zeph command line
//	answer.go, answer_*.go  output in Ceph's format
package cephcmd
