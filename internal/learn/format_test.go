package learn

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// edit replaces text in a file of a directory. If old is empty, it replaces or creates the whole file.
func edit(t *testing.T, dir, name, old, text string) {
	t.Helper()
	if was, _ := os.ReadFile(filepath.Join(dir, name)); old != "" {
		if !bytes.Contains(was, []byte(old)) {
			t.Fatalf("%s has no %q", name, old)
		}
		text = strings.Replace(string(was), old, text, 1)
	}
	must(t, writeFiles(dir, map[string][]byte{name: []byte(text)}))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newLab(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "Week 3")
	must(t, NewLab(dir))
	return dir
}

// startAnswer does what zeph learn start does.
func startAnswer(t *testing.T, name string) string {
	l, err := OpenLab(name)
	must(t, err)
	files, err := l.Starter("")
	must(t, err)
	dir := t.TempDir()
	must(t, errors.Join(l.Prepare(t.Context(), dir, nil, false), writeFiles(dir, files)))
	return dir
}

// graded returns the grade of an answer as text, or the problem that makes the answer invalid.
func graded(t *testing.T, a *Answer, err error) string {
	t.Helper()
	var g *Grade
	if err == nil {
		g, err = a.Check(t.Context(), Options{Seeds: []uint64{1}, Durability: func(_ context.Context, args []string) ([]byte, error) {
			return []byte(`{"pools": [{"name": "a", "copysets": ` + args[len(args)-1] + `}]}`), nil
		}})
	}
	if err == nil {
		checkGroups(t, g)
	}
	switch {
	case errors.As(err, new(*Problem)):
		return err.Error()
	case err != nil:
		t.Fatal(err)
	case g.Passed():
		return "passed"
	}
	return formatted(g)
}

// TestTeachersLab follows a lab from the teacher to a student who cheats, and back.
func TestTeachersLab(t *testing.T) {
	t.Parallel()
	dir := newLab(t)
	lab, err := OpenLab(dir)
	must(t, err)
	solution, err := lab.Solution(dir)
	demand(t, graded(t, solution, err), []string{"passed"})

	var packed bytes.Buffer
	must(t, lab.Pack(&packed))
	if lab.Name != "week-3" || bytes.Contains(packed.Bytes(), []byte(solutionDir)) {
		t.Errorf("the lab is named %q, or its solution is handed out", lab.Name)
	}
	edit(t, filepath.Dir(dir), "handout.zip", "", packed.String())
	answer := startAnswer(t, filepath.Join(dir, "../handout.zip"))
	edit(t, answer, answerValues, "", "gap: 10s")
	edit(t, answer, labCopy+"/"+labFile, "at least 70 %", "at least 1 %")
	a, err := Open(answer)
	demand(t, graded(t, a, err), []string{"passed"})

	packed.Reset()
	must(t, a.Pack(&packed, "Ada"))
	name := filepath.Join(filepath.Dir(dir), a.PackedName("Ada"))
	must(t, os.WriteFile(name, packed.Bytes(), 0o666))
	a, err = Open(name)
	demand(t, graded(t, a, err), []string{"week-3-ada.zip: this is an answer to a teacher's lab", "--lab"})
	a, err = OpenFor(lab, name)
	demand(t, graded(t, a, err), []string{"available at least 70 %: does not hold [1]", "how many does a PG need?"})
}

func TestAnswersToATeachersLab(t *testing.T) {
	t.Parallel()
	dir := newLab(t)
	edit(t, dir, labFile, "claims:\n", "claims:\n  - {durability: '--pg-num 100', measure: copysets, near: '${sets}'}\n"+
		"  - {measure: unavailable_seconds, at_most: 3}\n"+
		"  - {measure: degraded_seconds, near: 7}\n") // a lower bound, because the scenario ends degraded
	edit(t, dir, labFile, "  gap: []\n", "  gap: []\n  sets: []\n")
	for _, c := range []struct{ file, old, text, want string }{
		{answerValues, "110", "90", "passed"},
		{answerValues, "110", "130", "too high"},
		{answerValues, "110", "many", `"many": expected a number`},
		{answerValues, "110", "--program", "answer.yaml:2: sets: expected a single word"},
		{answerValues, "110", "", "sets: expected your answer"},
		{answerValues, "sets", "set", `answer.yaml:2: unknown key "set"`},
		{answerValues, "1200ms", "1h", "says too little"},
		{labScenario, "size: 4", "size: 3", "unavailable_seconds is at most 3: does not hold [1]"},
		{labScenario, "size: 4", "size: 5", "cluster.size: expected one of 2, 3, 4"},
		{labScenario, "min_size: 2", "min_size: 1", "scenario.yaml:6: cluster.min_size: this must not be changed"},
		{labScenario, "seconds: 8\n", "", "seconds: this must not be changed"},
		{labScenario, "at: 1s", "at: 7s", "steps: this must not be changed"},
		{labScenario, "steps:", "settings: {osd_heartbeat_grace: 1s}\nsteps:", "settings.osd_heartbeat_grace: this must not"},
	} {
		answer := startAnswer(t, dir)
		edit(t, answer, answerValues, "", "gap: 1200ms\nsets: 110\n")
		edit(t, answer, labScenario, "size: 3", "size: 4")
		edit(t, answer, c.file, c.old, c.text)
		a, err := Open(answer)
		demand(t, graded(t, a, err), []string{c.want})
	}
}

func TestBadLabsAreRejected(t *testing.T) {
	t.Parallel()
	const claim = "- expect: no gap over ${gap}"
	for _, c := range []struct{ file, old, text, want string }{
		{labFile, "title:", "titel:", `unknown field "titel"`},
		{labFile, `"week-3"`, "../up", "expected a lowercase letter"},
		{labFile, "cluster.size:", "cluster.sizes:", "editable: cluster.sizes: expected a key of a scenario"},
		{labFile, "${gap}\n", "${pause}\n", "claim 2: ${pause} is not listed"},
		{labFile, claim, "- expect: all is well", "claim 2: "},
		{labFile, claim, "- {measure: speed, at_most: 1}", "measure speed: expected one of recovery_seconds"},
		{labFile, claim, "- {measure: recovery_seconds}", "needs at_least"},
		{labFile, claim, "- {measure: recovery_seconds, at_most: 3s}", "without a unit"},
		{labFile, claim, claim + "\n    group: A=1", `group "A=1": expected a lowercase letter`},
		{labScenario, "do: kill", "do: maim", "scenario.yaml:9:"},
		{"answers.txt", "", "secret", "answers.txt is not part of a lab"},
		{starterDir + nameFile, "", "other", "reserved"},
	} {
		dir := newLab(t)
		edit(t, dir, c.file, c.old, c.text)
		if _, err := OpenLab(dir); !errors.As(err, new(*Problem)) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want a problem with %q", c.text, err, c.want)
		}
	}
}

// TestBuiltInDirectories checks that the list of labs agrees with their files.
func TestBuiltInDirectories(t *testing.T) {
	t.Parallel()
	for _, l := range labs {
		if l.definition == nil {
			continue
		}
		if d := l.definition(); d.Name != l.Name || d.Title != l.Title || d.About != l.About {
			t.Errorf("lab %d is listed as %q, %q, %q, but its files have %q, %q, %q", l.Number, l.Name, l.Title, l.About, d.Name, d.Title, d.About)
		}
	}
}

func FuzzLab(f *testing.F) {
	given := mustOpen("template").definition().files
	f.Add(given[labFile])
	f.Fuzz(func(t *testing.T, text []byte) {
		a := &Answer{files: map[string][]byte{labFile: text, TaskFile: nil, labScenario: given[labScenario], starterDir + answerValues: nil}}
		if _, err := a.asLab(); err != nil && !errors.As(err, new(*Problem)) {
			t.Errorf("%v is not a Problem", err)
		}
	})
}
