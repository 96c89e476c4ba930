//go:build unix

package testenv

import "syscall"

func resetUmask() { syscall.Umask(0o022) }
