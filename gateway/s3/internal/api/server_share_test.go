package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"zeph/gateway/s3/internal/bucket"
	"zeph/zephtest"
)

type fakeConn struct{ closed atomic.Bool }

func (c *fakeConn) Close() error {
	c.closed.Store(true)
	return nil
}

func TestShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &share{size: 3, maxQueued: 1, maxWait: 10 * time.Second, maxStall: 20 * time.Second}
		var conns [3]fakeConn
		var held [3]*hold
		for i := range held {
			held[i], _ = s.take(1, &conns[i], func() { t.Error("a request waits although it fits") })
		}
		results := make(chan error, 1)
		queue := func() {
			go func() {
				h, err := s.take(1, &fakeConn{}, func() {})
				h.Close()
				results <- err
			}()
			synctest.Wait()
		}
		wantClosed := func(when string, want ...bool) {
			t.Helper()
			for i := range conns {
				if got := conns[i].closed.Load(); got != want[i] {
					t.Errorf("%s: connection %d is closed: %v", when, i, got)
				}
			}
		}

		held[1].awaitClient()
		queue()
		if _, err := s.take(1, &fakeConn{}, func() { t.Error("the queue has no limit") }); err != errOverloaded {
			t.Errorf("with a full queue: got %v", err)
		}
		if err := <-results; err != errOverloaded {
			t.Errorf("after the longest wait: got %v", err)
		}
		held[2].awaitClient()
		time.Sleep(time.Hour)
		wantClosed("while no request waits", false, false, false)

		queue()
		time.Sleep(s.maxWait / 2)
		wantClosed("while one request waits", false, true, false)
		held[1].Close()
		if err := <-results; err != nil {
			t.Errorf("after an eviction: got %v", err)
		}
		held[0].resize(5)
		for _, h := range held {
			h.Close()
		}
		if s.used != 0 || len(s.held) != 0 {
			t.Errorf("%d bytes are still held", s.used)
		}
	})
}

// startGet sends a GET, and reads only the headers of the response.
func (w *wire) startGet(path string) (*http.Response, net.Conn) {
	w.Helper()
	req, err := http.NewRequest(http.MethodGet, "http://"+testDomain+"/"+w.bucket+path, nil)
	if err != nil {
		w.Fatal(err)
	}
	req.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	conn := w.dial()
	if err := signer.SignV4(*req, w.user, testSecret, "", DefaultRegion).Write(conn); err != nil {
		w.Fatal(err)
	}
	res, err := http.ReadResponse(bufio.NewReader(conn), req)
	if err != nil || res.StatusCode != http.StatusOK {
		w.Fatalf("GET %s: got %v, %v", path, res, err)
	}
	return res, conn
}

// edit changes a share while the server is running.
func (s *share) edit(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// awaitEmpty waits until all of a share's memory has been returned.
func (s *share) awaitEmpty(t *testing.T) {
	t.Helper()
	for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(time.Millisecond) {
		var used int64
		s.edit(func() { used = s.used })
		if used == 0 {
			return
		}
	}
	t.Fatal("a share's memory was not returned")
}

func TestResponsesHoldMemory(t *testing.T) {
	cluster := zephtest.Start(t, 1, 1)
	cluster.Pool("s3")
	w := serveOn(t, cluster)
	w.T, w.bucket = t, "crowd"
	all := w.server.shares
	downloads := all.downloads
	downloads.edit(func() { downloads.size, downloads.maxQueued = bucket.ReaderMemory, 0 })
	large := strings.Repeat("x", 24<<20) // more than the sockets can buffer
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	w.want("200", "PUT /large", large)

	paused, _ := w.startGet("/large")
	w.want("SlowDown", "GET /large", "")
	w.intact()
	w.want("200", "GET /", "")
	w.want("200", "PUT /other", "data")
	if n, err := io.Copy(io.Discard, paused.Body); n != int64(len(large)) || err != nil {
		t.Errorf("a resumed download got %d bytes, %v", n, err)
	}
	downloads.awaitEmpty(t)

	_, abandoned := w.startGet("/large")
	abandoned.Close()
	downloads.awaitEmpty(t)

	stalled, _ := w.startGet("/large")
	downloads.edit(func() { downloads.maxQueued, downloads.maxStall = 1, 0 })
	w.want("206", "GET /large", "", "Range: bytes=0-99999")
	if _, err := io.Copy(io.Discard, stalled.Body); err == nil {
		t.Error("a stalled download was not disconnected")
	}

	// Listings, large documents and large uploads are rejected only while their own shares are taken.
	document := fmt.Sprintf("<Delete>%s<Object><Key>other</Key></Object></Delete>", strings.Repeat(" ", freeMemory))
	for s, req := range map[*share][2]string{
		all.listings: {"GET /"}, all.bodies: {"POST /?delete", document}, all.uploads: {"PUT /upload", document},
	} {
		s.awaitEmpty(t)
		s.edit(func() { s.maxQueued = 0 })
		h, _ := s.take(s.size, &fakeConn{}, nil)
		w.want("SlowDown", req[0], req[1])
		w.intact()
		h.Close()
		w.want("200", req[0], req[1])
		s.awaitEmpty(t)
	}
	all.slots.awaitEmpty(t)
}

// slowWriter takes 8 KiB per second.
type slowWriter struct{}

func (slowWriter) Write(p []byte) (int, error) {
	time.Sleep(time.Duration(len(p)) * time.Second / (8 << 10))
	return len(p), nil
}

func TestSlowDownloadIsNotStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, conn := &share{size: 1, maxQueued: 1, maxWait: time.Hour, maxStall: maxStall}, &fakeConn{}
		h, err := s.take(1, conn, func() {})
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			defer h.Close()
			_, _ = watchedWriter{slowWriter{}, h}.Write(make([]byte, 1<<20))
		}()
		if _, err := s.take(1, &fakeConn{}, func() {}); err != nil {
			t.Errorf("the request that waited: %v", err)
		}
		if conn.closed.Load() {
			t.Error("a download that was making progress was disconnected")
		}
	})
}
