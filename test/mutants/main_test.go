package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

const (
	root = "../.."
	page = root + "/test/mutants/hazards.md"
)

var update = flag.Bool("update", false, "update the tables in test/mutants/hazards.md and test/mutants/planted-bugs.md")

func mutants(t *testing.T) []mutant {
	t.Helper()
	all, err := readMutants(root)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestFit checks that the edits of each mutant still apply to the code, and that its script exists.
func TestFit(t *testing.T) {
	names := map[string]bool{}
	for _, m := range mutants(t) {
		if names[m.name] {
			t.Errorf("two mutants are named %s", m.name)
		}
		names[m.name] = true
		if _, err := m.editedFiles(os.DirFS(root)); err != nil {
			t.Errorf("mutant %s: %v", m.name, err)
		}
		// the mutant names a Go test or no test at all, so there is no script file
		if !strings.Contains(m.script, "/") {
			continue
		}
		if _, err := os.Stat(m.scriptFile()); err != nil {
			t.Errorf("mutant %s: %v", m.name, err)
		}
	}
}

// scriptFile returns the file of the mutant's script.
func (m *mutant) scriptFile() string {
	_, name, _ := strings.Cut(m.script, "/")
	return filepath.Join(root, m.pkg, "testdata", name+".txt")
}

// hazards returns the ids of the hazards that have a row in the page or a mutant.
func hazards(page string, all []mutant) []string {
	var ids []string
	for _, row := range regexp.MustCompile(`(?m)^\| (H\d+) \|`).FindAllStringSubmatch(page, -1) {
		ids = append(ids, row[1])
	}
	for _, m := range all {
		ids = append(ids, m.hazards...)
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return !strings.HasPrefix(id, "H") })
}

// testedInGo maps each hazard that no script can reproduce, because it arises outside the cores, or needs a second
// history of maps, a million keys, a large cluster or a malformed message, to the Go file that tests it.
var testedInGo = map[string]string{
	"H81":  "pkg/store/internal/storetest/keep.go",
	"H105": "pkg/store/internal/storetest/clone.go",
	"H106": "pkg/client/verify_test.go",
	"H190": "internal/core/osd/gaps_test.go",
	"H195": "internal/core/pg/write_omap_test.go",
	"H196": "internal/core/pg/recovery_rejected_test.go",
	"H197": "internal/core/pg/recovery_rejected_test.go",
	"H205": "pkg/store/internal/storetest/dedup.go",
	"H206": "internal/core/pg/recovery_family_test.go",
	"H260": "internal/core/pg/disk_test.go",
	"H261": "internal/core/pg/recovery_busy_test.go",
	"H262": "internal/core/osd/busy_test.go",
	"H263": "internal/core/osd/busy_test.go",
	"H264": "internal/core/pg/recovery_busy_test.go",
	"H275": "internal/core/pg/slowlink_test.go",
	"H359": "internal/core/osd/large_test.go",
	"H360": "internal/core/mon/failure_test.go",
	"H361": "internal/core/osd/large_test.go",
}

// TestHazards checks that test/mutants/hazards.md lists all scripts and mutants. Each hazard needs a test script
// named after it. A hazard that a protocol rule prevents also needs a mutant.
func TestHazards(t *testing.T) {
	all := mutants(t)
	b, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	named, err := testdataFiles(root, "h*_*.txt")
	if err != nil {
		t.Fatal(err)
	}
	text := string(b)
	for _, h := range hazards(text, all) {
		scripts, names := scriptsOf(t, h, named, all), mutantsOf(h, all)
		if len(scripts) == 0 {
			t.Errorf("%s has no script", h)
		}
		if len(names) == 0 && h != "H19" {
			t.Errorf("%s has no mutant", h)
		}
		row := regexp.MustCompile(`(?m)^(\| ` + h + ` \| [^|]+ \| [^|]+ \|)[^|]*\|[^|]*\|$`)
		if n := len(row.FindAllString(text, -1)); n != 1 {
			t.Errorf("%s has %d rows in %s", h, n, page)
		}
		text = row.ReplaceAllString(text, "$1 "+links(scripts)+" | "+strings.Join(names, ", ")+" |")
	}
	switch {
	case *update:
		if err := os.WriteFile(page, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	case text != string(b):
		t.Errorf("%s is out of date: go test ./test/mutants -run Hazards -update", page)
	}
}

// scriptsOf returns the paths, relative to the repository root, of the scripts that are named after a hazard or used by
// its mutants. named lists the scripts that are named after any hazard.
func scriptsOf(t *testing.T, hazard string, named []string, all []mutant) []string {
	t.Helper()
	if file, ok := testedInGo[hazard]; ok {
		return []string{file}
	}
	var number int
	fmt.Sscanf(hazard, "H%d", &number)
	files := slices.DeleteFunc(slices.Clone(named), func(file string) bool {
		return !strings.HasPrefix(filepath.Base(file), fmt.Sprintf("h%02d_", number))
	})
	if len(files) == 0 {
		return nil
	}
	for _, m := range all {
		if strings.Contains(m.script, "/") && slices.Contains(m.hazards, hazard) && !slices.Contains(files, m.scriptFile()) {
			files = append(files, m.scriptFile())
		}
	}
	for i, file := range files {
		rel, err := filepath.Rel(root, file)
		if err != nil {
			t.Fatal(err)
		}
		files[i] = filepath.ToSlash(rel)
	}
	return files
}

func links(files []string) string {
	var all []string
	for _, file := range files {
		dir, _, _ := strings.Cut(filepath.ToSlash(filepath.Dir(file)), "/testdata")
		pkg := filepath.Base(dir)
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		all = append(all, fmt.Sprintf("[%s: %s](../../%s)", pkg, name, file))
	}
	return strings.Join(all, ", ")
}

func mutantsOf(hazard string, all []mutant) []string {
	var names []string
	for _, m := range all {
		switch {
		case !slices.Contains(m.hazards, hazard):
		case m.script == "":
			names = append(names, m.name+" (harmless)")
		default:
			names = append(names, m.name)
		}
	}
	return names
}

// TestSome tries a few mutants with their scripts; make mutants tries all of them.
func TestSome(t *testing.T) {
	testenv.Long(t, "compiles packages with mutants")
	chosen := sample(mutants(t), func(m *mutant) bool { return m.script != "" })
	try := trial{root: root, jobs: 2, noSim: true, out: t.Output()}
	if err := try.run(t.Context(), chosen); err != nil {
		t.Error(err)
	}
}

// TestSimulated checks that the simulator detects a few mutants at their recorded seeds, and that the same seeds pass
// on unmodified code. If a change to the cores has made a recorded seed ineffective, the test searches for a new one.
// The mutants that mishandle stale monitors are always among them.
func TestSimulated(t *testing.T) {
	testenv.Long(t, "compiles a simulator with mutants")
	want := map[string]string{"absent-means-removed": "removed without an order (I15)", "higher-means-newer": "stale monitors do not say so (I15)"}
	always := func(m mutant) bool { return want[m.name] != "" }
	chosen := sample(mutants(t), func(m *mutant) bool { return m.sim.scenario != "" && !always(*m) })
	chosen = append(chosen, slices.DeleteFunc(mutants(t), func(m mutant) bool { return !always(m) })...)
	try := trial{root: root, jobs: 2, known: true, noScript: true, out: t.Output()}
	if err := try.run(t.Context(), chosen); err != nil {
		t.Error(err)
	}
	for _, m := range chosen {
		if always(m) && m.sim.checker != want[m.name] {
			t.Errorf("mutant %s: violation %q, want %q", m.name, m.sim.checker, want[m.name])
		}
	}
}

// TestStuckPG checks that the simulator fails every run in which a PG stays degraded. In the mutant's scenario, that
// happens only after the final repair.
func TestStuckPG(t *testing.T) {
	testenv.Long(t, "compiles a simulator with a mutant")
	all := mutants(t)
	m := all[slices.IndexFunc(all, func(m mutant) bool { return m.name == "repair-never-ends" })]
	files, err := m.editedFiles(os.DirFS(root))
	if err != nil {
		t.Fatal(err)
	}
	var v variant
	if v.build, err = newBuild(root, t.TempDir(), files); err != nil {
		t.Fatal(err)
	}
	for seed := uint64(1); seed <= 10; seed++ {
		if f, err := v.search(t.Context(), m.sim.scenario, seed, seed); err != nil || f.Judge != m.sim.checker {
			t.Errorf("seed %d: violation %q, want %q: %v", seed, f.Judge, m.sim.checker, err)
		}
	}
}

// sample returns three mutants that satisfy the predicate can, spread evenly over the list.
func sample(all []mutant, can func(*mutant) bool) []mutant {
	all = slices.DeleteFunc(all, func(m mutant) bool { return !can(&m) })
	chosen := make([]mutant, 3)
	for i := range chosen {
		chosen[i] = all[i*len(all)/len(chosen)]
	}
	return chosen
}

func TestVerdict(t *testing.T) {
	const ran = "=== RUN   TestScripts/x\n"
	for out, want := range map[string]verdict{
		ran + "    --- FAIL: TestScripts/x (0.00s)\n":  caught,
		ran + "panic: broken invariant\n":              caught,
		ran + "panic: test timed out after 1m0s\n":     timedOut,
		ran + "signal: killed\n":                       broken,
		"--- FAIL: TestScripts (0.00s)\n":              broken,
		"FAIL\tzeph/internal/core/pg [build failed]\n": broken,
	} {
		if got := verdictOf(out, true, "TestScripts/x"); got != want {
			t.Errorf("%q: got %s, want %s", out, got, want)
		}
	}
	if got := verdictOf(ran, false, "TestScripts/x"); got != survived {
		t.Errorf("a script that passes: got %s", got)
	}
}

// TestEnough checks that the simulator detects at least 45 mutants, each within maxSeeds seeds and maxTime, and that
// test/mutants/planted-bugs.md lists them.
func TestEnough(t *testing.T) {
	all := mutants(t)
	shown := 0
	for _, m := range all {
		if m.sim.scenario == "" {
			continue
		}
		shown++
		if m.sim.seed > maxSeeds || m.sim.took > maxTime {
			t.Errorf("%s: seed %d, %v", m.name, m.sim.seed, m.sim.took)
		}
		if _, err := os.Stat(filepath.Join(root, scenarioDir, m.sim.scenario+".yaml")); err != nil {
			t.Errorf("%s: %v", m.name, err)
		}
	}
	if shown < 45 {
		t.Errorf("the simulator notices %d mutants, expected at least 45", shown)
	}
	if *update {
		if err := writeTable(root, all); err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile(filepath.Join(root, simPage))
	if err != nil {
		t.Fatal(err)
	}
	if !table.Match(page) || withTable(string(page), all) != string(page) {
		t.Errorf("%s is out of date: go test ./test/mutants -run Enough -update", simPage)
	}
}

// TestParse parses valid and invalid files of mutants.
func TestParse(t *testing.T) {
	const head = "hazard H1 H2\nscript TestScripts/x\nsim leases 3 1.5s some judge\nA rule\nis left out.\n\n"
	m, err := parseMutant(head + "=== a.go\n one\n-two\n+2\n\n=== b.go\n+new\n old\n")
	if err != nil {
		t.Fatal(err)
	}
	want := []edit{{"a.go", "one\ntwo\n\n", "one\n2\n\n"}, {"b.go", "old\n", "new\nold\n"}}
	if !slices.Equal(m.edits, want) || m.why != "A rule is left out." || len(m.hazards) != 2 || m.script != "TestScripts/x" || m.sim.String() != "leases 3 1.5s some judge" {
		t.Errorf("%+v", m)
	}
	for _, bad := range []string{"sim leases 1s judge\n" + head + "=== a.go\n-a\n", head, head + "-two\n", head + "=== a.go\ntwo\n", "script x\nWhy.\n\n=== a.go\n-a\n", "hazard H1\nscript x\n\n=== a.go\n-a\n"} {
		if _, err := parseMutant(bad); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
