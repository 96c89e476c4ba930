package cli

import (
	"io"
	"strings"
	"testing"

	"zeph/pkg/cli/cmdline"
)

// TestTapUsage checks that zeph tap explains what it expects, before it connects.
func TestTapUsage(t *testing.T) {
	for words, want := range map[string]string{
		"tap":                            "DAEMON is missing",
		"tap cat":                        "expected a daemon, such as osd.3 or mon.a",
		"tap mon.":                       "expected a daemon, such as osd.3 or mon.a",
		"tap 3 --type writ":              "did you mean: --type write",
		"tap 3 --type pg-log,xyzzyxyzzy": "expected one of: hello, ",
		"tap 3 --pg 7":                   "expected POOL.SEED",
	} {
		var stderr strings.Builder
		if code := run(t.Context(), strings.Fields(words), io.Discard, &stderr); code != cmdline.ExitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit code %d: %s", words, code, &stderr)
		}
	}
}
