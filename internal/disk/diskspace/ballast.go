package diskspace

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strconv"
)

// Ballast is the path of a directory of filler files, which reserve space that can be released when the disk is full.
type Ballast string

// BallastOf returns the ballast of a daemon's data directory.
func BallastOf(data string) Ballast { return Ballast(filepath.Join(data, "ballast")) }

const (
	ballastFiles = 8
	ballastStep  = 2 << 20   // size of each file in bytes; a file is removed when free space drops below this
	ballastAbove = 128 << 20 // files are only added while free space exceeds this
)

// Adjust removes or adds at most one file, given the disk's free space in bytes. It releases one file at a time because
// the process that filled the disk may consume the freed space too, so part of the reserve should be kept for later.
func (b Ballast) Adjust(free uint64) error {
	if free >= ballastStep && free <= ballastAbove {
		return nil
	}
	for i := range ballastFiles {
		name := filepath.Join(string(b), strconv.Itoa(i))
		switch _, err := os.Stat(name); {
		case err == nil && free < ballastStep:
			return os.Remove(name)
		case err != nil && free > ballastAbove:
			return b.add(name)
		}
	}
	return nil
}

func (b Ballast) add(name string) error {
	if err := os.Mkdir(string(b), 0o700); err != nil && !os.IsExist(err) {
		return err
	}
	data := make([]byte, ballastStep)
	// Use random data, because a compressing file system would allocate no space for zeros. rand.Read never fails.
	_, _ = rand.Read(data)
	if err := Overwrite(name, data, 0o600); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}
