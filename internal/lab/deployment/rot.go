package deployment

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"zeph/internal/fault"
)

// rot injects a "rot" fault into the store under dir.
func rot(f fault.Fault, dir string) error {
	if f.Data == nil {
		return flipBits(dir, []byte(f.Text))
	}
	return flipBits(dir, f.Data)
}

// flipBits flips one bit in every occurrence of content in the object data of the store under dir. As with real bit
// rot, the OSD sees no I/O error. All occurrences but one are stale, in space that the store has freed.
//
// The journal is left alone. A small write passes through it, but reaches the block file before it is acknowledged, and
// that is where the OSD reads it.
func flipBits(dir string, content []byte) error {
	if len(content) == 0 {
		return errors.New("the fault names no data to corrupt")
	}
	flipped := 0
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || (e.Name() != "block" && e.Name() != "kv.db") { // store format 1 keeps object data in kv.db
			return err
		}
		n, err := flipBitsInFile(path, content)
		flipped += n
		return err
	})
	if err == nil && flipped == 0 {
		err = fmt.Errorf("the block to corrupt is not stored under %s: try again when the OSD's PGs are clean", dir)
	}
	return err
}

// searchWindow is how many bytes of a file flipBitsInFile searches at a time.
const searchWindow = 1 << 20

func flipBitsInFile(path string, content []byte) (flipped int, err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	window := make([]byte, searchWindow+len(content)-1) // holds every occurrence that starts within searchWindow
	for at := int64(0); ; {
		n, err := f.ReadAt(window, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return flipped, err
		}
		switch i := bytes.Index(window[:n], content); {
		case i >= 0:
			if _, err := f.WriteAt([]byte{content[0] ^ 1}, at+int64(i)); err != nil {
				return flipped, err
			}
			flipped, at = flipped+1, at+int64(i+len(content))
		case n == len(window):
			at += searchWindow
		case flipped == 0:
			return 0, nil
		default:
			return flipped, f.Sync()
		}
	}
}
