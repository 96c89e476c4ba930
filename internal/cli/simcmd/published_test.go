package simcmd

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/experiment"
	"zeph/internal/sim/scenario"
)

// TestPublishedStudies checks that the page has the command of each study, and that all of its points are valid.
func TestPublishedStudies(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/internals/validation.md")
	if err != nil {
		t.Fatal(err)
	}
	lessons := scenario.Shipped()
	names := slices.DeleteFunc(builtInNames(), func(name string) bool { return slices.Contains(lessons, name) })
	if commands := strings.Count(string(page), "\nzeph experiment "); commands != len(names) {
		t.Errorf("the page has %d commands for the studies %v", commands, names)
	}
	for _, name := range names {
		text, err := builtInText(name)
		if err != nil {
			t.Fatal(err)
		}
		command := regexp.MustCompile("zeph experiment " + name + " .*\n").FindString(string(text))
		if command == "" || !strings.Contains(string(page), command) {
			t.Errorf("%s: the page does not have its command %q", name, command)
		}
		study := experiment.Study{FirstSeed: 1, LastSeed: 1, Target: scenario.Sim}
		for _, match := range regexp.MustCompile(`--vary (\S+)`).FindAllStringSubmatch(command, -1) {
			v, err := experiment.ParseVary(match[1])
			if err != nil {
				t.Fatal(err)
			}
			study.Vary = append(study.Vary, v)
		}
		p, err := experiment.NewPlan(study, name+".yaml", text, 0)
		if err != nil || p.Name != name || len(p.Scenarios) < 2 {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
	if _, err := builtInText("mclok"); err == nil || !strings.Contains(err.Error(), "did you mean mclock?") {
		t.Errorf("an unknown name: %v", err)
	}
}

// TestStudyCanBeRepeated checks that a study's output directory does not hide the built-in scenario of that name.
func TestStudyCanBeRepeated(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("mclock", 0o755); err != nil {
		t.Fatal(err)
	}
	if name, _, err := ScenarioText(nil, "mclock"); err != nil || name != "mclock.yaml" {
		t.Errorf("got %q, %v", name, err)
	}
}
