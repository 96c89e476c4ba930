package crowds

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// httpCrowd is a crowd of HTTP clients, each with one request.
type httpCrowd struct {
	addr    string
	clients int
	// request returns a client's request without a body, and the body.
	request func(client int) (*http.Request, []byte)
	// status is the expected HTTP status, if it is not a success.
	status int
	// isLong is set if finishing every transfer would take long. Most clients then hang up instead of resuming.
	isLong bool

	resumed  chan struct{}
	done     sync.WaitGroup
	mu       sync.Mutex
	outcomes map[string]int
}

func (c *httpCrowd) stall(t *testing.T) {
	c.resumed, c.outcomes = make(chan struct{}), map[string]int{}
	var conns []net.Conn
	for range c.clients {
		conn, err := net.Dial("tcp", c.addr)
		check(t, err)
		t.Cleanup(func() { conn.Close() })
		check(t, conn.(*net.TCPConn).SetReadBuffer(128<<10))
		conns = append(conns, conn)
	}
	for i, conn := range conns {
		c.done.Go(func() {
			outcome := c.exchange(conn, i, c.resumed)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.outcomes[outcome]++
		})
	}
}

// exchange sends a request up to the last byte of its body, and continues once resumed is closed. Every other client
// sends the whole of a short body at once.
func (c *httpCrowd) exchange(conn net.Conn, client int, resumed <-chan struct{}) string {
	defer conn.Close()
	r, body := c.request(client)
	var head bytes.Buffer
	fmt.Fprintf(&head, "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n", r.Method, r.URL.RequestURI(), c.addr, len(body))
	r.Header.Write(&head)
	head.WriteString("\r\n")
	early := max(0, len(body)-1)
	if client%2 == 0 && !c.isLong {
		early = len(body)
	}
	go func() { // the server may respond without reading the body, so errors show only in the response
		conn.Write(head.Bytes())
		conn.Write(body[:early])
		<-resumed
		conn.Write(body[early:])
	}()
	<-resumed
	if c.isLong && client%32 != 0 {
		return "hung up"
	}
	conn.SetReadDeadline(time.Now().Add(testenv.Patience))
	response, err := http.ReadResponse(bufio.NewReader(conn), r)
	var start []byte
	if err == nil {
		start, err = io.ReadAll(io.LimitReader(response.Body, 400))
	}
	if err == nil && response.Header.Get("Content-Type") != "text/event-stream" {
		_, err = io.Copy(io.Discard, response.Body)
	}
	switch timeout, _ := errors.AsType[net.Error](err); {
	case timeout != nil && timeout.Timeout():
		return "FAILED: timed out"
	case err != nil:
		return "were disconnected"
	case response.StatusCode == c.status, c.status == 0 && response.StatusCode/100 == 2:
		return "completed"
	case response.StatusCode == http.StatusServiceUnavailable:
		return "were told to slow down"
	}
	start, _, _ = bytes.Cut(start, []byte("<RequestId>"))
	return fmt.Sprintf("FAILED: %s %q", response.Status, start)
}

func (c *httpCrowd) resume(t *testing.T) {
	close(c.resumed)
	c.done.Wait()
	for _, text := range slices.Sorted(maps.Keys(c.outcomes)) {
		t.Logf("%d %s", c.outcomes[text], text)
		if strings.HasPrefix(text, "FAILED") {
			t.Fail()
		}
	}
	// The server has recovered, and the request is valid.
	for end := time.Now().Add(testenv.Patience); !t.Failed(); time.Sleep(100 * time.Millisecond) {
		conn, err := net.Dial("tcp", c.addr)
		check(t, err)
		outcome := c.exchange(conn, 0, c.resumed)
		if outcome == "completed" {
			return
		}
		if outcome != "were told to slow down" || time.Now().After(end) {
			t.Errorf("a repeated request: %s", outcome)
		}
	}
}

// fetch sends a request, and returns the response if it is a success.
func fetch(r *http.Request, body []byte) ([]byte, http.Header, error) {
	ctx, cancel := context.WithTimeout(context.Background(), testenv.Patience)
	defer cancel()
	if len(body) > 0 {
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}
	response, err := direct.Do(r.WithContext(ctx))
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %.100s: %s: %.400s", r.Method, r.URL.RequestURI(), response.Status, text)
	}
	return text, response.Header, err
}

// direct is a client that uses no proxy.
var direct = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 32}}

func newRequest(method, addr, target string) *http.Request {
	r, err := http.NewRequest(method, "http://"+addr+target, nil)
	if err != nil {
		panic(err)
	}
	return r
}

// inspect walks a source file. The tables of routes are not exported, and the gateway's is in another module.
func inspect(t *testing.T, file string, visit func(ast.Node)) {
	f, err := parser.ParseFile(token.NewFileSet(), "../../"+file, nil, 0)
	check(t, err)
	ast.Inspect(f, func(n ast.Node) bool {
		visit(n)
		return true
	})
}

// entriesOf returns the entries of a table that is the value of a variable.
func entriesOf(t *testing.T, file, variable string) (entries []ast.Expr) {
	inspect(t, file, func(n ast.Node) {
		if v, ok := n.(*ast.ValueSpec); ok && v.Names[0].Name == variable {
			entries = v.Values[0].(*ast.CompositeLit).Elts
		}
	})
	if len(entries) == 0 {
		t.Fatalf("%s has no table %s", file, variable)
	}
	return entries
}

func stringOf(e ast.Expr) string {
	s, _ := strconv.Unquote(e.(*ast.BasicLit).Value)
	return s
}
