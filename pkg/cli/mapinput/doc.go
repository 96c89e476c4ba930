// Package mapinput gives commands their maps: from files if flags name some, and otherwise from the cluster.
//
// A file may have any form that Zeph or Ceph writes, and "-" is stdin. So the same command works on a running cluster, and
// on the dump of a cluster of Ceph.
package mapinput
