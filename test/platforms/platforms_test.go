// Package platforms tests the binaries for arm64 under qemu, and the one for Windows under Wine. Most of the tests are
// bash scripts in testdata, which use the same functions as the manual's walks.
package platforms

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"zeph/internal/test/programs"
)

// inCheckout returns the absolute path of a file in the checkout.
func inCheckout(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../..", name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// run runs a command with further environment variables, and returns its output. That goes through a file, because a
// pipe would stay open for as long as Wine's background processes run.
func run(t *testing.T, env []string, name string, args ...string) string {
	t.Helper()
	log, err := os.CreateTemp("", "zeph-platforms-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(log.Name())
	defer log.Close()
	cmd := exec.Command(name, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), log, log
	runErr := cmd.Run()
	out, err := os.ReadFile(log.Name())
	if err = errors.Join(runErr, err); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// build compiles a main package into file, for the platform that env selects.
func build(t *testing.T, pkg, file string, env ...string) {
	t.Helper()
	run(t, env, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", file, pkg)
}

// nativeBinaries returns a directory with zeph, zeph-mon and zeph-osd for this machine.
func nativeBinaries(t *testing.T) string {
	t.Helper()
	bin := t.TempDir()
	for program, name := range map[string]string{"client": "zeph", "mon": "zeph-mon", "osd": "zeph-osd"} {
		if err := programs.Put(program, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	return bin
}

// runScripts runs scripts from testdata in one shell, in an empty directory $WALK, with the binaries in $BIN. If they
// start a lab in $WALK/lab, it is stopped at the end of the test.
func runScripts(t *testing.T, bin string, scripts ...string) {
	t.Helper()
	dir := t.TempDir()
	env := []string{
		"WALK=" + dir, "BIN=" + bin, "CHECKOUT=" + inCheckout(t, "."), "XDG_RUNTIME_DIR=" + dir, "XDG_STATE_HOME=" + dir,
	}
	t.Cleanup(func() {
		if _, err := os.Stat(dir + "/lab/lab.json"); err == nil {
			run(t, env, bin+"/zeph", "lab", "down", "--dir", dir+"/lab")
		}
	})
	const shell = `. "$CHECKOUT/internal/test/manual/testdata/reader.sh"
		cd "$WALK"
		for script; do . "$CHECKOUT/test/platforms/testdata/$script"; done`
	t.Log(run(t, env, "bash", append([]string{"-c", shell, "bash"}, scripts...)...))
}
