// Package mapinput loads the osdmaps and CRUSH maps that commands work on. It reads them from files if the command's
// flags name any, and otherwise fetches them from the cluster.
//
// A map file may be in any format that Zeph or Ceph writes, so the same command works on a running cluster and on a
// dump of a Ceph cluster. The file name "-" means stdin.
package mapinput
