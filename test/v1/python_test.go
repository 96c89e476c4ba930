package v1

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// python is the path of Debian's Python interpreter, the one that can import modules installed from Debian packages.
const python = "/usr/bin/python3"

// needPython skips the test unless Python has the modules.
func needPython(t *testing.T, modules string) {
	t.Helper()
	if err := command(".", python, "-c", "import "+modules); err != nil {
		testenv.Needs(t, fmt.Errorf("needs Python with %s: %w", modules, err))
	}
}

// pythonChanges returns the incompatible changes between the packages named zeph in two directories, one on each line.
func pythonChanges(t *testing.T, old, now string) string {
	t.Helper()
	return string(run(t, exec.Command(python, "-B", "testdata/python_api.py", old, now)))
}

// TestPythonAPI compares the public names and signatures of the Python package with the previous release.
func TestPythonAPI(t *testing.T) {
	begin(t)
	needPython(t, "zmq, cryptography, yaml, cbor2, xxhash")
	for _, r := range since(previous) {
		if changes := pythonChanges(t, filepath.Join(r.source(t), "python"), filepath.Join(root, "python")); changes != "" {
			t.Errorf("incompatible with %s:\n%s", r.name, changes)
		}
	}
}

// TestPythonAPIFindsChanges checks that the comparison reports each kind of break, and no compatible change.
func TestPythonAPIFindsChanges(t *testing.T) {
	begin(t)
	needPython(t, "inspect")
	var old, now, want string
	for _, c := range []struct{ old, now, change string }{
		{"def a(x, y=1): pass", "def a(x, y=1, z=2, *, w=3): pass", ""},
		{"def _b(): pass", "", ""},
		{"from os import getcwd", "", ""},
		{"def c(): pass", "", "zeph.c: removed"},
		{"def d(x): pass", "def d(x, y): pass", "zeph.d: missing a required argument: 'y'"},
		{"def e(x, y): pass", "def e(y, x): pass", "zeph.e: parameters are reordered"},
		{"def f(x=1): pass", "def f(y=1): pass", "zeph.f: got an unexpected keyword argument 'x'"},
		{"def g(**x): pass", "def g(): pass", "zeph.g: no longer accepts **x"},
		{"H = 1", "H = 2", "zeph.H: changed from 1 to 2"},
		{"class I(KeyError): pass", "class I(LookupError): pass", "zeph.I: no longer derives from KeyError"},
		{"class J:\n def m(self): pass", "class J: pass", "zeph.J.m: removed"},
		{"class K:\n def __init__(self): self.x = 1", "class K:\n def __init__(self): pass", "zeph.K.x: removed"},
	} {
		old, now = old+c.old+"\n", now+c.now+"\n"
		if c.change != "" {
			want += c.change + "\n"
		}
	}
	save := func(source string) string {
		dir := t.TempDir()
		must(t, os.Mkdir(filepath.Join(dir, "zeph"), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, "zeph/__init__.py"), []byte(source), 0o644))
		return dir
	}
	if got := pythonChanges(t, save(old), save(now)); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

// TestReleasedPython runs the previous release's Python package against the current daemons, using its own tests. They
// cover objects, zeph.rados, snapshots, watches and a killed OSD.
func TestReleasedPython(t *testing.T) {
	forPrevious(t, func(t *testing.T, r release) {
		needPython(t, "zmq, cryptography")
		args := []string{"-m", "unittest", "tests.test_pool", "tests.test_rados", "tests.test_snap", "tests.test_watch"}
		cmd := exec.Command(python, append([]string{"-B"}, args...)...)
		cmd.Dir = filepath.Join(r.source(t), "python")
		cmd.Env = append(os.Environ(), "ZEPH_TEST_PROGRAMS=", "PATH="+string(current.programs(t))+":"+os.Getenv("PATH"))
		if out, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "\nOK\n") {
			t.Errorf("%v: %s", err, out)
		}
	})
}
