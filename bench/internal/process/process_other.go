//go:build !linux

// Package process reports the resource usage of processes, and ties child processes to their parent's lifetime.
package process

import (
	"errors"
	"syscall"
	"time"
)

// EndWithParent only puts a child in its own process group on this platform, because killing a child automatically when
// its parent exits requires Linux.
var EndWithParent = &syscall.SysProcAttr{Setpgid: true}

// Daemon is the same as EndWithParent on this platform.
var Daemon = EndWithParent

// ProcessorTime is only supported on Linux.
func ProcessorTime(int) (time.Duration, error) { return 0, errors.ErrUnsupported }

// PeakMemory is only supported on Linux.
func PeakMemory(int) (int64, error) { return 0, errors.ErrUnsupported }

// OwnMemory is only supported on Linux.
func OwnMemory(int) (int64, error) { return 0, errors.ErrUnsupported }

// MappedMemory is only supported on Linux.
func MappedMemory(int) (int64, error) { return 0, errors.ErrUnsupported }

// DiskReads is only supported on Linux.
func DiskReads(int) (int64, error) { return 0, errors.ErrUnsupported }

// DiskWrites is only supported on Linux.
func DiskWrites(int) (int64, error) { return 0, errors.ErrUnsupported }

// ResetPeakMemory is only supported on Linux.
func ResetPeakMemory(int) error { return errors.ErrUnsupported }
