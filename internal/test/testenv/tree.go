package testenv

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// SourceTree returns the checkout at root, for tests that examine the sources. Its listings leave out the directories
// in which git tracks nothing, such as a user's virtual environment or a study's results. Without git, they are complete.
func SourceTree(root string) fs.FS {
	_, _ = os.Stat(filepath.Join(root, ".git", "index")) // makes "git add" invalidate the test's cached result
	// Git ignores a clone that another user owns, as is common in a container. The tests already run this clone's code.
	clone, _ := filepath.Abs(root)
	clone, _ = filepath.EvalSymlinks(clone)
	trust := "safe.directory=" + clone
	list, _ := exec.Command("git", "-c", trust, "-C", root, "ls-files", "-z", "--others", "--directory").Output()
	return sourceTree{os.DirFS(root), strings.Split(string(list), "\x00")}
}

type sourceTree struct {
	fs.FS
	untracked []string // paths from the root; a directory's ends in a slash
}

// ReadDir implements fs.ReadDirFS.
func (s sourceTree) ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(s.FS, dir)
	isUntracked := func(e fs.DirEntry) bool { return slices.Contains(s.untracked, path.Join(dir, e.Name())+"/") }
	return slices.DeleteFunc(entries, isUntracked), err
}
