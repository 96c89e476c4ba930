package cli

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/whatif"
	"zeph/internal/test/bubble"
)

// canned is the fake cluster "recorded" with the replies to some commands overridden. A command whose override is empty
// blocks forever.
type canned struct {
	recorded
	answers map[string]string
}

func (c canned) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, string, error) {
	answer, ok := c.answers[name]
	if ok && answer == "" {
		<-ctx.Done()
		return nil, "", ctx.Err()
	}
	if ok {
		return []byte(answer), "", nil
	}
	return c.recorded.MonCommand(ctx, name, args)
}

// TestChangeDoesNotWaitForItsSummary checks that a mutating command is applied even if the cluster never replies to the
// queries needed to print the change's summary.
func TestChangeDoesNotWaitForItsSummary(t *testing.T) {
	t.Chdir("testdata")
	bubble.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		a := &app.App{Stdin: strings.NewReader(""), Stdout: &bytes.Buffer{}, Stderr: &stderr,
			Connect: func(context.Context, *app.App) (app.Commander, error) {
				return canned{answers: map[string]string{"pg dump": ""}}, nil
			}}
		began := time.Now()
		code := runApp(t.Context(), a, []string{"osd", "out", "3", "--timeout", "1s"})
		if said := stderr.String(); code != cmdline.ExitDone || time.Since(began) > whatif.PreviewTime || !strings.Contains(said, "command: osd out, ids=3") || !strings.Contains(said, "cannot tell what will move") {
			t.Errorf("exit code %d after %v: %s", code, time.Since(began), said)
		}
	})
}
