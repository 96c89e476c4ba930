//go:build !linux

package boltmeta

import "go.etcd.io/bbolt"

// Trim removes the file's pages from the process's resident set. It does nothing on this system.
func (p *Paths) Trim(*bbolt.Tx) {}

func release([]byte) {}
