// Package cephcmd understands the command lines of Ceph's programs ceph and rados.
//
//	words ──▶ cephLine ──▶ a row of the table ──▶ translation ──▶ Program.Execute
//
// The Translator runs a line as the command of Zeph that does the same. It knows these commands only as a Program. Under the
// name ceph, answers that scripts read have Ceph's keys. docs/use/coming-from-ceph.md has the table.
//
//	translator.go           "zeph ceph", "zeph rados", and lines that zeph itself has refused
//	line.go                 parses a line, and finds its row
//	table.go                the commands and flags of Ceph, with those of Zeph
//	translate.go            builds the command line of Zeph
//	answer.go, answer_*.go  answers in the form of Ceph
package cephcmd
