package targets

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// flipBits flips one bit in every occurrence of text in the database files under folder. As with real bit rot, the OSD
// sees no I/O error. Most occurrences are stale copies, in pages that the database no longer uses.
func flipBits(folder, text string) error {
	if text == "" {
		return errors.New("rot: this OSD has no object to corrupt")
	}
	places := 0
	err := filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".db") {
			n, e := flipBitsInFile(path, text)
			places, err = places+n, e
		}
		return err
	})
	if err == nil && places == 0 {
		err = fmt.Errorf("rot: %q is in no database under %s", text, folder)
	}
	return err
}

func flipBitsInFile(path, text string) (places int, err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	all, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	for at := 0; ; places++ {
		n := bytes.Index(all[at:], []byte(text))
		if n < 0 {
			return places, nil
		}
		at += n
		if _, err := f.WriteAt([]byte{all[at] ^ 0x20}, int64(at)); err != nil {
			return places, err
		}
		at += len(text)
	}
}

// FlipBit finds the data block with the given content in an OSD's store, and flips one bit in it.
func (t Attached) FlipBit(osd string, content []byte) error {
	f, err := os.OpenFile(filepath.Join(t.dir(), osd, "block"), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	blocks, block := bufio.NewReaderSize(f, 1<<20), make([]byte, len(content))
	for at := int64(0); ; at += int64(len(block)) {
		if _, err := io.ReadFull(blocks, block); errors.Is(err, io.EOF) {
			return fmt.Errorf("%s has not stored the block to corrupt: try again when its PGs are clean", osd)
		} else if err != nil {
			return err
		}
		if bytes.Equal(block, content) {
			_, err := f.WriteAt([]byte{block[0] ^ 1}, at)
			return errors.Join(err, f.Sync())
		}
	}
}
