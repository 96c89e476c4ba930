package layout

import (
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/zip"

	"zeph/internal/test/testenv"
)

// moduleFile is a source file, identified by its path relative to the repository root. It implements zip.File.
type moduleFile string

func (f moduleFile) Path() string                 { return string(f) }
func (f moduleFile) Lstat() (os.FileInfo, error)  { return os.Lstat(filepath.Join(root, string(f))) }
func (f moduleFile) Open() (io.ReadCloser, error) { return os.Open(filepath.Join(root, string(f))) }

// TestGoAcceptsModule checks that other modules can import this one. The go command rejects a module with a file whose
// name or size breaks its rules. A module is made from a commit, so only tracked files count.
func TestGoAcceptsModule(t *testing.T) {
	git := exec.Command("git", "ls-files", "-z", "--cached", "--deduplicate")
	git.Dir = root
	list, err := git.Output()
	if err != nil {
		t.Skipf("the files of the module are those that git lists: git ls-files: %v", err)
	}
	var files []zip.File
	for name := range strings.SplitSeq(strings.TrimSuffix(string(list), "\x00"), "\x00") {
		f := moduleFile(name)
		if _, err := f.Lstat(); os.IsNotExist(err) {
			continue // deleted from the working tree, but still in git's index
		}
		// Omit nested go.mod files. Otherwise their directories would count as separate modules and not be checked.
		if path.Base(name) != "go.mod" || name == "go.mod" {
			files = append(files, f)
		}
	}
	checked, err := zip.CheckFiles(files)
	if err != nil {
		t.Error(err)
	}
	for _, omitted := range checked.Omitted {
		t.Errorf("a module does not contain %v", omitted)
	}
	if len(checked.Valid) < 1000 {
		t.Errorf("git lists only %d files", len(checked.Valid))
	}
}

// TestOtherModule checks that another module can depend on this one as docs/use/go.md describes, both from a local
// directory and from a repository.
func TestOtherModule(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "compiles Zeph as a dependency")
	if err := exec.Command("git", "-C", root, "rev-parse", "HEAD").Run(); err != nil {
		t.Skipf("needs a git repository: git rev-parse HEAD: %v", err)
	}
	out, err := exec.CommandContext(t.Context(), root+"/test/module-try").CombinedOutput()
	if err != nil {
		t.Errorf("test/module-try: %v\n%s", err, out)
	}
}
