package s3daemon

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestCheck(t *testing.T) {
	var calls atomic.Int32
	gateway := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if calls.Add(1) <= 2 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer gateway.Close()
	for _, test := range []struct{ args, want string }{
		{"--endpoint " + gateway.URL, "503 Service Unavailable"},
		{"--wait 1h --endpoint " + gateway.URL, ""},
		{"--endpoint localhost:9000", "expected a URL"},
	} {
		cmd := checkCommand()
		cmd.SetArgs(strings.Fields(test.args))
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		if err := cmd.ExecuteContext(t.Context()); (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("check %s: %v; want %q", test.args, err, test.want)
		}
	}
}
