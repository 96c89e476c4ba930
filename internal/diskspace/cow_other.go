//go:build !linux

package diskspace

import "runtime"

// CopyOnWrite returns the name of the file system if overwriting a file at path needs free space, and otherwise "".
// Outside Linux, Zeph cannot preallocate, so every file system is treated as copy-on-write.
func CopyOnWrite(string) string { return "this file system of " + runtime.GOOS }
