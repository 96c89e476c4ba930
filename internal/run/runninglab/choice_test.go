//go:build unix

package runninglab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestChoose(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	dir, installed := t.TempDir(), filepath.Join(t.TempDir(), "zeph.yaml")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(path, text string) { t.Helper(); must(os.WriteFile(path, []byte(text), 0o644)) }
	expect := func(when, ordinary, destructive string) {
		t.Helper()
		for isDestructive, want := range map[bool]string{false: ordinary, true: destructive} {
			got, err := Choose(installed, isDestructive)
			if both, ok := errors.AsType[*AmbiguousError](err); ok && both.Labs[0] == dir {
				got = "both"
			} else if errors.Is(err, ErrNone) {
				got = "none"
			}
			if got != want {
				t.Errorf("%s, destructive %v: got %q, %v; want %q", when, isDestructive, got, err, want)
			}
		}
	}
	expect("an empty machine", "none", "none")

	self, _ := FindProcess(os.Getpid()) // stands in for a daemon
	state := filepath.Join(dir, "lab.json")
	write(state, fmt.Sprintf(`{"daemons": [{"name": "mon.a", "pid": %d, "began": %q}]}`, os.Getpid(), self.Began))
	write(ClusterFile(dir), "the lab")
	must(Register(dir))
	expect("only a lab", ClusterFile(dir), ClusterFile(dir))
	write(installed, "the lab")
	expect("the lab is the installed cluster", installed, installed)
	write(installed, "another cluster")
	expect("a running lab", "both", "both")

	write(state, "{}")
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	expect("after a reboot", installed, "both")
	must(os.RemoveAll(dir))
	expect("the lab's directory was deleted", installed, installed)

	must(Register(t.TempDir()))
	if dirs, err := registered(); err != nil || len(dirs) != 1 {
		t.Errorf("the registry has kept the deleted lab: %v, %v", dirs, err)
	}
}

// A job that drops its privileges often keeps root's $HOME, which it cannot search.
func TestChooseAssumesNoLabInAnInaccessibleHome(t *testing.T) {
	state, installed := t.TempDir(), filepath.Join(t.TempDir(), "zeph.yaml")
	t.Setenv("XDG_STATE_HOME", state)
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	lab := filepath.Join(state, "zeph", "lab")
	// Unlike a mode, a loop of links also stops root.
	err := errors.Join(os.Mkdir(filepath.Dir(lab), 0o700), os.Symlink(lab, lab), os.WriteFile(installed, nil, 0o644))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Choose(installed, true); got != installed || err != nil {
		t.Errorf("got %q, %v; want the installed cluster", got, err)
	}
}
