// Package v1 tests backward compatibility with releases 0.1 to 0.4: existing programs, scripts, files and data
// directories must keep working, and clusters must support rolling upgrades. Most tests need the released binaries,
// which are built once from the release commits.
package v1

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	shared "zeph/internal/programs"
	"zeph/internal/testenv"
	"zeph/pkg/lab"
)

const root = "../.."

// release is a version of the source tree.
type release struct {
	name   string
	commit string // empty for the working tree
}

// Keep these commits in sync with .ci/run, which downloads their module dependencies.
var (
	v01     = release{"0.1", "4f25ed0"}
	v02     = release{"0.2", "0ec64774"}
	v03     = release{"0.3", "01b2745c"}
	v04     = release{"0.4", "147cb23b"}
	current = release{name: "current"}
)

// releases lists every release, oldest first.
var releases = []release{v01, v02, v03, v04}

// since returns a release and all later ones.
func since(first release) []release { return releases[slices.Index(releases, first):] }

// forEachSince runs a parallel subtest for a release and for each later one.
func forEachSince(t *testing.T, first release, test func(*testing.T, release)) {
	begin(t)
	for _, r := range since(first) {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// work is a temporary directory for artifacts shared between tests. It is removed after all tests have run.
var work string

func TestMain(m *testing.M) {
	var err error
	if work, err = os.MkdirTemp("", "zeph-v1-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Setenv("XDG_RUNTIME_DIR", work) // labs register here; keep test labs hidden from the user's own commands
	code := m.Run()
	os.RemoveAll(work)
	os.Exit(code)
}

// begin marks a test as parallel, and skips it under -short because it compiles code or starts processes.
func begin(t *testing.T) {
	t.Helper()
	testenv.Long(t, "compiles code and starts processes")
	t.Parallel()
}

// artifacts maps a path below work to the function that creates it once.
var artifacts sync.Map

// artifact returns the path of a file or directory that all tests share. The first caller creates it.
func (r release) artifact(t *testing.T, name string, create func(path string) error) string {
	t.Helper()
	path := filepath.Join(work, r.name+"-"+name)
	once, _ := artifacts.LoadOrStore(path, sync.OnceValue(func() error { return create(path) }))
	must(t, once.(func() error)())
	return path
}

// source returns the release's source tree. Without git history it skips the test, or fails it in CI.
func (r release) source(t *testing.T) string {
	t.Helper()
	if r == current {
		return root
	}
	if err := command(root, "git", "cat-file", "-e", r.commit+"^{commit}"); err != nil {
		testenv.Needs(t, fmt.Errorf("release %s needs git and a clone with its commit, %s: %w", r.name, r.commit, err))
	}
	return r.artifact(t, "source", func(dir string) error {
		err := errors.Join(os.Mkdir(dir, 0o755), command(root, "git", "archive", "-o", dir+".tar", r.commit))
		if err != nil {
			return err
		}
		return command(dir, "tar", "-xf", dir+".tar")
	})
}

// programs is a directory with the binaries of a release: zeph, zeph-mon and zeph-osd.
type programs string

func (r release) programs(t *testing.T) programs {
	t.Helper()
	source := r.source(t)
	return programs(r.artifact(t, "bin", func(dir string) error {
		err := os.Mkdir(dir, 0o755)
		for from, to := range map[string]string{"client": "zeph", "mon": "zeph-mon", "osd": "zeph-osd"} {
			if r == current {
				err = errors.Join(err, shared.Put(from, filepath.Join(dir, to)))
			} else {
				err = errors.Join(err, build(source, "./cmd/"+from, filepath.Join(dir, to)))
			}
		}
		return err
	}))
}

// gateway returns the path of the release's zeph-s3.
func (r release) gateway(t *testing.T) string {
	t.Helper()
	module := filepath.Join(r.source(t), "gateway/s3")
	return r.artifact(t, "zeph-s3", func(file string) error { return build(module, "./cmd/zeph-s3", file) })
}

// notes returns the path of the program in testdata/notes, built with the release's client library.
func (r release) notes(t *testing.T) string {
	t.Helper()
	return r.program(t, "notes")
}

// program returns the path of a program in testdata, built with the release's client library.
func (r release) program(t *testing.T, name string) string {
	t.Helper()
	source, dir := r.source(t), "./testdata/"+name
	return r.artifact(t, name, func(file string) error {
		if r == current {
			return build(".", dir, file)
		}
		if err := os.CopyFS(filepath.Join(source, dir), os.DirFS(dir)); err != nil {
			return err
		}
		return build(source, dir, file)
	})
}

// build compiles a main package. Leaving out the debug information makes linking faster.
func build(module, pkg, file string) error {
	_, err := goCommand("build", module, "-ldflags=-s -w", "-o", file, pkg)
	return err
}

// compiling serializes go commands. Concurrent commands would each compile the packages that they share.
var compiling sync.Mutex

// goCommand runs the go command in a module, and returns its standard output. Releases are compiled without inlining,
// which halves the build time.
func goCommand(verb, module string, args ...string) ([]byte, error) {
	compiling.Lock()
	defer compiling.Unlock()
	flags := []string{verb, "-C", module, "-buildvcs=false"}
	if strings.HasPrefix(module, work) {
		flags = append(flags, "-gcflags=zeph/...=-dwarf=false -l")
	}
	cmd := exec.Command("go", append(flags, args...)...)
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", cmd, err, &log)
	}
	return out, nil
}

func (p programs) zeph() string { return filepath.Join(string(p), "zeph") }

func (p programs) daemons() lab.Binaries {
	return lab.Binaries{Mon: filepath.Join(string(p), "zeph-mon"), OSD: filepath.Join(string(p), "zeph-osd")}
}

// command runs a binary in a directory. Its error includes the binary's output.
func command(dir, program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", cmd, err, out)
	}
	return nil
}

// run returns the standard output of a command that must succeed.
func run(t *testing.T, cmd *exec.Cmd) []byte {
	t.Helper()
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v: %s%s", cmd, err, out, &log)
	}
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
