package boltmeta

import (
	"syscall"

	"go.etcd.io/bbolt"
)

// Trim removes the file's pages from the process's resident set, in the memory maps of both p and the transaction's
// database. The pages stay in the page cache. Without Trim, every page that a commit has ever read would count twice
// toward the resident set.
func (p *Paths) Trim(tx *bbolt.Tx) {
	release(p.tree.data)
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, tx.DB().Info().Data, uintptr(tx.Size()), syscall.MADV_DONTNEED)
}

// release removes a mapped file's pages from the resident set. That affects only memory use, so errors are ignored.
func release(mapped []byte) { _ = syscall.Madvise(mapped, syscall.MADV_DONTNEED) }
