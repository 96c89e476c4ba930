//go:build !linux

package diskspace

import "runtime"

// CopyOnWrite returns the file system's name if overwriting a file at path requires free space, or "" if it does not.
// Outside Linux, Zeph cannot preallocate, so every file system is treated as copy-on-write.
func CopyOnWrite(string) string { return "this file system of " + runtime.GOOS }

// IsBtrfs reports false, because only Linux has btrfs.
func IsBtrfs(string) bool { return false }

// OverwriteInPlace has no effect outside Linux.
func OverwriteInPlace(string) {}

// StartCommit has no effect outside Linux.
func StartCommit(string) {}
