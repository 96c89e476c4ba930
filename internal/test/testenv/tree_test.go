package testenv

import (
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

func TestSourceTreeHidesUntrackedDirectories(t *testing.T) {
	git, root := Program(t, "git", "git"), t.TempDir()
	files := fstest.MapFS{"pkg/old.go": {}, "pkg/new.go": {}, "pkg/study/report.md": {}, "venv/README.md": {}}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"-C", root, "init"}, {"-C", root, "add", "pkg/old.go"}} {
		if out, err := exec.Command(git, args...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v: %s", args, err, out)
		}
	}
	names, err := fs.Glob(SourceTree(root), "[a-z]*/*")
	if got := strings.Join(names, " "); err != nil || got != "pkg/new.go pkg/old.go" {
		t.Errorf("got %q, %v", got, err)
	}
}
