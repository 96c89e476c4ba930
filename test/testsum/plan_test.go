package main

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"zeph/internal/test/testenv"
)

const root = "../.."

// goTest is a top-level test, or one of the subtests that the plan can name: a walk, a test's last release, or a part
// of the web UI's TestLab.
type goTest struct {
	dir  string // from the root
	name string
}

var testFunc = regexp.MustCompile(`^func ((?:Test|Fuzz|Example)\w*)\(.*`)

var subtest = regexp.MustCompile(`t\.Run\("([^"]+)"`)

// allTests lists the tests of all modules.
var allTests = sync.OnceValues(func() (tests []goTest, err error) {
	p, err := readPlan(root)
	if err != nil {
		return nil, err
	}
	tree := testenv.SourceTree(root)
	err = fs.WalkDir(tree, ".", func(file string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && isIgnored(file) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(tree, file)
		for line := range strings.Lines(string(text)) {
			m := testFunc.FindStringSubmatch(line)
			if m == nil {
				continue
			}
			switch name := m[1]; {
			case name == "TestMain":
			case name == "TestWalks":
				walks, _ := fs.Glob(tree, path.Dir(file)+"/testdata/walks/*.sh")
				for _, walk := range walks {
					tests = append(tests, goTest{path.Dir(file), name + "/" + strings.TrimSuffix(path.Base(walk), ".sh")})
				}
			case name == "TestLab" && path.Dir(file) == "test/page":
				for _, sub := range subtest.FindAllStringSubmatch(string(text), -1) {
					tests = append(tests, goTest{path.Dir(file), name + "/" + sub[1]})
				}
			case strings.Contains(m[0], "forEachRecorded("):
				suffix := "-" + strings.Split(m[0], `"`)[1] + ".tar.xz"
				archives, _ := filepath.Glob(filepath.Join(root, path.Dir(file), "testdata/recordings/*"+suffix))
				for _, archive := range archives {
					tests = append(tests, goTest{path.Dir(file), name + "/" + strings.TrimSuffix(filepath.Base(archive), suffix)})
				}
			case strings.Contains(m[0], "forEachSince("), strings.Contains(m[0], "forPrevious("):
				tests = append(tests, goTest{path.Dir(file), name + "/" + p.lastRelease})
			default:
				tests = append(tests, goTest{path.Dir(file), name})
			}
		}
		return err
	})
	return tests, err
})

func ourPlan(t *testing.T) (*plan, []goTest) {
	t.Helper()
	t.Parallel()
	p, err := readPlan(root)
	if err != nil {
		t.Fatal(err)
	}
	tests, err := allTests()
	if err != nil {
		t.Fatal(err)
	}
	return p, tests
}

// named returns the tests that one of the names selects, as go test's -run does.
func (p *plan) named(names []string, tests []goTest) (selected []goTest) {
	for _, name := range names {
		levels := strings.Split(p.testPattern([]string{name}), "/")
		var patterns []*regexp.Regexp
		for _, level := range levels {
			patterns = append(patterns, regexp.MustCompile(level))
		}
		for _, test := range tests {
			parts := strings.Split(test.name, "/")
			if len(parts) >= len(patterns) && slices.EqualFunc(patterns, parts[:len(patterns)], (*regexp.Regexp).MatchString) {
				selected = append(selected, test)
			}
		}
	}
	return selected
}

// inPackages returns the tests in a job's packages.
func (p *plan) inPackages(t *testing.T, e entry, tests []goTest) []goTest {
	t.Helper()
	packages, err := p.packages(e)
	if err != nil {
		t.Fatalf("job %s: %v", e.Name, err)
	}
	dirs := make(map[string]bool)
	for _, pkg := range packages {
		dirs[path.Join(e.Module, pkg)] = true
	}
	return slices.DeleteFunc(slices.Clone(tests), func(test goTest) bool { return !dirs[test.dir] })
}

// leftOut returns the tests that no part of test-all runs in full.
func (p *plan) leftOut(t *testing.T, tests []goTest) []goTest {
	t.Helper()
	runs := make(map[goTest]bool)
	for _, part := range p.TestAll {
		for _, e := range part.Jobs {
			if e.Make != "" || e.Size == "quick" || len(e.Flags)+len(e.Env) > 0 { // the last two are variations
				continue
			}
			selected := p.inPackages(t, e, tests)
			skipped := p.named(e.Skip, selected)
			if len(e.Run) > 0 {
				selected = p.named(e.Run, selected)
			}
			for _, test := range selected {
				runs[test] = runs[test] || !slices.Contains(skipped, test)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(tests), func(test goTest) bool { return runs[test] || p.Elsewhere[test.dir] != "" })
}

func TestEveryTestBelongsToATier(t *testing.T) {
	p, tests := ourPlan(t)
	if runtime.GOOS != "linux" {
		t.Skip("some packages have tests only on Linux")
	}
	// These stand for the kinds of test that a contributor may forget.
	forgotten := []goTest{{"internal/test/manual", "TestWalks/new"}, {"gateway/s3/new", "TestNew"}, {"test/new-module", "TestNew"}}
	leftOut := p.leftOut(t, slices.Concat(tests, forgotten))
	for _, test := range leftOut {
		if !slices.Contains(forgotten, test) {
			t.Errorf("no part of test-all runs %s in %s; add it to %s", test.name, test.dir, planFile)
		}
	}
	for _, test := range forgotten {
		if !slices.Contains(leftOut, test) {
			t.Errorf("%v would not be reported", test)
		}
	}
}

// TestEveryNameExists prevents a renamed test or package from silently leaving its tier.
func TestEveryNameExists(t *testing.T) {
	p, tests := ourPlan(t)
	makefile, err := os.ReadFile(root + "/Makefile")
	if err != nil {
		t.Fatal(err)
	}
	targets := slices.Collect(maps.Values(p.Elsewhere))
	for _, part := range slices.Concat(p.TestAll, []part{{"test", p.Test}, {"ci", p.CI}}) {
		if jobs, err := p.jobs(part); err != nil || len(jobs) == 0 {
			t.Fatalf("%s has %d jobs: %v", part.Name, len(jobs), err)
		}
		for _, e := range part.Jobs {
			if e.Make != "" {
				targets = append(targets, e.Make)
				continue
			}
			candidates := p.inPackages(t, e, tests)
			for _, name := range slices.Concat(e.Run, e.Skip) {
				if runtime.GOOS == "linux" && len(p.named([]string{name}, candidates)) == 0 {
					t.Errorf("job %s of %s names %s, which is not in its packages", e.Name, part.Name, name)
				}
			}
			patterns, _ := p.expand(slices.Concat(e.Packages, e.Except)) // p.jobs has checked the groups
			for _, pattern := range patterns {
				if _, err := os.Stat(path.Join(root, e.Module, strings.TrimSuffix(pattern, "..."))); err != nil {
					t.Errorf("job %s of %s: %v", e.Name, part.Name, err)
				}
			}
		}
	}
	for _, target := range targets {
		if !strings.Contains(string(makefile), "\n"+target+":") {
			t.Errorf("%s names make %s: no such target", planFile, target)
		}
	}
}

// TestManualListsTheParts compares the plan with the table that says which parts to run after a change.
func TestManualListsTheParts(t *testing.T) {
	p, _ := ourPlan(t)
	text, err := os.ReadFile(root + "/test/README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "| part |")
	table, _, _ = strings.Cut(table, "\n\n")
	var listed, planned []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(.+?)` \\|").FindAllStringSubmatch(table, -1) {
		listed = append(listed, row[1])
	}
	for _, part := range p.TestAll {
		planned = append(planned, part.Name)
	}
	if !slices.Equal(listed, planned) {
		t.Errorf("test/README.md lists the parts %q, and %s has %q", listed, planFile, planned)
	}
}

func TestJobCommands(t *testing.T) {
	p, _ := ourPlan(t)
	p.lastRelease, p.Groups["stores"] = "0.6", []string{"./pkg/store/..."}
	const goTest = "go test -json -vet=off -timeout=60m "
	for _, c := range []struct {
		entry
		slots int
		want  string // the command, or a part of the error
	}{
		{entry{Make: "vet", Schedule: "alone"}, 2, "make --silent --no-print-directory vet"},
		{entry{Packages: []string{"./a"}, Module: "s3", Schedule: "idle"}, 0, "nice -n 10 go test -C s3 -json -vet=off -timeout=60m -short=false -count=1 ./a"},
		{entry{Packages: []string{"./a"}, Size: "quick", Race: true}, 1, goTest + "-race -short -count=1 -parallel=1 ./a"},
		{entry{Packages: []string{"./a"}, Run: []string{"TestA/LAST", "TestB*"}}, 1, goTest + `-short=false -count=1 -run=^TestA$/^0\.6$|^TestB.*$ ./a`},
		{entry{Packages: []string{"stores"}, Except: []string{"./pkg/store/disk/..."}, Flags: []string{"-x"}}, 1,
			goTest + "-short=false -count=1 ./pkg/store ./pkg/store/mem -x"},
		{entry{Packages: []string{"store"}}, 0, `no group "store"`},
		{entry{Packages: []string{"./a"}, Size: "big"}, 0, "expected quick or rest"},
		{entry{Packages: []string{"./a"}, Size: "rest", Run: []string{"TestA"}}, 0, "cannot be combined"},
		{entry{Packages: []string{"./a"}, Make: "vet"}, 0, "either make or packages"},
		{entry{Make: "vet", Schedule: "last"}, 0, "expected idle or alone"},
	} {
		j, err := p.job(c.entry)
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%+v: %v, want %s", c.entry, err, c.want)
			}
		} else if got := strings.Join(j.command(), " "); got != c.want || j.slots(2) != c.slots {
			t.Errorf("%+v: %s in %d slots, want %s in %d", c.entry, got, j.slots(2), c.want, c.slots)
		}
	}
}

func TestUnknownParts(t *testing.T) {
	p, _ := ourPlan(t)
	if parts, err := p.parts("test-all", []string{"walks", "race"}); err != nil || len(parts) != 2 || parts[0].Name != "walks" {
		t.Errorf("got %v, %v", parts, err)
	}
	if parts, err := p.parts("test-all", []string{"platforms"}); err != nil || len(parts) < 2 {
		t.Errorf("a part does not select its pieces: got %v, %v", parts, err)
	}
	if _, err := p.parts("test-all", []string{"walk"}); err == nil || !strings.Contains(err.Error(), " walks ") {
		t.Errorf("the error does not list the parts: %v", err)
	}
}
