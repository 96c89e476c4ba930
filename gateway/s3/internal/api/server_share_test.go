package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/net/share"
	"zeph/zephtest"
)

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

// awaitEmpty waits until all of a share's memory has been returned.
func awaitEmpty(t *testing.T, s *share.Share) {
	t.Helper()
	for start := time.Now(); s.Used() > 0; time.Sleep(time.Millisecond) {
		if time.Since(start) > time.Minute {
			t.Fatal("a share's memory was not returned")
		}
	}
}

func TestResponsesHoldMemory(t *testing.T) {
	cluster := zephtest.Start(t, 1, 1)
	cluster.Pool("s3")
	w := serveOn(t, cluster)
	w.T, w.bucket = t, "crowd"
	all := w.server.shares
	downloads := all.downloads
	downloads.Size, downloads.MaxQueued = bucket.ReaderMemory, 0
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
	awaitEmpty(t, downloads)

	_, abandoned := w.startGet("/large")
	abandoned.Close()
	awaitEmpty(t, downloads)

	stalled, _ := w.startGet("/large")
	downloads.MaxQueued, downloads.Stall = 1, time.Nanosecond
	w.want("206", "GET /large", "", "Range: bytes=0-99999")
	if _, err := io.Copy(io.Discard, stalled.Body); err == nil {
		t.Error("a stalled download was not disconnected")
	}

	// Listings, large documents and large uploads are rejected only while their own shares are taken.
	document := fmt.Sprintf("<Delete>%s<Object><Key>other</Key></Object></Delete>", strings.Repeat(" ", freeMemory))
	for s, req := range map[*share.Share][2]string{
		all.listings: {"GET /"}, all.bodies: {"POST /?delete", document}, all.uploads: {"PUT /upload", document},
		all.parsed: {"POST /?delete", document},
	} {
		awaitEmpty(t, s)
		s.MaxQueued = 0
		h, _ := s.Take(t.Context(), s.Size, nil, nil)
		w.want("SlowDown", req[0], req[1])
		w.intact()
		h.Release()
		w.want("200", req[0], req[1])
		awaitEmpty(t, s)
	}
	awaitEmpty(t, all.slots)
	awaitEmpty(t, all.unchecked)
}

// A client that is sending a document holds only the memory for its bytes.
func TestSlowDocumentHoldsLittle(t *testing.T) {
	cluster := zephtest.Start(t, 1, 1)
	cluster.Pool("s3")
	w := serveOn(t, cluster)
	w.T, w.bucket = t, "crowd"
	w.want("200", "PUT /", "")
	all, conn := w.server.shares, w.dial()
	awaitEmpty(t, all.slots)
	const start = "POST /crowd?delete HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%65536s"
	fmt.Fprintf(conn, start, testDomain, maxDocument, "")
	for began := time.Now(); all.bodies.Used() == 0 && time.Since(began) < time.Minute; {
		time.Sleep(time.Millisecond)
	}
	body, parsed, slots := all.bodies.Used(), all.parsed.Used(), all.slots.Used()
	if body != maxDocument || parsed+slots > 0 {
		t.Errorf("it holds %d bytes for the body, %d for parsing, and %d slots", body, parsed, slots)
	}
	conn.Close()
	awaitEmpty(t, all.bodies)
}
