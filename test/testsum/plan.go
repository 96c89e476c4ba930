package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
)

// planFile says which tests each tier runs. Its header explains the keys.
const planFile = "test/plan.yaml"

// plan is the content of planFile.
type plan struct {
	Groups    map[string][]string `yaml:"groups"`
	Elsewhere map[string]string   `yaml:"elsewhere"` // from a package's directory to the make target that tests it
	Test      []entry             `yaml:"test"`
	CI        []entry             `yaml:"ci"`
	TestAll   []part              `yaml:"test-all"`

	root        string              // the checkout
	lastRelease string              // as in the names of test/v1's subtests, such as "0.6"
	tested      map[string][]string // by module, the packages that have tests; filled when they are first needed
}

// part is a named list of jobs. One part has finished before the next one starts.
type part struct {
	Name string  `yaml:"part"`
	Jobs []entry `yaml:"jobs"`
}

// entry describes a job.
type entry struct {
	Name     string   `yaml:"name"`
	Make     string   `yaml:"make"`
	Module   string   `yaml:"module"`
	Packages []string `yaml:"packages"`
	Except   []string `yaml:"except"`
	Run      []string `yaml:"run"`
	Skip     []string `yaml:"skip"`
	Size     string   `yaml:"size"`
	Race     bool     `yaml:"race"`
	ARM64    bool     `yaml:"arm64"`
	Flags    []string `yaml:"flags"`
	Env      []string `yaml:"env"`
	Schedule string   `yaml:"schedule"`
}

var (
	pureRow        = regexp.MustCompile(`(?m)^([a-z]\S*) +(?:pure|core) `)
	lastReleaseRow = regexp.MustCompile(`(?m)^(\S+?)(?:\.0)? \S+\n\z`)
)

// readPlan reads the plan of the checkout in root.
func readPlan(root string) (*plan, error) {
	texts := make(map[string][]byte)
	const layout, releases = "internal/test/layout/table_test.go", "scripts/release/releases.txt"
	for _, name := range []string{planFile, layout, releases} {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		texts[name] = text
	}
	p := &plan{root: root, Groups: make(map[string][]string), tested: make(map[string][]string)}
	if err := yaml.UnmarshalWithOptions(texts[planFile], p, yaml.Strict()); err != nil {
		return nil, fmt.Errorf("%s: %w", planFile, err)
	}
	for _, row := range pureRow.FindAllSubmatch(texts[layout], -1) {
		p.Groups["pure"] = append(p.Groups["pure"], "./"+string(row[1]))
	}
	last := lastReleaseRow.FindSubmatch(texts[releases])
	if last == nil {
		return nil, fmt.Errorf("%s does not end with a version and its commit", releases)
	}
	p.lastRelease = string(last[1])
	return p, nil
}

// parts returns the parts of a tier. If there are names, it returns only those parts. A name also selects
// its pieces, which are called NAME-PIECE.
func (p *plan) parts(tier string, names []string) ([]part, error) {
	var all []part
	switch tier {
	case "test":
		all = []part{{tier, p.Test}}
	case "ci":
		all = []part{{tier, p.CI}}
	case "test-all":
		all = p.TestAll
	default:
		return nil, fmt.Errorf("there is no tier %q; expected test, ci or test-all", tier)
	}
	if len(names) == 0 {
		return all, nil
	}
	var known []string
	for _, part := range all {
		known = append(known, part.Name)
	}
	var chosen []part
	for _, name := range names {
		isOther := func(p part) bool { return !strings.HasPrefix(p.Name+"-", name+"-") }
		pieces := slices.DeleteFunc(slices.Clone(all), isOther)
		if len(pieces) == 0 {
			return nil, fmt.Errorf("%s has no part %q; its parts are: %s", tier, name, strings.Join(known, " "))
		}
		chosen = append(chosen, pieces...)
	}
	return chosen, nil
}

// jobs returns the jobs of a part.
func (p *plan) jobs(part part) (all []*job, err error) {
	for _, e := range part.Jobs {
		j, err := p.job(e)
		if err != nil {
			return nil, fmt.Errorf("%s: job %s: %w", planFile, e.Name, err)
		}
		all = append(all, j)
	}
	return all, nil
}

func (p *plan) job(e entry) (*job, error) {
	j := &job{name: e.Name, module: e.Module, env: e.Env, rest: e.Size == "rest"}
	switch e.Schedule {
	case "":
	case "idle":
		j.nice = true
	case "alone":
		j.alone = true
	default:
		return nil, fmt.Errorf("schedule %q: expected idle or alone", e.Schedule)
	}
	if (e.Make == "") == (len(e.Packages) == 0) {
		return nil, errors.New("expected either make or packages")
	}
	if e.Make != "" {
		j.args = []string{"make", e.Make}
		return j, nil
	}
	if e.ARM64 {
		j.env = slices.Concat(e.Env, []string{"GOARCH=arm64"})
	}
	var err error
	j.args, err = p.goTestArgs(e)
	return j, err
}

// goTestArgs returns the arguments of go test for a job.
func (p *plan) goTestArgs(e entry) (args []string, err error) {
	if e.Module != "" {
		args = append(args, "-C", e.Module)
	}
	args = append(args, "-vet=off", "-timeout=60m") // make lint runs vet
	if e.Race {
		args = append(args, "-race")
	}
	if e.ARM64 {
		emulator, err := filepath.Abs(filepath.Join(p.root, "test/on-arm64.sh"))
		if err != nil {
			return nil, err
		}
		args = append(args, `-exec="`+emulator+`"`)
	}
	switch e.Size {
	case "quick":
		args = append(args, "-short")
	case "rest":
		if len(e.Run) > 0 {
			return nil, errors.New("size rest selects the tests, so it cannot be combined with run")
		}
		fallthrough
	case "":
		args = append(args, "-short=false")
	default:
		return nil, fmt.Errorf("size %q: expected quick or rest", e.Size)
	}
	switch {
	case e.Race:
		// With the race detector, a test in virtual time limits its process to one CPU (see internal/test/bubble), which would
		// starve the clusters of the tests beside it.
		args = append(args, "-count=1", "-parallel=1")
	case e.ARM64: // Emulated tests keep their CPUs busy, and go test never caches their results.
	case e.Size == "quick":
		many := strconv.Itoa(quickAtOnce(runtime.GOMAXPROCS(0)))
		args = append(args, "-p="+many, "-parallel="+many)
	default: // Go's test cache does not see all that the long tests depend on, such as the container image.
		args = append(args, "-count=1")
	}
	if len(e.Run) > 0 {
		args = append(args, "-run="+p.testPattern(e.Run))
	}
	if len(e.Skip) > 0 {
		args = append(args, "-skip="+p.testPattern(e.Skip))
	}
	packages, err := p.packageArgs(e)
	return slices.Concat(args, packages, e.Flags), err
}

// quickAtOnce returns how many packages of quick tests run at a time, and how many tests in each. Many of them mostly
// wait, so a small machine runs more than it has CPUs. The upper limit keeps two such jobs within 4 GB of memory,
// because several packages take about 1 GB each.
func quickAtOnce(cpus int) int { return min(cpus+2, 4) }

// testPattern returns the value of -run or -skip that matches the named tests.
func (p *plan) testPattern(names []string) string {
	var patterns []string
	for _, name := range names {
		levels := strings.Split(name, "/")
		for i, level := range levels {
			if level == "LAST" {
				level = p.lastRelease
			}
			levels[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(level), `\*`, ".*") + "$"
		}
		patterns = append(patterns, strings.Join(levels, "/"))
	}
	return strings.Join(patterns, "|")
}
