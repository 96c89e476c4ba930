//go:build !windows

package course

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/internal/web/ui"
)

const small = "cluster: {mons: 1, osds: 3, pg_num: 4}\n"

// newProxy returns a proxy whose child is the real binary.
func newProxy(t *testing.T) *Proxy {
	t.Helper()
	zeph := filepath.Join(t.TempDir(), "zeph")
	if err := programs.Put("client", zeph); err != nil {
		t.Fatal(err)
	}
	p := NewProxy(io.Discard, zeph, "serve", "run-course")
	t.Cleanup(p.Close)
	return p
}

func get(p *Proxy, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w
}

// tab is a browser tab that has loaded the course.
type tab struct {
	t     *testing.T
	proxy *Proxy
	token string
}

func openTab(t *testing.T, p *Proxy) *tab {
	t.Helper()
	var about ui.About
	w := get(p, "/about.json")
	if err := json.Unmarshal(w.Body.Bytes(), &about); err != nil || about.Kind != ui.Simulator {
		t.Fatalf("about.json: %d %s", w.Code, w.Body)
	}
	return &tab{t, p, about.Token}
}

// expect calls a function of the simulator, whose response must contain want.
func (b *tab) expect(want, function string, args ...any) {
	b.t.Helper()
	body, err := json.Marshal(append([]any{}, args...))
	if err != nil {
		b.t.Fatal(err)
	}
	r := httptest.NewRequest(http.MethodPost, "/sim/"+function, strings.NewReader(string(body)))
	r.Header.Set("Zeph-Token", b.token)
	w := httptest.NewRecorder()
	b.proxy.ServeHTTP(w, r)
	if !strings.Contains(w.Body.String(), want) {
		b.t.Fatalf("%s: %d %.300s, want %q", function, w.Code, w.Body, want)
	}
}

// TestChildComesAndGoes checks that a child runs only on demand, and that another one replaces it after it has exited.
func TestChildComesAndGoes(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	if p.child != nil {
		t.Fatal("a child runs before the first request")
	}
	old := openTab(t, p)
	old.expect(`"ok":true`, "start", 1, small)
	old.expect("1000000", "advance", 1_000_000, 60_000)

	p.child.idle.Reset(0)
	<-p.child.exited
	old.expect("reload the page", "frame", 0, "")
	openTab(t, p).expect(`"ok":true`, "start", 1, small)

	t.Run("memory limit", func(t *testing.T) {
		testenv.Long(t, "fills 448 MiB")
		if runtime.GOOS != "linux" {
			t.Skip("only Linux has the limit")
		}
		openTab(t, p).expect("too much memory", "start", 1, "cluster: {mons: 1, osds: 1000, pg_num: 32768}\n")
		<-p.child.exited
		openTab(t, p).expect(`"ok":true`, "start", 1, small)
	})

	p.Close()
	if w := get(p, "/"); w.Code != http.StatusServiceUnavailable || !p.child.hasExited() {
		t.Errorf("after Close: %d %.80s", w.Code, w.Body)
	}
}

// TestBodyIsNotReadPastItsEnd has a request body that fails instead of ending, as one does once its response has started.
func TestBodyIsNotReadPastItsEnd(t *testing.T) {
	t.Parallel()
	child := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }))
	defer child.Close()
	body := io.MultiReader(strings.NewReader("[]"), iotest.ErrReader(http.ErrBodyReadAfterClose))
	r := httptest.NewRequest(http.MethodPost, "/sim/done", body)
	r.ContentLength = 2
	w := httptest.NewRecorder()
	forward(child.Listener.Addr(), child.Client().Transport).ServeHTTP(w, r)
	if w.Code != http.StatusOK || w.Body.String() != "[]" {
		t.Errorf("got %d %s", w.Code, w.Body)
	}
}

func TestUnavailable(t *testing.T) {
	t.Parallel()
	p := NewProxy(io.Discard, filepath.Join(t.TempDir(), "missing"))
	if w := get(p, "/"); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "did not start") {
		t.Errorf("without a binary: %d %s", w.Code, w.Body)
	}
	for range mostRequests {
		p.requests <- struct{}{}
	}
	if w := get(p, "/"); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "too many visitors") {
		t.Errorf("with %d requests in flight: %d %s", mostRequests, w.Code, w.Body)
	}
}
