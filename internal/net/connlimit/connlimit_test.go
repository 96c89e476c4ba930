package connlimit

import (
	"errors"
	"io"
	"log/slog"
	"math"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"zeph/internal/test/bubble"
)

func TestAfford(t *testing.T) {
	for _, c := range []struct {
		files  uint64
		memory int64
		want   int
	}{
		{1024, math.MaxInt64, 496},
		{1 << 20, 384 << 20, 2048},
		{20, math.MaxInt64, least},
		{math.MaxUint64, math.MaxInt64, math.MaxInt32},
	} {
		if got := afford(c.files, c.memory); got != c.want {
			t.Errorf("%d files, %d bytes: %d connections, want %d", c.files, c.memory, got, c.want)
		}
	}
}

// failingListener returns its errors in order, with a connection in place of nil.
type failingListener struct {
	net.Listener
	errs []error
}

func (l *failingListener) Accept() (net.Conn, error) {
	err := l.errs[0]
	l.errs = l.errs[1:]
	if err != nil {
		return nil, err
	}
	c, _ := net.Pipe()
	return c, nil
}

func TestFailedAcceptIsRetried(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var logged strings.Builder
		failure := errors.New("too many open files")
		failing := &failingListener{errs: []error{failure, failure, nil, failure, net.ErrClosed}}
		l, _ := HTTP(failing, 1, slog.New(slog.NewTextHandler(&logged, nil)))
		for _, want := range []error{nil, net.ErrClosed} {
			if _, err := l.Accept(); err != want {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		if strings.Count(logged.String(), failure.Error()) != 1 {
			t.Errorf("want one warning, got:\n%s", &logged)
		}
	})
}

// Idle connections give way to requests, and no more than the limit are served at once.
func TestHTTP(t *testing.T) {
	const limit = 3
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving atomic.Int32
	var first sync.Once
	full := make(chan struct{})
	s := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		defer serving.Add(-1)
		switch n := serving.Add(1); {
		case n > limit:
			t.Errorf("%d requests are served at once", n)
		case n == limit:
			first.Do(func() { close(full) })
		}
		<-full
	})}
	var limited net.Listener
	limited, s.ConnState = HTTP(l, limit, slog.Default())
	go func() { _ = s.Serve(limited) }()
	defer s.Close()
	var idle []net.Conn
	for range limit {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		idle = append(idle, c)
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	var requests sync.WaitGroup
	for range 3 * limit {
		requests.Go(func() {
			for { // on a loaded machine, a connection can be closed before it has sent its request
				if r, err := client.Get("http://" + l.Addr().String()); err == nil {
					r.Body.Close()
					return
				}
			}
		})
	}
	requests.Wait()
	for _, c := range idle {
		if _, err := c.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("an idle connection was not closed: %v", err)
		}
	}
}
