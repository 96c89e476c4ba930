package play

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"zeph/internal/web/ui"
)

// TestServer opens two tabs, each of which must get its own cluster.
func TestServer(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(NewServer())
	defer server.Close()
	request := func(method, path, token, host, body string) (int, string) {
		t.Helper()
		r, err := http.NewRequest(method, server.URL+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Host = host
		r.Header.Set("Zeph-Token", token)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(text)
	}
	open := func() ui.About {
		var about ui.About
		if _, text := request("GET", "/about.json", "", "", ""); json.Unmarshal([]byte(text), &about) != nil || about.Token == "" || about.Kind != ui.Simulator {
			t.Fatalf("about.json: %s", text)
		}
		return about
	}
	one, other := open(), open()
	args, err := json.Marshal([]any{1, small})
	if err != nil {
		t.Fatal(err)
	}
	if code, text := request("POST", "/sim/start", one.Token, "", string(args)); code != http.StatusOK || text != `{"ok":true}` {
		t.Errorf("start: %d %s", code, text)
	}
	if _, text := request("POST", "/sim/done", one.Token, "", "[]"); !strings.Contains(text, "name: small") {
		t.Errorf("the page that has started a cluster: %s", text)
	}
	if _, text := request("POST", "/sim/done", other.Token, "", "[]"); !strings.Contains(text, "no cluster is running") {
		t.Errorf("the other page: %s", text)
	}
	for _, c := range []struct{ method, path, token, host string }{
		{"POST", "/sim/lessons", "", ""},
		{"POST", "/sim/lessons", "x." + strings.Repeat("0", 64), ""},
		{"POST", "/sim/lessons", one.Token, "zeph.example"},
		{"GET", "/about.json", "", "zeph.example:80"},
		{"GET", "/", "", "zeph.example"},
	} {
		if code, text := request(c.method, c.path, c.token, c.host, "[]"); code != http.StatusForbidden {
			t.Errorf("%+v: %d %.80s", c, code, text)
		}
	}
}

// callAs calls a function as a tab would, and returns the response.
func (s *Server) callAs(tab, function, args string) string {
	r := httptest.NewRequest(http.MethodPost, "http://localhost/sim/"+function, strings.NewReader(args))
	r.Header.Set("Zeph-Token", s.token(tab))
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Body.String()
}

// Each load of a tab closes its run, and its last request may arrive after that.
func TestReloadsEvictNoOtherTab(t *testing.T) {
	t.Parallel()
	s := NewServer()
	args, err := json.Marshal([]any{1, small})
	if err != nil {
		t.Fatal(err)
	}
	s.callAs("other", "start", string(args))
	for load := range maxEngines {
		tab := fmt.Sprint(load)
		s.callAs(tab, "start", string(args))
		s.callAs(tab, "close", "")
		s.callAs(tab, "done", "[]")
	}
	if text := s.callAs("other", "done", "[]"); !strings.Contains(text, "name: small") {
		t.Errorf("the other tab: %s", text)
	}
}

// TestMaxMemory sets a limit that any heap exceeds, so only the tab that was used last keeps its run.
func TestMaxMemory(t *testing.T) {
	t.Parallel()
	s := NewServer()
	s.MaxMemory = 1
	call := s.callAs
	args, err := json.Marshal([]any{1, small})
	if err != nil {
		t.Fatal(err)
	}
	runtime.GC() // the size of the heap is unknown before the first collection
	call("first", "start", string(args))
	call("second", "start", string(args))
	if text := call("second", "done", "[]"); !strings.Contains(text, "name: small") {
		t.Errorf("the tab that was used last: %s", text)
	}
	if text := call("first", "done", "[]"); !strings.Contains(text, "no cluster is running") {
		t.Errorf("the other tab: %s", text)
	}
}
