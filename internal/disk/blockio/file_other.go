//go:build !linux

package blockio

import (
	"errors"
	"os"
)

// Datasync makes a file durable.
func Datasync(f *os.File) error { return f.Sync() }

func openDirect(string, int) (*os.File, error) { return nil, errors.ErrUnsupported }

func adviseRandom(*os.File)   {}
func adviseUnneeded(*os.File) {}

func adviseNeeded(*os.File, int64, int64) {}

func writeBack(*os.File, int64, int64) {}

func readCached(*os.File, []byte, int64) bool { return false }

func writeDurable(*os.File, []byte, int64) (done bool, err error) { return false, nil }

// Reserve returns errors.ErrUnsupported, because this platform cannot preallocate.
func Reserve(*os.File, int64, int64) error { return errors.ErrUnsupported }

func hugePagesOnRequest() bool { return false }

func newBounce() *bounce { return &bounce{Buffer(bounceBytes)} }
