package osdlab

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/testenv"
)

// publicSeeds is learn.PublicSeeds, which this package cannot import.
const publicSeeds = 20

// python returns the command for a solution that uses the Python starter's node.py.
func python(t *testing.T, source string) func() *exec.Cmd {
	interpreter, dir := testenv.Python(t, "json", "python3"), t.TempDir()
	for name, text := range map[string]string{"solution.py": source, "node.py": readFile(t, "../../starters/python/node.py")} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return func() *exec.Cmd {
		// Import the solution, and skip site-packages, because starting Python is most of what these tests cost.
		cmd := exec.Command(interpreter, "-S", "-c", "import solution; solution.OSD().run()")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONUNBUFFERED=", "PYTHONDONTWRITEBYTECODE=")
		return cmd
	}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func model(t *testing.T, lab int) string { return readFile(t, fmt.Sprintf("testdata/lab%d.py", lab)) }

func mustRun(t *testing.T, o Options) *Result {
	t.Helper()
	r, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestModelSolutions runs a few seeds. To run more, check the solutions with "zeph learn check --secret".
func TestModelSolutions(t *testing.T) {
	t.Parallel()
	for lab := 8; lab <= 10; lab++ {
		command := python(t, model(t, lab))
		for seed := range uint64(5) {
			if r := mustRun(t, Options{Lab: lab, Seed: seed + 1, Command: command}); r.Failure != nil {
				t.Errorf("lab %d, seed %d: %s\n%s%s", lab, r.Seed, r.Failure.Why, r.ShortDiagram(), strings.Join(r.Failure.Output, "\n"))
			}
		}
	}
}

// wrongSolution is a paragraph of testdata/wrong.txt.
type wrongSolution struct {
	name, says, source string
	lab                int
	seed               uint64
}

func wrongSolutions(t *testing.T) (all []wrongSolution) {
	for _, paragraph := range strings.Split(strings.TrimSpace(readFile(t, "testdata/wrong.txt")), "\n\n")[1:] {
		lines := strings.Split(paragraph, "\n")
		w := wrongSolution{says: strings.TrimPrefix(lines[1], "says: ")}
		if _, err := fmt.Sscanf(lines[0], "lab %d, seed %d:", &w.lab, &w.seed); err != nil {
			t.Fatalf("%s: %v", lines[0], err)
		}
		_, name, _ := strings.Cut(lines[0], ": ")
		w.name, w.source = fmt.Sprint("lab ", w.lab, " ", name), model(t, w.lab)
		for edit := range slices.Chunk(lines[2:], 2) {
			if n := strings.Count(w.source, edit[0][2:]); n != 1 {
				t.Fatalf("%s: the model solution contains %q %d times, want once", w.name, edit[0][2:], n)
			}
			w.source = strings.Replace(w.source, edit[0][2:], strings.ReplaceAll(edit[1][2:], `\n`, "\n"), 1)
		}
		all = append(all, w)
	}
	return all
}

// catch returns a run with a public seed in which the wrong solution fails as expected.
func (w *wrongSolution) catch(t *testing.T) *Result {
	command := python(t, w.source)
	for i := range uint64(publicSeeds) {
		r := mustRun(t, Options{Lab: w.lab, Seed: (w.seed-1+i)%publicSeeds + 1, Command: command})
		if f := r.Failure; f != nil && f.Kind != Misbehaved && strings.Contains(f.Why+f.Try, w.says) {
			return r
		}
	}
	t.Fatalf("no public seed fails with %q", w.says)
	return nil
}

func TestWrongSolutions(t *testing.T) {
	t.Parallel()
	for _, w := range wrongSolutions(t) {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			t.Log(w.catch(t).Failure.Why)
		})
	}
}

// TestShrink shrinks a stale read, which needs a partition, two stale maps, a write and a read at most.
func TestShrink(t *testing.T) {
	t.Parallel()
	all := wrongSolutions(t)
	w := all[slices.IndexFunc(all, func(w wrongSolution) bool { return strings.Contains(w.name, "serves reads without asking") })]
	small, err := Shrink(t.Context(), w.catch(t), func(int, int) {})
	if err != nil {
		t.Fatal(err)
	}
	diagram := small.ShortDiagram()
	if len(small.Steps) == 0 || len(small.Steps) > 5 || !strings.Contains(diagram, "is partitioned") || !strings.Contains(diagram, "write epoch=") {
		t.Errorf("steps %v:\n%s", small.Steps, diagram)
	}
	if again := mustRun(t, small.Options); !slices.Equal(again.Lines, small.Lines) || again.Failure.Why != small.Failure.Why {
		t.Errorf("the replay differs:\n%s\nwant:\n%s", again.Diagram(), small.Diagram())
	}
}
