package cli

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/test/script"
)

// TestScripts runs the scripts in testdata, which is also their working directory. Package script describes their
// syntax. A command is a zeph command line; it may contain single quotes and end with "< FILE".
func TestScripts(t *testing.T) {
	script.Play(t, func(t *testing.T) script.Machine {
		t.Chdir("testdata")
		return func(command string) script.Result { return runLine(t, command) }
	})
}

// runLine runs one command line from a test script.
func runLine(t *testing.T, command string) script.Result {
	args, ok := strings.CutPrefix(command, "zeph ")
	if !ok {
		t.Fatal("expected a command line that begins with zeph")
	}
	words := splitWords(args)
	var stdin []byte
	if n := len(words); n >= 2 && words[n-2] == "<" {
		var err error
		if stdin, err = os.ReadFile(words[n-1]); err != nil {
			t.Fatal(err)
		}
		words = words[:n-2]
	}
	stdout, stderr, code := zephWith(stdin, words...)
	return script.Result{Output: trimLines(stdout), Errors: trimLines(stderr), Code: code}
}

// trimLines removes trailing spaces from each line.
func trimLines(text string) string {
	var s strings.Builder
	for line := range strings.Lines(text) {
		s.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return s.String()
}

// splitWords splits a command at spaces that are not between single quotes.
func splitWords(command string) []string {
	var words []string
	for i, part := range strings.Split(strings.TrimSpace(command), "'") {
		if i%2 == 1 {
			words = append(words, part)
		} else {
			words = append(words, strings.Fields(part)...)
		}
	}
	return words
}

// zeph runs a command.
func zeph(args ...string) (stdout, stderr string, code int) { return zephWith(nil, args...) }

func zephWith(stdin []byte, args ...string) (stdout, stderr string, code int) {
	var out, talk bytes.Buffer
	a := &app.App{Stdin: bytes.NewReader(stdin), Stdout: &out, Stderr: render.PlainWriter{Writer: &talk}, Connect: fakeCluster}
	code = runApp(context.Background(), a, args)
	return out.String(), talk.String(), code
}
