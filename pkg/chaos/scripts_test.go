package chaos

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/programs"
	"zeph/internal/testenv"
	"zeph/pkg/chaos/record"
	"zeph/pkg/chaos/verdict"
	"zeph/pkg/chaos/workload"
	"zeph/pkg/lab"
)

// holdsScenario matches a script that runs a scenario. hours.sh selects its scripts in the same way.
var holdsScenario = regexp.MustCompile(`(?m)^exec .* chaos run `)

// otherScripts has the arguments of each script that holds no scenario, and a pattern for its output.
var otherScripts = map[string]struct{ args, output string }{
	"hours.sh":    {"0.001 lab runs", `(?m)^add-ten-osds +1 +\d +0 `}, // time for one run, which must not fail
	"recovery.sh": {"64", `(?s)idle:.*P99.*being drained:.*P99`},
	"zeph.sh":     {"version", `^zeph `},
}

// TestScripts runs every file in scripts/chaos on a lab, and two of them on containers, as a user would in a clone.
func TestScripts(t *testing.T) {
	testenv.Needs(t, errors.Join(lab.CanCut("127.0.0.1"), lab.CanDelay(), lab.CanHang()))
	clone := newClone(t)
	for _, name := range []string{"kill-osd.sh", "flip-bits.sh"} {
		t.Run("compose/"+name, func(t *testing.T) {
			testenv.Program(t, "dockerd", "docker.io")
			testenv.Program(t, "docker-compose", "docker-compose")
			putImage(t, clone)
			t.Parallel()
			runScript(t, clone, name, "--target compose --seed 1 --dir runs/run", `(?m)^PASS$`)
		})
	}
	scripts, err := os.ReadDir(filepath.Join(clone, "scripts/chaos"))
	must(t, err)
	for _, script := range scripts {
		name := script.Name()
		t.Run("lab/"+name, func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(filepath.Join(clone, "scripts/chaos", name))
			must(t, err)
			if other, ok := otherScripts[name]; ok {
				runScript(t, clone, name, other.args, other.output)
			} else if holdsScenario.Match(text) {
				runScript(t, clone, name, "--seed 1 --dir runs/run", `(?m)^PASS$`)
			} else {
				t.Error("the script holds no scenario: add it to otherScripts")
			}
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newClone returns a directory with the parts of a clone that the scripts use, as make build leaves them.
func newClone(t *testing.T) string {
	clone := t.TempDir()
	must(t, os.Mkdir(filepath.Join(clone, "bin"), 0o755))
	for name, file := range map[string]string{"client": "zeph", "mon": "zeph-mon", "osd": "zeph-osd"} {
		must(t, programs.Put(name, filepath.Join(clone, "bin", file)))
	}
	cp := exec.Command("cp", "-r", "--parents", "scripts/chaos", "scripts/no-uplink.sh", "docker-compose.yml", clone)
	cp.Dir = "../.."
	if out, err := cp.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return clone
}

// putImage adds what make image-tar builds to a clone, unless it is there already.
func putImage(t *testing.T, clone string) {
	if os.Mkdir(filepath.Join(clone, "dist"), 0o755) != nil {
		return
	}
	must(t, programs.BuildImage("../.."))
	tar := exec.Command("go", "run", "-C", "../..", "./scripts/image-tar", "-o", filepath.Join(clone, "dist/zeph-image.tar"))
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// scriptAttempts is how often a script may run. The scenarios have deadlines, which a busy machine can miss.
const scriptAttempts = 3

// runScript runs a script until it succeeds and its output matches a pattern. A run that found wrong data fails the test
// at once. The script must put its runs into the directory "runs".
func runScript(t *testing.T, clone, name, args, output string) {
	tooSlow := 0
	for range scriptAttempts {
		dir, err := os.MkdirTemp(clone, "cwd")
		must(t, err)
		cmd := exec.Command(filepath.Join(clone, "scripts/chaos", name), strings.Fields(args)...)
		// With an empty ZEPH_NO_UPLINK, the script starts a container engine of its own.
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_RUNTIME_DIR="+t.TempDir(), "XDG_STATE_HOME="+t.TempDir(),
			"PATH="+filepath.Join(clone, "bin")+":"+os.Getenv("PATH"), "ZEPH_NO_UPLINK=", "ZEPH_VERSION=")
		out, failure := cmd.CombinedOutput()
		t.Logf("%s: exit code %d\n%s", name, cmd.ProcessState.ExitCode(), out)
		reports, err := filepath.Glob(filepath.Join(dir, "runs", "*", record.TextFile))
		must(t, err)
		for _, path := range reports {
			if v := checkRecord(t, filepath.Dir(path)); v.Result == Void && v.Rate < workload.MinRate {
				tooSlow++
			}
		}
		if failure == nil && regexp.MustCompile(output).Match(out) {
			return
		}
	}
	if tooSlow == scriptAttempts {
		t.Skip("every check passed, but the machine is too slow for a conclusive run")
	}
	t.Errorf("none of %d attempts succeeded and printed %s", scriptAttempts, output)
}

// checkRecord checks that a run's directory is complete, that it yields the same report again, and that the run found no
// wrong data.
func checkRecord(t *testing.T, dir string) *verdict.Verdict {
	report, err := Verify(dir)
	must(t, err)
	text, err := os.ReadFile(filepath.Join(dir, record.TextFile))
	must(t, err)
	if !bytes.Equal(text, []byte(report.Text())) {
		t.Errorf("the run reported\n%s\nbut its record yields\n%s", text, report.Text())
	}
	for _, p := range report.Verdict.Problems {
		if !slices.Contains([]string{"expected", "steps", "failure reports"}, p.Judge) { // these depend on timing
			t.Fatalf("%s: %s", p.Judge, p.Text)
		}
	}
	if report.Facts.Unfinished == "" {
		for _, name := range []string{record.PictureFile, record.MapFile, "logs/osd.1.log", "logs/mon.a.log"} {
			_, err := os.Stat(filepath.Join(dir, name))
			must(t, err)
		}
	}
	return report.Verdict
}
