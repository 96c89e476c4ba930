package testenv

import (
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Isolated is the environment variable that marks an environment as already isolated, so that it is not cleared again.
// Some tests re-execute their own binary as a daemon and pass it settings that must survive.
const Isolated = "ZEPH_TEST_ISOLATED"

// setting matches the environment variables that affect the behavior or output of Zeph or of a client under test.
var setting = regexp.MustCompile(`^((ZEPH|CEPH|AWS|MINIO|RCLONE|COMPOSE|LC)_.*|LANGUAGE|NOTIFY_SOCKET|GO(GC|MEMLIMIT|MAXPROCS))$`)

// forTests matches the environment variables that configure the tests themselves, which isolation leaves set.
var forTests = regexp.MustCompile(`^ZEPH_(TEST_.*|NO_UPLINK|VERSION)$`)

// ballast counts as live heap, but is never touched, so it takes no memory. Most tests allocate much and keep little,
// and without it the collector would run after every 4 MB.
var ballast []byte

func init() {
	time.Local = time.UTC
	benchmark := func(arg string) bool { return strings.HasPrefix(arg, "-test.bench=") }
	if slices.ContainsFunc(os.Args, benchmark) { // a benchmark may target the user's cluster
		return
	}
	if os.Getenv(Isolated) != "" {
		return
	}
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if setting.MatchString(name) && !forTests.MatchString(name) {
			os.Unsetenv(name)
		}
	}
	const nowhere = "/proc/none" // contains no labs, and not even root can create it
	for name, value := range map[string]string{
		Isolated: "yes", "TZ": "UTC", "LANG": "C.UTF-8", "XDG_RUNTIME_DIR": nowhere, "XDG_STATE_HOME": nowhere,
		"ZEPH_CACHE_DIR": "off", // XDG_CACHE_HOME must stay, because it holds Go's build cache
	} {
		os.Setenv(name, value)
	}
	resetUmask()
	ballast = make([]byte, 32<<20)
	runtime.KeepAlive(ballast)
}
