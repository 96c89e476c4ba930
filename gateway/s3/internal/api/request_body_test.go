package api

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// dial opens a connection of its own to the gateway.
func (w *wire) dial() net.Conn {
	w.Helper()
	conn, err := w.client.Transport.(*http.Transport).DialContext(w.Context(), "tcp", "")
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		w.Fatal(err)
	}
	return conn
}

// sendUnfinished sends the start of an unsigned request, and returns the body of the response.
func (w *wire) sendUnfinished(line, rest string) string {
	w.Helper()
	conn := w.dial()
	defer conn.Close()
	// If the gateway closes the connection before it has read everything, the response says why.
	_, _ = fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: %s\r\n%s", line, testDomain, rest)
	method, _, _ := strings.Cut(line, " ")
	res, err := http.ReadResponse(bufio.NewReader(conn), &http.Request{Method: method})
	if err != nil {
		w.Fatalf("%s: %v", line, err)
	}
	body, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusBadRequest {
		w.Errorf("%s: got %s, %v", line, res.Status, err)
	}
	return string(body)
}

// testBodyLimits sends too large a body to every route that does not stream it. The error must not wait for its end.
func testBodyLimits(w *wire) {
	const tooLarge = "MaxMessageLengthExceeded"
	others := []operation{{route: "PATCH /create-user"}, {route: "OPTIONS /bucket/key"}}
	for _, op := range append(others, operations...) {
		if op.streams() {
			continue
		}
		line, headers := strings.Replace(op.route, "/bucket", "/"+w.bucket, 1), ""
		if op.takes(copySource) {
			headers = w.source("k") + "\r\n"
		}
		over := int((&request{op: &op}).bodyLimit()) + 1
		for _, framing := range []string{
			fmt.Sprintf("Content-Length: %d\r\n\r\n%s", over, strings.Repeat(" ", 300<<10)),
			fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s", 2*over, strings.Repeat(" ", over)),
		} {
			body := w.sendUnfinished(line, headers+framing)
			if !strings.HasPrefix(line, "HEAD") && !strings.Contains(body, tooLarge) {
				w.Errorf("%s with %.20q: got %s", line, framing, body)
			}
		}
	}
	mistyped := w.sendUnfinished("PUT /"+w.bucket, "Content-Length: 1000000000\r\nExpect: 100-continue\r\n\r\n")
	w.has(mistyped, tooLarge, "add its key")
	w.intact()

	var keys strings.Builder
	for i := range maxDeletes {
		fmt.Fprintf(&keys, "<Object><Key>%04d%s</Key></Object>", i, strings.Repeat("&quot;", 1020))
	}
	w.want("200", "POST /?delete", "<Delete><Quiet>true</Quiet>"+keys.String()+"</Delete>")
}
