package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// onTerminal runs a command whose three streams are one terminal, and returns all that the terminal shows. The argument
// TTY stands for the terminal's path.
func (s *shell) onTerminal(typed, line string, edits ...func(*app.App)) (shown string, code int) {
	s.t.Helper()
	must := func(err error) {
		s.t.Helper()
		if err != nil {
			s.t.Fatal(err)
		}
	}
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	must(err)
	defer master.Close()
	must(unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	must(unix.IoctlSetWinsize(int(master.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	must(err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|syscall.O_NOCTTY, 0)
	must(err)
	_, err = master.WriteString(typed)
	must(err)
	screen := make(chan []byte)
	go func() {
		all, _ := io.ReadAll(master) // ends with EIO once tty is closed
		screen <- all
	}()
	a := &app.App{Stdin: tty, Stdout: tty, Stderr: render.PlainWriter{Writer: tty},
		Open: func(context.Context, *app.App) (*client.Client, error) { return s.c.Client(), nil }}
	for _, edit := range edits {
		edit(a)
	}
	code = runApp(s.t.Context(), a, strings.Fields(strings.ReplaceAll(line, "TTY", tty.Name())))
	must(tty.Close())
	return string(<-screen), code
}

// TestDataOnTerminal checks that a terminal shows and accepts text without a progress bar in it, and never binary data.
func TestDataOnTerminal(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.ok([]byte("one\ntwo\n"), "put", "demo/text", "-")
	s.ok([]byte("a\x00\nb"), "put", "demo/binary", "-")
	s.ok([]byte("a\x00\nb"), "omap", "set", "demo/binary", "k", "-")
	for _, line := range []string{"get demo/text -", "get demo/text - --length 8", "cat demo/text", "rados -p demo get text -"} {
		if shown, code := s.onTerminal("", line); code != cmdline.ExitDone || shown != "one\r\ntwo\r\n" {
			t.Errorf("%s: exit code %d: %q", line, code, shown)
		}
	}
	for _, line := range []string{
		"get demo/binary -", "get demo/binary TTY", "get demo/binary - --offset 1", "get demo/binary TTY --offset 1", "cat demo/text demo/binary",
		"rados -p demo get binary -", "rados -p demo getomapval binary k -", "pool export demo -", "pool export demo TTY",
	} {
		if shown, code := s.onTerminal("", line); code == cmdline.ExitDone || strings.Contains(shown, "\x00") || !strings.Contains(shown, "exec -T") {
			t.Errorf("%s: exit code %d: %q", line, code, shown)
		}
	}

	const endOfInput = "\x04"
	if shown, code := s.onTerminal("hello\n"+endOfInput, "put demo/typed -"); code != cmdline.ExitDone || !strings.Contains(shown, "Ctrl-D") || strings.Contains(shown, "\x1b") {
		t.Errorf("put: exit code %d: %q", code, shown)
	}
	for _, typed := range []string{"a\x00b\n", strings.Repeat("x", 5000) + "\n"} {
		for _, line := range []string{"put demo/typed -", "put demo/typed TTY", "append demo/typed -", "xattr set demo/typed k -"} {
			if _, code := s.onTerminal(typed+endOfInput, line); code != cmdline.ExitFailed {
				t.Errorf("%s with %.10q: exit code %d", line, typed, code)
			}
		}
	}
	if got := s.ok(nil, "cat", "demo/typed"); got != "hello\n" {
		t.Errorf("the object is %.20q", got)
	}
}

// TestPromptIsForOnePool confirms a harmful change at the prompt, with and without the pool being recreated meanwhile.
func TestPromptIsForOnePool(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "starts a cluster")
	s := newShell(t)
	for _, recreate := range []bool{true, false} {
		shown, code := s.onTerminal("y\n", "pool set demo size 1", func(a *app.App) {
			screen := a.Stderr
			a.Stderr = writerFunc(func(p []byte) (int, error) {
				if recreate && strings.Contains(string(p), "Continue?") {
					s.c.Command(nil, "pool rm", client.Args{"name": "demo", "name2": "demo", "yes": "true"})
					s.c.Pool("demo")
				}
				return screen.Write(p)
			})
			a.Connect = func(context.Context, *app.App) (app.Commander, error) {
				return app.ClusterConnection{Client: s.c.Client()}, nil
			}
		})
		var got status.Pools
		s.c.Command(&got, "pool get", client.Args{"name": "demo"})
		if (code == cmdline.ExitDone) == recreate || (got.Pools[0].Size == 1) == recreate {
			t.Errorf("recreated: %t; exit code %d, size %d: %s", recreate, code, got.Pools[0].Size, shown)
		}
	}
}

// TestProgressOnTerminal checks that a command shows its progress line although its messages are escaped.
func TestProgressOnTerminal(t *testing.T) {
	t.Parallel()
	s := &shell{t: t}
	shown, code := s.onTerminal("", "durability --topology hosts=3")
	if code != cmdline.ExitDone || !strings.Contains(shown, "\rplacing PGs\x1b[K") {
		t.Errorf("exit code %d: %q", code, shown)
	}
}
