package targets

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// flipBits flips one bit in every occurrence of text in the databases under folder. As with real bit rot, the OSD sees
// no I/O error. Most occurrences are in pages that the database no longer uses.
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
