//go:build !js

package sim

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// TestWasm checks that a run has the same hash in a WebAssembly build.
func TestWasm(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "node", "nodejs")
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Skip("no go command: ", err)
	}
	node := filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "go_js_wasm_exec")
	// Same flags as "make page".
	sameHashes(t, []string{"-gcflags=all=-l", "-gcflags=runtime=", "-gcflags=internal/...=", "-ldflags=-s -w", "-exec=" + node}, "GOOS=js", "GOARCH=wasm", "GOFLAGS=-trimpath")
}

// TestRace checks that a run has the same hash with the race detector, on one CPU.
func TestRace(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "gcc", "gcc")
	sameHashes(t, []string{"-race"}, "GOMAXPROCS=1", "CGO_ENABLED=1")
}

// sameHashes runs TestHashes in another build and compares the hashes with those of this build.
func sameHashes(t *testing.T, flags []string, env ...string) {
	t.Helper()
	args := append([]string{"test", "-count=1", "-vet=off", "-run=^TestHashes$", "-v"}, flags...)
	cmd := exec.Command("go", append(args, ".")...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
	got := regexp.MustCompile(`seed \d+: [0-9a-f]{64}`).FindAllString(string(out), -1)
	if want := hashes(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v\n%s\nhere\n%s", env, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
