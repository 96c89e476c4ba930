package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/test/chaostest"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// holdsScenario matches a script that runs a scenario. hours.sh selects its scripts in the same way.
var holdsScenario = regexp.MustCompile(`(?m)^exec .* chaos run `)

// otherScripts has a test for each script that holds no scenario.
var otherScripts = map[string]func(t *testing.T, clone, name string){
	"hours.sh":    checkHours,
	"recovery.sh": expectOutput("64", `(?s)idle:.*P99.*being drained:.*P99`),
	"zeph.sh":     expectOutput("version", `^zeph `),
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
			checkScenarioScript(t, clone, name, "compose")
		})
	}
	scripts, err := os.ReadDir(filepath.Join(clone, "scripts/chaos"))
	must(t, err)
	for _, script := range scripts {
		name := script.Name()
		if name == "README.md" {
			continue
		}
		t.Run("lab/"+name, func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(filepath.Join(clone, "scripts/chaos", name))
			must(t, err)
			if check, ok := otherScripts[name]; ok {
				check(t, clone, name)
			} else if holdsScenario.Match(text) {
				checkScenarioScript(t, clone, name, "lab")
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
	cp.Dir = "../../.."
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
	must(t, programs.BuildImage("../../.."))
	tar := exec.Command("go", "run", "-C", "../../..", "./scripts/image-tar", "-o", filepath.Join(clone, "dist/zeph-image.tar"))
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// runScript runs a script in dir, and returns its output and exit code. Programs in dir come first on its PATH.
func runScript(t *testing.T, clone, dir, name, args string) (out []byte, code int) {
	cmd := exec.Command(filepath.Join(clone, "scripts/chaos", name), strings.Fields(args)...)
	// With an empty ZEPH_NO_UPLINK, the script starts a container engine of its own.
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_RUNTIME_DIR="+t.TempDir(), "XDG_STATE_HOME="+t.TempDir(),
		"PATH="+dir+":"+filepath.Join(clone, "bin")+":"+os.Getenv("PATH"), "ZEPH_NO_UPLINK=", "ZEPH_VERSION=")
	out, err := cmd.CombinedOutput()
	t.Logf("%s: %v\n%s", name, err, out)
	return out, cmd.ProcessState.ExitCode()
}

// workDir returns a new directory in the clone. Its path is shorter than a subtest's temporary directory.
func workDir(t *testing.T, clone string) string {
	dir, err := os.MkdirTemp(clone, "cwd")
	must(t, err)
	return dir
}

// expectOutput returns a test in which a script must succeed, and print something that matches a pattern.
func expectOutput(args, pattern string) func(t *testing.T, clone, name string) {
	return func(t *testing.T, clone, name string) {
		out, code := runScript(t, clone, workDir(t, clone), name, args)
		if code != 0 || !regexp.MustCompile(pattern).Match(out) {
			t.Errorf("exit code %d: expected 0, and output that matches %s", code, pattern)
		}
	}
}

// checkScenarioScript runs a script that holds a scenario, and returns the run's directory.
func checkScenarioScript(t *testing.T, clone, name, target string) string {
	dir := workDir(t, clone)
	_, code := runScript(t, clone, dir, name, "--target "+target+" --seed 1 --dir run")
	run := filepath.Join(dir, "run")
	if want := chaostest.ExitCode(chaostest.Check(t, run)); code != want {
		t.Errorf("exit code %d, but the report calls for %d", code, want)
	}
	checkRecord(t, run)
	return run
}

// oneRunClock replaces date for hours.sh: time stands still until the first run has started, and is then up.
const oneRunClock = `#!/bin/sh
if [ -e runs/add-ten-osds-1.txt ]; then echo 86400; else echo 0; fi
`

func checkHours(t *testing.T, clone, name string) {
	dir := workDir(t, clone)
	must(t, os.WriteFile(filepath.Join(dir, "date"), []byte(oneRunClock), 0o755))
	out, code := runScript(t, clone, dir, name, "0.5 lab runs")
	run := filepath.Join(dir, "runs", "add-ten-osds-1")
	report, late := chaostest.CheckData(t, run) // this scenario needs more than two cores to meet its time limits
	t.Logf("late: %q", late)
	checkRecord(t, run)
	failed := Table([]*Report{report})[0].Failed
	row := fmt.Sprintf(`(?m)^add-ten-osds +1 +\d +%d `, failed)
	if (code != 0) != (failed > 0) || !regexp.MustCompile(row).Match(out) {
		t.Errorf("exit code %d after %d failed runs; expected the row %s", code, failed, row)
	}
}

// checkRecord checks that a run's directory is complete, and that it yields the same report again.
func checkRecord(t *testing.T, dir string) {
	report, err := Verify(dir)
	must(t, err)
	text, err := os.ReadFile(filepath.Join(dir, record.TextFile))
	must(t, err)
	if !bytes.Equal(text, []byte(report.Text())) {
		t.Errorf("the run reported\n%s\nbut its record yields\n%s", text, report.Text())
	}
	for _, name := range []string{record.PictureFile, record.MapFile, "logs/osd.1.log", "logs/mon.a.log"} {
		_, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
	}
}
