package main

import (
	"os"
	"syscall"
)

// createSynced creates a file whose writes bypass the page cache, and are durable when they return.
func createSynced(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_WRONLY|syscall.O_DIRECT|syscall.O_DSYNC, 0o600)
}

// directBuffer allocates memory for direct writes, in huge pages if possible, as the OSD does.
func directBuffer(size int) (data []byte, free func() error, err error) {
	data, err = syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	_ = syscall.Madvise(data, syscall.MADV_HUGEPAGE) // only a hint
	return data, func() error { return syscall.Munmap(data) }, err
}
