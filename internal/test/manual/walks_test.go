//go:build linux

package manual

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"zeph/internal/test/chaostest"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

var (
	needsLine = regexp.MustCompile(`(?m)^# needs: (.+)$`)
	limitLine = regexp.MustCompile(`(?m)^# limit: (.+)$`)
)

// namespaces are the arguments with which unshare creates a walk's machine. When its first process exits, the kernel
// kills all the others.
var namespaces = []string{"--net", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child"}

// TestWalks runs the scripts in testdata/walks.
func TestWalks(t *testing.T) {
	testenv.Long(t, "runs clusters of real processes")
	t.Parallel()
	testenv.Program(t, "ip", "iproute2")
	if out, err := exec.Command("unshare", append(namespaces, "true")...).CombinedOutput(); err != nil {
		testenv.Needs(t, fmt.Errorf("walks need root, to create namespaces: %w: %s", err, out))
	}
	for _, w := range readWalks(t, guideBlocks(t)) {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			for _, need := range strings.Fields(strings.Join(matches(needsLine, w.script), " ")) {
				program, debian, _ := strings.Cut(need, ":")
				if variable, ok := strings.CutPrefix(program, "$"); !ok {
					testenv.Program(t, program, debian)
				} else if os.Getenv(variable) == "" {
					testenv.Needs(t, fmt.Errorf("%s is not set; see test/README.md", variable))
				}
			}
			w.run(t)
		})
	}
}

func (w walk) run(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	buildZeph(t)
	must(daemonsBuilt())
	checkout, err := filepath.Abs(root)
	must(err)
	limit := 20 * time.Minute
	for _, text := range matches(limitLine, w.script) {
		limit, err = time.ParseDuration(text)
		must(err)
	}

	dir := t.TempDir()
	texts := "declare -A BLOCKS\n"
	for name, b := range w.blocks {
		texts += fmt.Sprintf("BLOCKS[%s]=%s\n", quote(name), quote(b.text))
	}
	must(os.WriteFile(filepath.Join(dir, "blocks.sh"), []byte(texts), 0o644))
	log, err := os.Create(filepath.Join(dir, "log"))
	must(err)
	defer log.Close()

	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "unshare", append(namespaces, "bash", "testdata/machine.sh", w.name)...)
	cmd.Env = append(os.Environ(), "WALK="+dir, "CHECKOUT="+checkout, "BIN="+bin)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	failure := cmd.Run()
	out, err := os.ReadFile(log.Name())
	must(err)
	t.Logf("%s", out)
	if ctx.Err() != nil {
		t.Fatalf("not finished after %v", limit)
	}
	checkChaosRuns(t, dir)
	must(failure)

	used, err := os.ReadFile(filepath.Join(dir, "used"))
	must(err)
	for name, b := range w.blocks {
		if !slices.Contains(strings.Split(string(used), "\x00"), name) {
			t.Errorf("the walk names %v, but did not reach it", b)
		}
	}
}

// checkChaosRuns checks the runs that the function chaos_run has saved in a walk's directory.
func checkChaosRuns(t *testing.T, dir string) {
	runs, err := filepath.Glob(filepath.Join(dir, "chaos-run.*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range runs {
		code, err := os.ReadFile(filepath.Join(run, "exit-code"))
		if err != nil {
			t.Fatal(err)
		}
		report := chaostest.Check(t, run)
		if want := fmt.Sprint(chaostest.ExitCode(report)); string(code) != want {
			t.Errorf("%s: exit code %s, but the report calls for %s", report.Facts.Scenario, code, want)
		}
	}
}

// daemonsBuilt puts the daemons next to the zeph binary.
var daemonsBuilt = sync.OnceValue(func() error {
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(bin, "zeph-"+name)); err != nil {
			return err
		}
	}
	build := exec.Command("go", "build", "-C", filepath.Join(root, "gateway/s3"), "-buildvcs=false", "-o", bin, "./cmd/zeph-s3")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build zeph-s3: %w: %s", err, out)
	}
	return nil
})

// quote returns text as one shell word.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
