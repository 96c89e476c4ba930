package learn

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// maxArchive is the largest zip file that is opened, in bytes. It is far above maxBytes, because students also zip
// virtual environments and git histories, which are never unpacked.
const maxArchive = 128 << 20

// Limits on the paths in a zip file, because package zip indexes every parent directory of every entry.
const (
	maxEntryPath  = 1024    // bytes in one path
	maxComponents = 1 << 20 // in all paths together
)

// openArchive opens a zip file, and calls use with its contents. Problems are reported for the path at.
func openArchive(name, at string, use func(fs.FS) error) error {
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() { // opening a FIFO would block
		err = errNotArchive
	}
	var f *os.File
	if err == nil {
		f, err = os.Open(name)
	}
	if err != nil {
		return &Problem{File: at, Text: cause(err)}
	}
	defer f.Close()
	files, err := readArchive(f, info.Size())
	if err != nil {
		return &Problem{File: at, Text: err.Error()}
	}
	return use(files)
}

var errNotArchive = errors.New("this is not an answer: expected a directory, or a complete zip file such as zeph learn pack writes")

// readArchive returns the contents of a zip file, as any common tool writes it. Nothing is extracted to disk.
func readArchive(r io.ReaderAt, size int64) (fs.FS, error) {
	if size > maxArchive {
		return nil, fmt.Errorf("the file is larger than %d MiB. Pack the answer with zeph learn pack", maxArchive>>20)
	}
	z, err := zip.NewReader(r, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, errNotArchive
	}
	const encrypted = 1 // a bit of zip.FileHeader.Flags
	entries, components, unused := z.File[:0], 0, uint64(size)
	for _, f := range z.File {
		// Windows tools separate names with backslashes, and encode them in a local code page.
		name := strings.ToValidUTF8(strings.ReplaceAll(f.Name, `\`, "/"), "_")
		switch components += strings.Count(name, "/") + 1; {
		case strings.HasSuffix(name, "/") || f.FileInfo().IsDir():
			continue // the files imply their directories
		case len(name) > maxEntryPath || components > maxComponents:
			return nil, errors.New("the paths in the archive are too long or too many. Pack the answer with zeph learn pack")
		case f.CompressedSize64 > unused: // entries that share their data could take arbitrarily long to read
			return nil, errNotArchive
		case !fs.ValidPath(path.Clean(name)) || path.Clean(name) == "." || strings.Contains(name, "\x00"):
			return nil, fmt.Errorf("unexpected entry %q in the archive: pack the answer with zeph learn pack", f.Name)
		case f.Flags&encrypted != 0:
			return nil, errors.New("the archive is encrypted. Pack the answer with zeph learn pack")
		}
		f.Name, unused = path.Clean(name), unused-f.CompressedSize64
		entries = append(entries, f)
	}
	z.File = entries // z builds its tree from these entries on first use
	return z, nil
}

// withoutTopDirectories descends into the only entry of a file system, for as long as that is a directory.
func withoutTopDirectories(files fs.FS) fs.FS {
	for range maxDepth {
		entries, _ := listAnswer(files, ".") // the caller reads the directory again, and reports any error
		if len(entries) == 0 {
			entries, _ = listDirectory(files, ".") // the answer may be inside a virtual environment
		}
		if len(entries) != 1 || !entries[0].IsDir() {
			break
		}
		files, _ = fs.Sub(files, entries[0].Name()) // readArchive has validated the name
	}
	return files
}
