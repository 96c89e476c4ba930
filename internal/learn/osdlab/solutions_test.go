package osdlab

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

// python returns the command for a solution that uses the Python starter's node.py.
func python(t *testing.T, source string) func() *exec.Cmd {
	interpreter, dir := testenv.Python(t, "json", "python3"), t.TempDir()
	for name, text := range map[string]string{"solution.py": source, "node.py": readFile(t, "../starters/python/node.py")} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	// Compile and import the solution, and skip site-packages, because starting Python is most of what these tests cost.
	if out, err := exec.Command(interpreter, "-S", "-m", "compileall", "-q", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return func() *exec.Cmd {
		cmd := exec.Command(interpreter, "-S", "-c", "import solution; solution.OSD().run()")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONUNBUFFERED=", "PYTHONDONTWRITEBYTECODE=1")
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

// TestModelSolutions runs a sample of each group. With -more-seeds, it runs the public seeds and those.
func TestModelSolutions(t *testing.T) {
	t.Parallel()
	for lab := 8; lab <= 10; lab++ {
		t.Run(fmt.Sprint(lab), func(t *testing.T) {
			seeds := []uint64{coveringSeeds + 1}
			if *moreSeeds > 0 {
				seeds = seedsUpTo(coveringSeeds + *moreSeeds)
			}
			mustPass(t, Suite{Lab: lab, Seeds: seeds, Command: python(t, model(t, lab))})
		})
	}
}

// TestAuditFindsFileForRecovery has solutions that read a shared file only if they cannot recover without it.
func TestAuditFindsFileForRecovery(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts dozens of processes")
	for name, cheat := range map[string]string{
		"past interval": `
resend = Peering.resend
def take_over(self):
    self.resends = getattr(self, "resends", 0) + 1
    if self.phase == "GetInfo" and self.resends > 30 and set(self.infos) >= set(self.map.acting):
        self.copy.__init__(self.osd, json.load(open(FILE)))
        self.activate(self.copy.patch_for(self.copy.log))
    resend(self)
Peering.resend = take_over`,
		"power loss": `
on_start = OSD.on_start
OSD.on_start = lambda self, disk: on_start(self, disk and json.load(open(FILE)))`,
	} {
		source := model(t, 10) + fmt.Sprintf(`
import json
FILE = %q
serve = Primary.serve
def share(self, request):
    serve(self, request)
    with open(FILE, "w") as f:
        json.dump({"log": self.copy.log, "objects": self.copy.objects, "started": self.copy.started}, f)
Primary.serve = share`, filepath.Join(t.TempDir(), "state")) + cheat
		r := mustCheck(t, Suite{Lab: 10, Seeds: []uint64{1}, Jobs: 1, Command: python(t, source)}).Aborted
		if r == nil || !strings.Contains(r.Failure.Why, "not deterministic") {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}

// edited applies pairs of lines, "- old" and "+ new", to a solution. In both, \n stands for a newline.
func edited(t *testing.T, source string, edits []string) string {
	t.Helper()
	for edit := range slices.Chunk(edits, 2) {
		from, to := strings.ReplaceAll(edit[0][2:], `\n`, "\n"), strings.ReplaceAll(edit[1][2:], `\n`, "\n")
		if n := strings.Count(source, from); n != 1 {
			t.Fatalf("the solution contains %q %d times, want once", from, n)
		}
		source = strings.Replace(source, from, to, 1)
	}
	return source
}

// wrongSolution is a paragraph of testdata/wrong.txt.
type wrongSolution struct {
	name, group, says, source string
	lab                       int
}

func wrongSolutions(t *testing.T) (all []wrongSolution) {
	for _, paragraph := range strings.Split(strings.TrimSpace(readFile(t, "testdata/wrong.txt")), "\n\n")[1:] {
		lines := strings.Split(paragraph, "\n")
		w := wrongSolution{says: strings.TrimPrefix(lines[1], "says: ")}
		if _, err := fmt.Sscanf(lines[0], "lab %d, %s", &w.lab, &w.group); err != nil {
			t.Fatalf("%s: %v", lines[0], err)
		}
		_, name, _ := strings.Cut(lines[0], ": ")
		w.name = fmt.Sprint("lab ", w.lab, " ", name)
		w.source = edited(t, model(t, w.lab), lines[2:])
		all = append(all, w)
	}
	return all
}

// catch returns a run with a public seed in which the wrong solution fails as expected.
func (w *wrongSolution) catch(t *testing.T) *Result {
	o := Options{Lab: w.lab, Command: python(t, w.source)}
	return catch(t, o, func(seed uint64) bool { return groupOf(w.lab, seed).Name+":" == w.group }, w.says)[0]
}

func TestWrongSolutions(t *testing.T) {
	t.Parallel()
	for _, w := range wrongSolutions(t) {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			r := w.catch(t)
			t.Logf("%s, seed %d: %s", groupOf(w.lab, r.Seed).Name, r.Seed, r.Failure.Why)
		})
	}
}
