package cli

import (
	"context"
	"io"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestTapUsage checks that zeph tap reports usage errors before it connects to the cluster.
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

// TestTapBucket checks that tapping a CRUSH bucket shows the messages of every OSD in that bucket.
func TestTapBucket(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 2)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var stderr strings.Builder
	seen := make(map[string]bool)
	stdout := writerFunc(func(line []byte) (int, error) {
		if seen[strings.Fields(string(line))[0]] = true; seen["osd.0"] && seen["osd.1"] {
			cancel()
		}
		return len(line), nil
	})
	a := &app.App{Stdout: stdout, Stderr: &stderr, Open: func(context.Context, *app.App) (*client.Client, error) { return c.Client(), nil }}
	if code := runApp(ctx, a, []string{"tap", "default"}); code != cmdline.ExitDone || len(seen) != 2 {
		t.Errorf("exit code %d, lines of %v: %s", code, seen, &stderr)
	}
}
