// Package cephcmd accepts the command lines of Ceph's ceph and rados tools.
//
//	words ──▶ cephLine ──▶ table entry ──▶ translation ──▶ Program.Execute
//
// The translator runs each command line as the equivalent zeph command, through the Program interface. When the binary
// is invoked as ceph or rados, its output and exit codes match Ceph's; package cephreply builds most of that output.
// "zeph ceph --help" lists the translations, and ../testdata/ceph/cases.txt compares them with Ceph.
package cephcmd
