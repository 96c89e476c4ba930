package objectcmd

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// noInode hides the inode number of a file.
type noInode struct{ fs.FileInfo }

// TestSpell mimics file systems with several names for one entry, with and without stable inode numbers.
func TestSpell(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	must(t, os.Mkdir(root+"/Photos", 0o777))
	for name, content := range map[string]string{"Photos/a": "1", "Photos/b": "1", "e\u0301": "22", "long name": "333", "twin": "333"} {
		must(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o666))
		must(t, os.Chtimes(filepath.Join(root, name), time.Time{}, time.Unix(1e9, 0)))
	}
	must(t, os.Link(root+"/Photos/a", root+"/Photos/c"))
	aliases := strings.NewReplacer("photos", "Photos", "/A", "/a", "/C", "/c", "b. ", "b", "\u00e9", "e\u0301", "LONGNA~1", "long name")
	for _, inodes := range []bool{true, false} {
		s := newSpeller(root)
		s.lstat = func(path string) (fs.FileInfo, error) {
			info, err := os.Lstat(root + aliases.Replace(path[len(root):]))
			if err == nil && !inodes {
				info = noInode{info}
			}
			return info, err
		}
		for rel, want := range map[string]string{
			"Photos/a": "Photos/a", "photos/A": "Photos/a", "photos/C": "Photos/c", "photos/b. ": "Photos/b", "\u00e9": "e\u0301",
			"photos/new/A": "Photos/new/A", "photos/a/x": "Photos/a/x", "new": "new",
			"LONGNA~1": map[bool]string{true: "long name"}[inodes], // otherwise nothing tells it from twin
		} {
			if got, err := s.spell(rel); got != want || (err != nil) != (want == "") {
				t.Errorf("inodes %t: %q is spelled %q, %v; want %q", inodes, rel, got, err, want)
			}
		}
	}
}
