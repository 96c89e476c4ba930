package serve_test

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/auth"
	"zeph/internal/test/testenv"
	"zeph/internal/view"
	"zeph/internal/web/serve"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// site is a running web UI server under test.
type site struct {
	t    *testing.T
	base string
}

// start runs a server until the test ends.
func start(t *testing.T, cfg serve.Config) *site {
	t.Helper()
	server, err := serve.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	at, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- server.Run(ctx, at) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("the server ended with: %v", err)
		}
	})
	return &site{t, "http://" + at.Addr().String()}
}

// send sends a request, and returns the response's status and body. Headers are name-value pairs.
func (s *site) send(method, path, body string, headers ...string) (int, string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), method, s.base+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		if r.Header.Set(headers[i], headers[i+1]); headers[i] == "Host" {
			r.Host = headers[i+1]
		}
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

// watch opens the web UI's frame stream, and returns a function that waits for a frame with the given headline.
func (s *site) watch() (await func(headline string) view.Frame) {
	s.t.Helper()
	next := s.watchFrames()
	return func(headline string) view.Frame {
		s.t.Helper()
		return next(headline, func(f view.Frame) bool { return f.Verdict.Headline == headline })
	}
}

// watchFrames is like watch, for any condition. Headers are name-value pairs.
func (s *site) watchFrames(headers ...string) (await func(what string, is func(view.Frame) bool) view.Frame) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), "GET", s.base+"/api/events", nil)
	if err != nil {
		s.t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { answer.Body.Close() })
	lines := bufio.NewReader(answer.Body)
	return func(what string, is func(view.Frame) bool) view.Frame {
		s.t.Helper()
		last := ""
		for end := time.Now().Add(testenv.Patience); time.Now().Before(end); {
			line, err := lines.ReadString('\n')
			if err != nil {
				s.t.Fatal(err)
			}
			text, ok := strings.CutPrefix(line, "data: ")
			if !ok {
				continue
			}
			var f view.Frame
			if err := json.Unmarshal([]byte(text), &f); err != nil {
				s.t.Fatal(err)
			}
			last = f.Verdict.Headline
			if is(f) {
				return f
			}
		}
		s.t.Fatalf("no frame has %q; the last headline is %q", what, last)
		return view.Frame{}
	}
}

// TestServer serves the web UI for a cluster that requires authentication, connecting as a read-only client.
func TestServer(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3, zephtest.Auth())
	c.Pool("app")
	key := auth.NewKey()
	c.Command(nil, "auth get-or-create", client.Args{"name": "client.page", "key": key.Text(), "mon": "allow r"})
	connect := func(ctx context.Context) (*client.Client, error) {
		file := *c.File()
		file.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{{Name: "client.page", Key: key, Cluster: file.Keys.Ring.Entries[0].Cluster}}}
		return client.Connect(ctx, client.Config{Cluster: &file, Transport: c.Transport(), Name: "page"})
	}
	cfg := ownedConfig(c)
	cfg.Name, cfg.Connect = "tried", connect
	s := start(t, cfg)

	const foreign = "page.example:80"
	for _, r := range []struct {
		method, path, host string
		code               int
		has                string
	}{
		{"GET", "/", "", 200, "<html"},
		{"GET", "/about.json", "", 200, `"name":"tried"`},
		{"GET", "/api/frame", "", 200, `"home":{"1.0":[`},
		{"GET", "/api/ask?name=pg+query&pg=1.0", "", 403, "it has no osd caps"},
		{"GET", "/api/ask?name=osd+ok-to-stop&id=1", "", 200, `"ok_to_stop":true`},
		{"GET", "/api/ask?name=osd+out&id=1", "", 404, "expected one of: df,"},
		{"GET", "/api/ask?name=pg+query&pg=x", "", 400, "error"},
		{"POST", "/api/do", "", 403, "read-only"},
		{"GET", "/api/place?pool=app&object=a", "", 200, `"winner":"osd.`},
		{"GET", "/api/place?pool=app", "", 400, "object is missing"},
		{"POST", "/api/objects/list?pool=app", "", 403, "only on a lab"},
		{"POST", "/api/objects/get?pool=app&object=a", "", 403, "only on a lab"},
		{"GET", "/livez", "", 200, "ok"},
		{"GET", "/readyz", "", 200, "ok"},
		{"GET", "/metrics", "", 200, "zeph_up 1"},
		{"GET", "/metrics", "", 200, `zeph_osd_ops_total{zeph_daemon="osd.2"}`},
		{"GET", "/", foreign, 403, "only accepts requests for its own address"},
		{"GET", "/about.json", foreign, 403, ""},
		{"GET", "/api/frame", foreign, 403, ""},
		{"GET", "/api/events", foreign, 403, ""},
		{"GET", "/api/ask?name=status", foreign, 403, ""},
		{"POST", "/api/do", foreign, 403, ""},
		{"GET", "/livez", foreign, 200, "ok"},
		{"GET", "/readyz", foreign, 200, "ok"},
		{"GET", "/metrics", foreign, 200, "zeph_up 1"},
	} {
		headers := []string{"Zeph-Token", ownerToken}
		if r.host != "" {
			headers = append(headers, "Host", r.host)
		}
		if code, text := s.send(r.method, r.path, "{}", headers...); code != r.code || !strings.Contains(text, r.has) {
			t.Errorf("%s %s, host %q: %d %.300s, want %d and %q", r.method, r.path, r.host, code, text, r.code, r.has)
		}
	}

	await := s.watch()
	if f := await("All is well"); len(f.Log) == 0 || len(f.Mons) != 1 || f.Partial {
		t.Errorf("the first frame has %d log lines, monitors %v, partial %v", len(f.Log), f.Mons, f.Partial)
	}
	c.Kill("osd.1")
	await("osd.1 is down")
	c.Kill("mon.a")
	await("No monitor quorum")
	if code, text := s.send("GET", "/readyz", ""); code != 503 || !strings.HasPrefix(text, "no reply from the monitors: ") {
		t.Errorf("/readyz without a monitor: %d %s", code, text)
	}
	if code, text := s.send("GET", "/metrics", ""); code != 200 || !strings.Contains(text, "\nzeph_up 0\n") {
		t.Errorf("/metrics without a monitor: %d %s", code, text)
	}
	if code, _ := s.send("GET", "/livez", ""); code != 200 {
		t.Errorf("/livez without a monitor: %d", code)
	}
	c.Restart("mon.a")
	await("osd.1 is down")
}

// TestActNeedsLab: a server immediately rejects fault injection into a cluster that is not a lab.
func TestActNeedsLab(t *testing.T) {
	t.Parallel()
	if _, err := serve.New(serve.Config{Act: serve.Faults}); err == nil {
		t.Error("faults are possible on a cluster that is no lab")
	}
}
