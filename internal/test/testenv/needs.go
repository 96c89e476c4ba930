package testenv

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// ShortReason starts a message of every test that -short skips or shortens. By this, test/testsum knows which tests
// have more to do in "make test-all".
const ShortReason = "not with -short: "

// howToAsk ends those messages, because -short is also the default.
const howToAsk = "; to run it, pass -short=false"

// isQuick reports whether only the quick tests should run. That is the default, because the others take hours, and
// some of them use the machine's container engine.
func isQuick() bool { return testing.Short() || !asksForLong(flag.CommandLine) }

// asksForLong reports whether a command line selects tests, has a test's own flag, or has -short=false.
func asksForLong(flags *flag.FlagSet) bool {
	asks := false
	flags.Visit(func(f *flag.Flag) {
		switch f.Name {
		case "test.short":
			asks = asks || f.Value.String() == "false"
		case "test.run", "test.bench", "test.fuzz":
			asks = asks || f.Value.String() != ""
		default:
			asks = asks || !strings.HasPrefix(f.Name, "test.")
		}
	})
	return asks
}

// Long skips the test in a quick run. The reason says what makes the test slow, such as "compiles the simulator".
func Long(t testing.TB, reason string) {
	t.Helper()
	if isQuick() {
		t.Skip(ShortReason + reason + howToAsk)
	}
}

// Needs skips the test in a quick run, or if a prerequisite is missing. The argument missing is the error from checking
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

// Short reports whether the test should do less, as in a quick run. Tests use it instead of testing.Short, because
// "make test-all" runs a test again only if the test has said that it was shortened.
func Short(t testing.TB) bool {
	t.Helper()
	if isQuick() {
		t.Log(ShortReason + "the full size" + howToAsk)
	}
	return isQuick()
}

// Size selects an iteration count for a test. It returns the quick count in a quick run and the full count otherwise.
func Size(t testing.TB, quick, full int) int {
	t.Helper()
	if Short(t) {
		return quick
	}
	return full
}
