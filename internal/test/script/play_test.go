package script

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// echo returns a Machine that prints the words of a command, one per line. A few special commands, listed in the switch
// below, behave differently.
func echo(t testing.TB) Machine {
	return func(command string) Result {
		switch command {
		case "nothing":
			return Result{}
		case "program":
			return Result{Output: "out\n\nno newline", Errors: "err\n", Code: 2}
		case "error":
			t.Error("broken")
			return Result{}
		case "fatal":
			t.Fatal("broken")
		case "panic":
			panic("broken")
		}
		return Lines(strings.Fields(command))
	}
}

// recorder is a testing.TB that records failures instead of reporting them.
type recorder struct {
	testing.TB
	log    string
	failed bool
}

func (r *recorder) Logf(format string, args ...any) {
	r.log += strings.TrimSuffix(fmt.Sprintf(format, args...), "\n") + "\n"
}
func (r *recorder) Error(args ...any) { r.Logf("%s", fmt.Sprint(args...)); r.failed = true }
func (r *recorder) Fatal(args ...any) { r.Error(args...); runtime.Goexit() }
func (r *recorder) Failed() bool      { return r.failed }

// playText runs a script on the echo machine. It returns the recorder with any failures, and the script file's contents
// after the run.
func playText(t *testing.T, text string, update bool) (*recorder, string) {
	path := filepath.Join(t.TempDir(), "a.txt")
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	r, done := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		defer func() { r.failed = recover() != nil || r.failed }()
		play(r, "a.txt", path, echo(r), update)
	}()
	<-done
	after, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return r, string(after)
}

func TestFailures(t *testing.T) {
	const differ = ": the results differ (-want +got); -update accepts them:\n"
	for _, c := range []struct{ name, text, log string }{
		{"equal", "Prose.\n> a b\n| a\n| b\n> nothing\n", ""},
		{"CRLF, no final newline", "> a b\r\n| a\r\n| b", ""},
		{"program", "> program\n| out\n|\n| no newline\n! err\n= 2\n", ""},
		{"other line", "Prose.\n> a b c\n| a\n| x\n| c\n", "a.txt:4" + differ + "  > a b c\n  | a\n- | x\n+ | b\n  | c\n"},
		{"more lines", "> a a\n| a\n", "a.txt:3" + differ + "  > a a\n  | a\n+ | a\n"},
		{"fewer lines", "> nothing\n| a\n", "a.txt:2" + differ + "  > nothing\n- | a\n"},
		{"other mark", "> a\n! a\n", "a.txt:2" + differ + "  > a\n- ! a\n+ | a\n"},
		{"space at the end", "> a\n| a \n", "a.txt:2" + differ + "  > a\n- \"| a \"\n+ | a\n"},
		{"only the first", "> a\n> b\n", "a.txt:2" + differ + "  > a\n+ | a\n"},
		{"invalid", ">a\n", "a.txt:1: expected a space after \">\"\n"},
		{"error", "> nothing\n> error\n> nothing\n", "broken\na.txt:2: in the command: error\n"},
		{"fatal", "> fatal\n> a\n", "broken\na.txt:1: in the command: fatal\n"},
		{"panic", "> nothing\n> panic\n", "a.txt:2: in the command: panic\n"},
	} {
		r, after := playText(t, c.text, false)
		if r.log != c.log || r.failed != (c.log != "") || after != c.text {
			t.Errorf("%s: failed: %v; file %q; log:\n%swant:\n%s", c.name, r.failed, after, r.log, c.log)
		}
	}
}

func TestUpdate(t *testing.T) {
	for _, c := range []struct {
		name, text, want string
		fails            bool
	}{
		{"results", "First.\n\n> a b\n| x\n> nothing\n! y\nLast.", "First.\n\n> a b\n| a\n| b\n> nothing\nLast.\n", false},
		{"equal results leave the file alone", "> a\r\n| a", "> a\r\n| a", false},
		{"a script that stops is not written", "> a\n> fatal\n", "> a\n> fatal\n", true},
	} {
		if r, after := playText(t, c.text, true); after != c.want || r.failed != c.fails {
			t.Errorf("%s: got %q, want %q; log:\n%s", c.name, after, c.want, r.log)
		}
	}
}

// Play gives each script its own subtest and Machine, so a Machine may change the working directory.
func TestPlay(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("testdata", 0o777); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a.txt", "b.txt", "c.yaml"} {
		if err := os.WriteFile(filepath.Join("testdata", name), []byte("> x\n| x\n"), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	var names []string
	Play(t, func(t *testing.T) Machine {
		t.Chdir("testdata")
		names = append(names, t.Name())
		return echo(t)
	})
	if want := []string{"TestPlay/a", "TestPlay/b"}; !slices.Equal(names, want) {
		t.Errorf("subtests %q, want %q", names, want)
	}
}
