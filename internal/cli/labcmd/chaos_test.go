//go:build !windows

package labcmd

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/lab/chaos"
	_ "zeph/internal/test/testenv"
)

// TestAfterInterruptedRun checks that the message about an interrupted chaos run says what the run left behind.
func TestAfterInterruptedRun(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]string{
		chaos.ErrInterrupted: "all faults were undone",
		fmt.Errorf("%w, and %w", chaos.ErrInterrupted, chaos.ErrClusterLeft): "zeph chaos clean",
	} {
		var stderr bytes.Buffer
		if code := (&app.App{Stderr: &stderr}).Report(afterRun(err, "F")); code != cmdline.ExitFailed || !strings.Contains(stderr.String(), want) {
			t.Errorf("%v: exit code %d: %s", err, code, stderr.String())
		}
	}
}
