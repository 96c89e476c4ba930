//go:build unix

package closedpipe

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	_ "zeph/internal/test/testenv"
)

// TestRun runs this test again in a child process, which writes to a pipe that has no reader, and then reports on the
// other stream.
func TestRun(t *testing.T) {
	if closed := os.Getenv("CLOSED_STREAM"); closed != "" {
		os.Exit(Run(context.Background(), func(ctx context.Context, stdout, stderr io.Writer) int {
			broken, other := stdout, stderr
			switch closed {
			case "stderr":
				broken, other = stderr, stdout
			case "ignored stdout":
				Ignore(ctx)
			case "another pipe":
				broken = pipeWithoutReader(t)
			}
			_, err := fmt.Fprintln(broken, "lost")
			fmt.Fprintf(other, "canceled: %v, caused: %v", ctx.Err() != nil, Caused(ctx, err))
			return 7
		}))
	}
	for closed, want := range map[string]string{
		"stdout":         "canceled: true, caused: true, exit status 141",
		"stderr":         "canceled: true, caused: true, exit status 141",
		"another pipe":   "canceled: false, caused: false, exit status 7",
		"ignored stdout": "canceled: false, caused: false, exit status 7",
	} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestRun$")
		cmd.Env = append(os.Environ(), "CLOSED_STREAM="+closed)
		var said strings.Builder
		cmd.Stdout, cmd.Stderr = pipeWithoutReader(t), &said
		if closed == "stderr" {
			cmd.Stdout, cmd.Stderr = cmd.Stderr, cmd.Stdout
		}
		err := cmd.Run()
		if got := fmt.Sprintf("%s, %v", &said, err); got != want {
			t.Errorf("%s is closed: got %q, want %q", closed, got, want)
		}
	}
}

func pipeWithoutReader(t *testing.T) *os.File {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	t.Cleanup(func() { w.Close() })
	return w
}
