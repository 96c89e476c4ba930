// Package mapinput loads the maps that commands work on, from files if flags name any and otherwise from the cluster.
//
// A file may be in any format that Zeph or Ceph writes, and "-" means stdin, so the same command works on a running
// cluster and on a dump of a Ceph cluster.
package mapinput
