package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
)

func TestHelpAndCompletion(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, want string }{
		{"", "Objects:"},
		{"help crush test", "zeph crush test [-i MAP]"},
		{"crush tree --help", "--show-shadow"},
		{"version", "zeph "},
		{"version -o json", `"version": "`},
		{"completion bash", "bash completion"},
		{"completion zsh", "#compdef zeph"},
		{"completion fish", "fish completion"},
	} {
		stdout, stderr, code := zeph(strings.Fields(c.args)...)
		if code != cmdline.ExitDone || stderr != "" || !strings.Contains(stdout, c.want) {
			t.Errorf("zeph %s: exit code %d, stderr %q, no %q on stdout", c.args, code, stderr, c.want)
		}
	}
}

// TestReaderLeaves checks that there is no error message when the process reading the output exits early.
func TestReaderLeaves(t *testing.T) {
	t.Parallel()
	pipeReader, pipe := io.Pipe()
	pipeReader.Close()
	fileReader, file, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	fileReader.Close()
	for _, stdout := range []io.Writer{pipe, file} {
		for _, command := range []string{
			"crush tree -i testdata/maps/small.txt",
			"crush decompile testdata/maps/small.txt",
			"crush test -i testdata/maps/small.txt --show-mappings",
			"crush test -i testdata/maps/small.txt --show-mappings -o json",
		} {
			var stderr bytes.Buffer
			code := run(t.Context(), strings.Fields(command), stdout, &stderr)
			if code != cmdline.ExitFailed || stderr.Len() > 0 {
				t.Errorf("zeph %s: exit code %d, stderr %q", command, code, stderr.String())
			}
		}
	}
}

func TestInterrupt(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	stdout := writerFunc(func(p []byte) (int, error) { cancel(); return len(p), nil })
	var stderr bytes.Buffer
	code := run(ctx, strings.Fields("crush test -i testdata/maps/small.txt --min-x 0 --max-x 2000000000 --show-mappings"), stdout, &stderr)
	if code != cmdline.ExitFailed || stderr.String() != "zeph: interrupted\n" {
		t.Errorf("exit code %d, stderr %q", code, stderr.String())
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestNearest(t *testing.T) {
	t.Parallel()
	verbs := []string{"compile", "decompile", "test", "tree", "why"}
	for word, want := range map[string]string{
		"tre": "tree", "tset": "test", "decomp": "decompile", "Tree": "tree",
		"t": "", "xy": "", "osd": "", "": "", "frobnicate": "",
	} {
		if got := cmdline.Nearest(word, verbs); got != want {
			t.Errorf("nearest(%q) = %q, want %q", word, got, want)
		}
	}
}

// TestCleanupIsAnnounced checks that Ctrl-C gets a reply before the cleanup has finished, unless that takes no time.
func TestCleanupIsAnnounced(t *testing.T) {
	t.Parallel()
	described := func(a *app.App) { a.OnInterrupt("undoing it", "leaves it") }
	transfers := func(a *app.App) { a.CleansUp.Store(true) }
	for _, c := range []struct {
		declare func(*app.App)
		takes   time.Duration
		want    string
	}{
		{described, time.Millisecond, "zeph: interrupted; undoing it\n  A second Ctrl-C leaves it\n"},
		{transfers, time.Second, "zeph gc"},
		{transfers, time.Millisecond, ""},
		{func(*app.App) {}, 2 * unnoticeable, ""},
	} {
		bubble.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			cancel(errors.New("interrupt signal received"))
			var stderr bytes.Buffer
			a, done := &app.App{Stderr: &stderr}, make(chan int, 1)
			c.declare(a)
			time.AfterFunc(c.takes, func() { done <- 0 })
			await(ctx, a, done)
			if got := stderr.String(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("after %v: %q, want %q", c.takes, got, c.want)
			}
		})
	}
}

// TestInterruptedChaos checks that a chaos run that hangs after an interrupt is given time to undo its faults, and that
// the final message says what the run left behind.
func TestInterruptedChaos(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		var stderr bytes.Buffer
		a := &app.App{Stderr: &stderr}
		a.BreaksCluster.Store(true)
		began := time.Now()
		code := await(ctx, a, make(chan int)) // nothing is sent on the channel, so the run never finishes
		if code != cmdline.ExitFailed || time.Since(began) < time.Minute || !strings.Contains(stderr.String(), "interrupted before all faults were undone") || !strings.Contains(stderr.String(), "zeph chaos clean") {
			t.Errorf("exit code %d after %v: %s", code, time.Since(began), stderr.String())
		}
	})
}
