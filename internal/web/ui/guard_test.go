package ui

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
)

func TestGuard(t *testing.T) {
	t.Parallel()
	own, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		host         string
		local, other bool // whether the host is accepted by a loopback listener and by a non-loopback one
	}{
		{"127.0.0.1:9283", true, true},
		{"127.0.0.1", true, true},
		{"localhost:9283", true, true},
		{"LocalHost", true, true},
		{"[::1]:9283", true, true},
		{"[::1]", true, true},
		{"192.0.2.7:9283", false, true},
		{own + ":9283", false, true},
		{"page.example:9283", false, false},
		{"127.0.0.1.example", false, false},
		{"localhost.example:9283", false, false},
		{"Proxy.example:443", true, true},
		{"", false, false},
	} {
		for _, local := range []bool{true, false} {
			r := httptest.NewRequest("GET", "/", nil)
			r.Host = c.host
			w := httptest.NewRecorder()
			h := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
			GuardHosts(local, []string{"proxy.example"}, h).ServeHTTP(w, r)
			want := c.other
			if local {
				want = c.local
			}
			if got := w.Code == http.StatusOK; got != want {
				t.Errorf("host %q, on loopback %v: accepted %v, want %v", c.host, local, got, want)
			}
		}
	}
}
