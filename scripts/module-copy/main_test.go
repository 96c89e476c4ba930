package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

func TestRewrite(t *testing.T) {
	for text, want := range map[string]string{
		`import "zeph/pkg/osdmap"`:                    `import "x.org/z/pkg/osdmap"`,
		`import . "zeph/zephtest"`:                    `import . "x.org/z/zephtest"`,
		"module zeph\n":                               "module x.org/z\n",
		"module zeph/bench\n":                         "module x.org/z/bench\n",
		`import "zeph/gateway/s3/internal/api"`:       `import "x.org/z/gateway/s3/internal/api"`,
		"replace zeph => ../\n":                       "replace x.org/z => ../\n",
		"\tzeph v0.0.0-00010101000000\n":              "\tx.org/z v0.0.0-00010101000000\n",
		"-X zeph/internal/run/daemon.release=v1":      "-X x.org/z/internal/run/daemon.release=v1",
		"SIM = zeph/internal/sim zeph/internal/learn": "SIM = x.org/z/internal/sim x.org/z/internal/learn",
		`strings.HasPrefix(path, "zeph/")`:            `strings.HasPrefix(path, "x.org/z/")`,
		"go mod edit -replace zeph=../zeph":           "go mod edit -replace x.org/z=../zeph",
		"go build -o bin/zeph ./cmd/client":           "go build -o bin/zeph ./cmd/client",
		"$XDG_RUNTIME_DIR/zeph/labs":                  "$XDG_RUNTIME_DIR/zeph/labs",
		"https://github.com/someone/zeph/pkg":         "https://github.com/someone/zeph/pkg",
		"zeph osd tree":                               "zeph osd tree",
		"\x00 zeph/pkg in a file that is no text":     "\x00 zeph/pkg in a file that is no text",
	} {
		if got := string(rewrite("file", []byte(text), "x.org/z")); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// TestCopy checks that all imports of the copied tree can be resolved.
func TestCopy(t *testing.T) {
	testenv.Long(t, "copies the whole tree")
	if err := exec.Command("git", "rev-parse", "HEAD").Run(); err != nil {
		t.Skipf("needs a git repository: git rev-parse HEAD: %v", err)
	}
	t.Chdir("../..")
	dir := filepath.Join(t.TempDir(), "copy")
	if err := copyModule("example.org/storage/zeph", dir); err != nil {
		t.Fatal(err)
	}
	list := exec.Command("go", "list", "-test", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", "./...")
	list.Dir, list.Stderr = dir, os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	for path := range strings.Lines(string(out)) {
		if strings.HasPrefix(path, "zeph") {
			t.Errorf("the copy uses %s", path)
		}
	}
	if !strings.Contains(string(out), "\nexample.org/storage/zeph/zephtest\n") {
		t.Error("the copy has no package zephtest")
	}
	if err := copyModule("example.org/storage/zeph", dir); err == nil || !strings.Contains(err.Error(), "not empty") {
		t.Errorf("into the same folder: %v", err)
	}
	if err := copyModule("https://example.org/zeph", dir+"2"); err == nil || !strings.Contains(err.Error(), "without https://") {
		t.Errorf("with a URL: %v", err)
	}
}
