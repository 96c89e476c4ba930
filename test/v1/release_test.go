// Package v1 tests backward compatibility. The previous release's programs and scripts must keep working, clusters must
// support rolling upgrades from it, and the stored data of every release must open.
//
// Only the previous release is built, from its commit in scripts/release/releases.txt. The data of the others comes from
// testdata/recordings. Sources stay in zeph/releases in the user's cache directory, which is safe to delete.
package v1

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

const root = "../.."

// release is a version of the source tree.
type release struct {
	name   string
	commit string // empty for the working tree
}

// releases lists every release, oldest first.
var releases = readReleases()

var (
	v01      = released("0.1")
	v02      = released("0.2")
	v04      = released("0.4")
	v05      = released("0.5")
	v06      = released("0.6")
	v07      = released("0.7")
	v09      = released("0.9")
	v011     = released("0.11")
	v012     = released("0.12")
	v013     = released("0.13")
	previous = releases[len(releases)-1]
	current  = release{name: "current"}
)

func readReleases() (all []release) {
	text, err := os.ReadFile(filepath.Join(root, "scripts/release/releases.txt"))
	if err != nil {
		panic(err)
	}
	for line := range strings.Lines(string(text)) {
		version, commit, _ := strings.Cut(strings.TrimSpace(line), " ")
		all = append(all, release{strings.TrimSuffix(version, ".0"), commit})
	}
	return all
}

func released(name string) release {
	return releases[slices.IndexFunc(releases, func(r release) bool { return r.name == name })]
}

// since returns a release and all later ones.
func since(first release) []release { return releases[slices.Index(releases, first):] }

// isSince reports whether r is the given release or a later one.
func (r release) isSince(first release) bool { return slices.Contains(since(first), r) }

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

// forPrevious runs a subtest for the previous release.
func forPrevious(t *testing.T, test func(*testing.T, release)) { forEachSince(t, previous, test) }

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
