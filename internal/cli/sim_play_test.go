package cli

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/web/ui"
)

// TestSimPlay serves the web UI with a custom scenario, and with each lesson in its menu.
func TestSimPlay(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "mine.yaml")
	if err := os.WriteFile(file, []byte("name: mine\ncluster: {osds: 3}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	checkSimPlay(t, file, "mine")
	menu, err := fs.ReadFile(ui.Files(), "lessons/course.js")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, match := range regexp.MustCompile(`(?m)^ +'([a-z-]+)': '`).FindAllSubmatch(menu, -1) {
		names = append(names, string(match[1]))
	}
	if !slices.Contains(names, "one-pg") {
		t.Fatalf("the web UI defines the lessons %q", names)
	}
	for _, name := range names {
		checkSimPlay(t, name, name)
	}
}

// checkSimPlay checks that the command links to a lesson, and serves the web UI until it is interrupted.
func checkSimPlay(t *testing.T, argument, lesson string) {
	t.Helper()
	ctx, interrupt := context.WithCancel(context.Background())
	defer interrupt()
	r, w := io.Pipe()
	var errs bytes.Buffer
	done := make(chan int)
	go func() {
		done <- run(ctx, []string{"sim", "play", argument}, w, &errs)
		w.Close()
	}()
	line, _ := bufio.NewReader(r).ReadString('\n')
	address, _, _ := strings.Cut(strings.TrimPrefix(line, "web UI: "), " ")
	if !strings.HasSuffix(address, "/#lesson="+lesson) {
		t.Errorf("it printed %q", line)
	}
	answer, err := http.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if text, err := io.ReadAll(answer.Body); err != nil || answer.StatusCode != http.StatusOK || !strings.Contains(string(text), "<html") {
		t.Errorf("%s: %s, %v, %.100s", address, answer.Status, err, text)
	}
	interrupt()
	if code := <-done; code != cmdline.ExitDone {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
}

func TestSimPlayErrors(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args string
		want string
	}{
		{"rack-los", "did you mean rack-loss?"},
		{"--listen 0.0.0.0:0", "expected a loopback address"},
		{"--listen nowhere", "expected HOST:PORT"},
	} {
		var out, errs bytes.Buffer
		if code := run(context.Background(), append([]string{"sim", "play"}, strings.Fields(c.args)...), &out, &errs); code != cmdline.ExitUsage || !strings.Contains(errs.String(), c.want) {
			t.Errorf("%s: exit code %d, %q", c.args, code, errs.String())
		}
	}
}

// TestSimPage checks that a failing simulation can be saved as an HTML page.
func TestSimPage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	scenario, html := filepath.Join(dir, "x.yaml"), filepath.Join(dir, "x.html")
	file := "name: x\nabout: an OSD dies\n# What to look at\n#   - Its copies\ncluster: {mons: 1, osds: 3, pg_num: 1}\nseconds: 3\nsteps:\n  - {at: 1s, do: check, that: osd.1 not up}\n"
	if err := os.WriteFile(scenario, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	var out, errs bytes.Buffer
	if code := run(context.Background(), []string{"sim", "run", "--seed", "1", "--scenario", scenario, "--page", html}, &out, &errs); code != cmdline.ExitFailed {
		t.Errorf("exit code %d: %s%s", code, out.String(), errs.String())
	}
	text, err := os.ReadFile(html)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"open_ms":1000`, `"title":"not as expected"`, `"Its copies"`, `"headline":"All is well"`} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("the page lacks %s", want)
		}
	}
}
