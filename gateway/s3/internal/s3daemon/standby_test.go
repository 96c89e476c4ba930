package s3daemon

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"zeph/pkg/client"
	"zeph/zephtest"
)

func TestWaitsForRestore(t *testing.T) {
	cluster := zephtest.Start(t, 1, 3)
	c := cluster.Client()
	pool, err := c.CreatePool(t.Context(), "s3", client.PoolOptions{PGNum: 1, Application: "restoring:ab,s3"})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() {
		var s settings
		s.pool = pool.Name()
		next, err := s.awaitRestore(ctx, c, l, slog.New(slog.DiscardHandler))
		if err == nil {
			serve := func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "served") }
			err = http.Serve(next, http.HandlerFunc(serve))
		}
		ended <- err
	}()
	request := func(method, path string) (int, string) {
		r, _ := http.NewRequestWithContext(ctx, method, "http://"+l.Addr().String()+path, strings.NewReader("body"))
		reply, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer reply.Body.Close()
		text, _ := io.ReadAll(reply.Body)
		return reply.StatusCode, string(text)
	}
	if code, _ := request(http.MethodGet, "/minio/health/live"); code != http.StatusOK {
		t.Errorf("the liveness probe got %d", code)
	}
	for path, method := range map[string]string{"/minio/health/ready": http.MethodGet, "/bucket": http.MethodPut} {
		code, text := request(method, path)
		if code != http.StatusServiceUnavailable || !strings.Contains(text, "being restored") {
			t.Errorf("%s %s got %d %s", method, path, code, text)
		}
	}
	// The marker that release 0.5 writes does not make it wait.
	cluster.Command(nil, "pool set", client.Args{"name": pool.Name(), "application": "restoring:ab"})
	for tick := time.Tick(20 * time.Millisecond); ; <-tick {
		if _, text := request(http.MethodGet, "/"); text == "served" {
			break
		}
	}
	l.Close()
	<-ended
}
