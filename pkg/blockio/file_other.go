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

func readCached(*os.File, []byte, int64) bool { return false }

func writeYielding(f *os.File, b []byte, off int64) error {
	_, err := f.WriteAt(b, off)
	return err
}

func writeDurable(*os.File, []byte, int64, bool) (done bool, err error) { return false, nil }

// Reserve returns errors.ErrUnsupported, because this platform cannot preallocate.
func Reserve(*os.File, int64, int64) error { return errors.ErrUnsupported }

func newBounce() *bounce { return &bounce{Buffer(bounceBytes)} }
