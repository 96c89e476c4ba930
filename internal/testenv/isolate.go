package testenv

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Isolated is the variable that marks an environment that is already isolated. Some tests start their own binary again
// as a daemon, and pass it settings that must survive.
const Isolated = "ZEPH_TEST_ISOLATED"

// setting matches the variables that change what Zeph, or a client under test, does or prints.
var setting = regexp.MustCompile(`^((ZEPH|CEPH|AWS|MINIO|RCLONE|COMPOSE|LC)_.*|LANGUAGE|NOTIFY_SOCKET|GOMEMLIMIT)$`)

// forTests matches the variables that are meant for tests.
var forTests = regexp.MustCompile(`^ZEPH_(TEST_.*|NO_UPLINK|VERSION)$`)

func init() {
	time.Local = time.UTC
	benchmark := func(arg string) bool { return strings.HasPrefix(arg, "-test.bench=") }
	if slices.ContainsFunc(os.Args, benchmark) { // a benchmark may be aimed at the user's cluster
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
	const nowhere = "/proc/none" // lists no lab, and not even root can create it
	for name, value := range map[string]string{
		Isolated: "yes", "TZ": "UTC", "LANG": "C.UTF-8", "XDG_RUNTIME_DIR": nowhere, "XDG_STATE_HOME": nowhere,
	} {
		os.Setenv(name, value)
	}
	resetUmask()
}
