package cli

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/view"
	"zeph/internal/web/ui"
)

// TestServeRefuses checks that "zeph serve" suggests a next step if it cannot listen, and that it allows fault
// injection only on a lab cluster.
func TestServeRefuses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "zeph.yaml")
	text := "fsid: 6f1c0a52-3a0c-4cc8-b1f0-6f4f2c1f8a11\nmons:\n  a: {control: tcp://127.0.0.1:1}\n"
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	for _, c := range []struct {
		flags string
		code  int
		want  string
	}{
		{"--listen " + busy.Addr().String(), cmdline.ExitFailed, "another program uses this port\n  to use a free port: --listen 127.0.0.1:0\n"},
		{"--listen 9283", cmdline.ExitUsage, "expected HOST:PORT"},
		{"--listen fd://1", cmdline.ExitUsage, "expected the number of an open socket"},
		{"--listen 127.0.0.1:0 --act all", cmdline.ExitUsage, "expected one of: none, operator, faults"},
		{"--listen 127.0.0.1:0 --act faults", cmdline.ExitUsage, "this cluster is not a lab"},
		{"--listen 127.0.0.1:0 --course=perhaps", cmdline.ExitUsage, "--course"},
		{"--listen 0.0.0.0:0 --act operator", cmdline.ExitUsage, "unencrypted\n  listen on 127.0.0.1"},
	} {
		var stderr strings.Builder
		code := run(t.Context(), append([]string{"--cluster", file, "serve"}, strings.Fields(c.flags)...), io.Discard, &stderr)
		if code != c.code || !strings.Contains(stderr.String(), c.want) {
			t.Errorf("serve %s: exit code %d, want %d and %q: %s", c.flags, code, c.code, c.want, &stderr)
		}
	}
}

// ownerToken returns the token of the running lab's web UI, which is at address.
func ownerToken(x *terminal, address string) string {
	x.t.Helper()
	var printed struct{ Link string }
	err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, "serve", "link", "-o", "json")), &printed)
	token, ok := strings.CutPrefix(printed.Link, address+"/#token=")
	if err != nil || !ok {
		x.t.Fatalf("the link to %s is %q: %v", address, printed.Link, err)
	}
	return token
}

// testPage uses the web UI of the running lab to kill and restart an OSD. It returns a function that checks that the
// web UI's server has stopped.
func testPage(x *terminal) (ended func()) {
	x.t.Helper()
	var ls struct{ Page string }
	if err := json.Unmarshal([]byte(x.run(cmdline.ExitDone, "lab", "ls", "-o", "json")), &ls); err != nil || ls.Page == "" {
		x.t.Fatalf("lab ls has no page: %v", err)
	}
	request := func(method, path, token, body string) (int, string) {
		r, err := http.NewRequestWithContext(x.t.Context(), method, ls.Page+path, strings.NewReader(body))
		if err != nil {
			x.t.Fatal(err)
		}
		r.Header.Set("Zeph-Token", token)
		r.Header.Set("Origin", ls.Page)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			x.t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			x.t.Fatal(err)
		}
		return answer.StatusCode, string(text)
	}
	token := ownerToken(x, ls.Page)
	if text := x.run(cmdline.ExitDone, "lab", "ls"); strings.Contains(text, token) || !strings.Contains(text, "zeph serve link") {
		x.t.Errorf("lab ls without a terminal should name the command instead of the link:\n%s", text)
	}
	var about ui.About
	if _, text := request("GET", "/about.json", token, ""); json.Unmarshal([]byte(text), &about) != nil || about.Kind != ui.Lab || !about.Owner {
		x.t.Fatalf("about.json: %s", text)
	}
	for _, c := range []struct {
		token, step string
		code        int
		state       view.State // expected state of osd.2 after the request
	}{
		{"", `{"do":"kill","on":"osd.2"}`, 403, view.Runs},
		{token, `{"do":"kill","on":"osd.9"}`, 409, view.Runs},
		{token, `{"do":"kill"}`, 409, view.Runs},
		{token, `{"do":"explode","on":"osd.2"}`, 400, view.Runs},
		{token, `{"do":"pause","on":"osd.2"}`, 200, view.Paused},
		{token, `{"do":"resume","on":"osd.2"}`, 200, view.Runs},
		{token, `{"do":"kill","on":"osd.2"}`, 200, view.Dead},
		{token, `{"do":"start","on":"osd.2"}`, 200, view.Runs},
	} {
		if code, text := request("POST", "/api/do", c.token, c.step); code != c.code {
			x.t.Errorf("%s with token %q: %d %s, want %d", c.step, c.token, code, text, c.code)
		}
		var f view.Frame
		_, text := request("GET", "/api/frame", "", "")
		if err := json.Unmarshal([]byte(text), &f); err != nil {
			x.t.Fatal(err)
		}
		for _, d := range f.Daemons {
			if d.Name == "osd.2" && d.State != c.state {
				x.t.Errorf("after %s: osd.2 %s, want %s", c.step, d.State, c.state)
			}
		}
	}
	return func() {
		if at, err := net.Dial("tcp", strings.TrimPrefix(ls.Page, "http://")); err == nil {
			at.Close()
			x.t.Error("the page still runs after lab down")
		}
	}
}
