//go:build !windows

package durable

import (
	"errors"
	"os"
	"syscall"

	"zeph/internal/disk/blocking"
)

// noDirSync marks an error as ErrNoDirSync, and keeps its text.
type noDirSync struct{ error }

func (e noDirSync) Unwrap() []error { return []error{e.error, ErrNoDirSync} }

func syncDir(dir string, sync func(*os.File) error) error {
	d, err := blocking.Get(func() (*os.File, error) { return os.Open(dir) })
	if err != nil {
		return err
	}
	syncErr, closeErr := sync(d), blocking.Call(d.Close)
	isUnsupported := errors.Is(syncErr, syscall.EINVAL) || errors.Is(syncErr, syscall.ENOTSUP)
	if isUnsupported && closeErr == nil {
		return noDirSync{syncErr}
	}
	return errors.Join(syncErr, closeErr)
}
