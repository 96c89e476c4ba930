//go:build unix

package daemon

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"zeph/internal/test/testenv"
)

const (
	panicVariable = "PANICKING_DAEMON"
	panicLines    = 200 // of 1 KiB each, which is more than a pipe holds and less than the log's queue does
)

// panickingDaemon logs, says so on its standard output, and panics.
func panickingDaemon() {
	os.Args = []string{"daemon", "run"}
	if os.Getenv(panicVariable) == "true" { // the output resumes, however late a busy machine lets it
		lastLinesTimeout = testenv.Patience
	}
	root := &cobra.Command{Use: "daemon"}
	root.AddCommand(&cobra.Command{Use: "run", RunE: func(cmd *cobra.Command, _ []string) error {
		for i := range panicLines {
			fmt.Fprintf(cmd.ErrOrStderr(), "%1000s line %d\n", "", i)
		}
		fmt.Println("logged")
		panic("broken invariant")
	}})
	os.Exit(Main(root))
}

// TestPanicWithStalledLog checks that a daemon that panics writes its queued lines if its output resumes, and exits
// even if it does not.
func TestPanicWithStalledLog(t *testing.T) {
	if os.Getenv(panicVariable) != "" {
		panickingDaemon()
	}
	t.Parallel()
	for _, resumes := range []bool{true, false} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestPanicWithStalledLog$")
		cmd.Env = append(os.Environ(), fmt.Sprint(panicVariable, "=", resumes))
		stdout, err1 := cmd.StdoutPipe()
		stderr, err2 := cmd.StderrPipe()
		if err := errors.Join(err1, err2, cmd.Start()); err != nil {
			t.Fatal(err)
		}
		if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
			t.Fatal(err)
		}
		if resumes {
			log, _ := io.ReadAll(stderr)
			_, end, hasLast := strings.Cut(string(log), fmt.Sprintf("line %d\n", panicLines-1))
			if !hasLast || !strings.Contains(end, "panic: broken invariant") || !strings.Contains(end, "panickingDaemon") {
				t.Errorf("has the last line: %t; after it: %s", hasLast, end)
			}
		}
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 2 {
			t.Errorf("resumes: %t; %v, want exit code 2", resumes, err)
		}
	}
}

// TestToolsGetTheRealStderr checks that a command other than run can tell whether it is on a terminal.
func TestToolsGetTheRealStderr(t *testing.T) {
	const variable = "STDERR_OF_A_TOOL"
	if os.Getenv(variable) != "" {
		os.Args = []string{"daemon", "fsck"}
		root := &cobra.Command{Use: "daemon"}
		root.AddCommand(&cobra.Command{Use: "fsck", RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.ErrOrStderr() != os.Stderr {
				return fmt.Errorf("stderr is a %T", cmd.ErrOrStderr())
			}
			return nil
		}})
		os.Exit(Main(root))
	}
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestToolsGetTheRealStderr$")
	cmd.Env = append(os.Environ(), variable+"=1")
	if err := cmd.Run(); err != nil { // its stderr is the null device, because a pipe is always wrapped
		t.Errorf("the command did not get os.Stderr: %v", err)
	}
}
