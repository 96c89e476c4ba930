package testenv

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// ShortReason starts a message of every test that -short skips or shortens. By this, test/testsum knows which tests
// have more to do in "make test-all".
const ShortReason = "not with -short: "

// Long skips the test under -short. The reason says what makes the test slow, such as "compiles the simulator".
func Long(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip(ShortReason + reason)
	}
}

// Needs skips the test under -short, or if a prerequisite is missing. The argument missing is the error from checking
// for that prerequisite, and is nil if it is available. In CI, a missing prerequisite fails the test instead.
func Needs(t testing.TB, missing error) {
	t.Helper()
	Long(t, "needs more than Go")
	if missing != nil && os.Getenv("CI") != "" {
		t.Fatalf("CI must support this test: %v", missing)
	}
	if missing != nil {
		t.Skip(missing)
	}
}

// Program returns the path of an executable that the test requires; see [Needs] for what happens if it is missing.
// debian names the Debian package that provides it.
func Program(t testing.TB, name, debian string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		err = fmt.Errorf("%s is missing: apt-get install %s", name, debian)
	}
	Needs(t, err)
	return path
}

// Python returns the path of a Python interpreter that can import the comma-separated modules; see [Needs] for what
// happens if there is none. debian names the Debian packages that provide the modules.
func Python(t testing.TB, modules, debian string) string {
	t.Helper()
	Long(t, "needs Python")
	for _, python := range []string{"/usr/bin/python3", "python3"} {
		if exec.Command(python, "-c", "import "+modules).Run() == nil {
			return python
		}
	}
	Needs(t, fmt.Errorf("no Python can import %s: apt-get install %s", modules, debian))
	return ""
}

// Short reports whether the test should do less because of -short. Tests use it instead of testing.Short, because
// "make test-all" runs a test again only if the test has said that it was shortened.
func Short(t testing.TB) bool {
	t.Helper()
	if testing.Short() {
		t.Log(ShortReason + "the full size")
	}
	return testing.Short()
}

// Size selects an iteration count for a test. It returns the quick count under -short and the full count otherwise.
func Size(t testing.TB, quick, full int) int {
	t.Helper()
	if Short(t) {
		return quick
	}
	return full
}
