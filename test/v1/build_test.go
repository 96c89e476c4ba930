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

	"zeph/internal/lab"
	shared "zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// artifacts maps a path to the function that creates it once.
var artifacts sync.Map

// once returns path after the first caller has created it.
func once(t *testing.T, path string, create func(path string) error) string {
	t.Helper()
	created, _ := artifacts.LoadOrStore(path, sync.OnceValue(func() error { return create(path) }))
	must(t, created.(func() error)())
	return path
}

// artifact returns the path of a file or directory that all tests of this run share.
func (r release) artifact(t *testing.T, name string, create func(path string) error) string {
	t.Helper()
	return once(t, filepath.Join(work, r.name+"-"+name), create)
}

// sources returns the directory with the releases' source trees. It is the same in every run, because a package's
// directory is part of its key in Go's build cache. -trimpath would remove it from the key, but then the standard
// library and the dependencies would be compiled a second time, and so would the packages that a gateway imports.
var sources = sync.OnceValue(func() string {
	cache, err := os.UserCacheDir()
	dir := filepath.Join(cache, "zeph", "releases")
	if err != nil || os.MkdirAll(dir, 0o755) != nil {
		return work
	}
	return dir
})

// source returns the release's source tree, which tests must not change. Without git history it skips the test, or
// fails it in CI.
func (r release) source(t *testing.T) string {
	t.Helper()
	if r == current {
		return root
	}
	if err := command(root, "git", "cat-file", "-e", r.commit+"^{commit}"); err != nil {
		testenv.Needs(t, fmt.Errorf("release %s needs git and a clone with its commit, %s: %w", r.name, r.commit, err))
	}
	return once(t, filepath.Join(sources(), r.commit), r.extract)
}

// extract creates the release's source tree, unless an earlier or concurrent run has. The tree appears atomically.
func (r release) extract(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	partial, err := os.MkdirTemp(filepath.Dir(dir), "partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	archive := filepath.Join(work, r.name+".tar")
	if err := command(root, "git", "archive", "-o", archive, r.commit); err != nil {
		return err
	}
	if err := command(partial, "tar", "-xf", archive); err != nil {
		return err
	}
	if err := os.Rename(partial, dir); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// programs is a directory with the binaries of a release: zeph, zeph-mon and zeph-osd.
type programs string

func (r release) programs(t *testing.T) programs {
	t.Helper()
	if r != current && r != previous {
		t.Fatalf("release %s is no longer built; use its recordings", r.name)
	}
	source := r.source(t)
	return programs(r.artifact(t, "bin", func(dir string) error {
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
		p := programs(dir)
		zeph, mon, osd := p.zeph(), p.daemons().Mon, p.daemons().OSD
		if r == current {
			return errors.Join(shared.Put("client", zeph), shared.Put("mon", mon), shared.Put("osd", osd))
		}
		// As in the release's packages, zeph acts as a daemon when it is started under that name.
		if err := build(source, zeph, "./cmd/zeph"); err != nil {
			return err
		}
		return errors.Join(os.Link(zeph, mon), os.Link(zeph, osd))
	}))
}

// gateway returns the path of the release's zeph-s3.
func (r release) gateway(t *testing.T) string {
	t.Helper()
	module := filepath.Join(r.source(t), "gateway/s3")
	return r.artifact(t, "zeph-s3", func(file string) error { return build(module, file, "./cmd/zeph-s3") })
}

// notes returns the path of the program in testdata/notes, built with the release's client library.
func (r release) notes(t *testing.T) string {
	t.Helper()
	return r.program(t, "notes")
}

// program returns the path of a program in testdata, built with the release's client library.
func (r release) program(t *testing.T, name string) string {
	t.Helper()
	source := r.source(t)
	dir, err := filepath.Abs(filepath.Join("testdata", name))
	must(t, err)
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	must(t, err)
	// Files that are named one by one take their imports from the module in which the go command runs.
	files = slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") })
	return r.artifact(t, name, func(file string) error { return build(source, file, files...) })
}

// build writes the binary of a main package, given as a path or as files. It has "go run" execute "cp BINARY FILE",
// because that command keeps the linked binary in the build cache, whereas "go build" would link it in every run.
func build(module, file string, pkg ...string) error {
	_, err := goCommand("run", module, slices.Concat([]string{"-exec", "cp"}, pkg, []string{file})...)
	return err
}

// compiling serializes go commands. Concurrent commands would each compile the packages that they share.
var compiling sync.Mutex

// goCommand runs the go command in a module, and returns its standard output. A release's own packages are compiled
// without inlining or optimization, which is much faster. All others get the usual flags, so they are compiled once for
// all releases and the current tree.
func goCommand(verb, module string, args ...string) ([]byte, error) {
	compiling.Lock()
	defer compiling.Unlock()
	flags := []string{verb, "-C", module, "-buildvcs=false"}
	if strings.HasPrefix(module, sources()) {
		flags = append(flags, "-gcflags=zeph/...=-N -l -dwarf=false")
	}
	cmd := exec.Command("go", append(flags, args...)...)
	cmd.Env = append(os.Environ(), "GOGC=400") // the compiler otherwise spends much of its time collecting garbage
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
