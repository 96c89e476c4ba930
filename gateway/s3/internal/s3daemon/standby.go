package s3daemon

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"zeph/internal/core/restoremark"
	"zeph/pkg/client"
)

const (
	restorePoll  = 500 * time.Millisecond // how often a waiting gateway checks the marker
	restoreLog   = 10 * time.Minute       // how often it logs that it is waiting
	freshTimeout = 5 * time.Second        // how long it waits for the newest osdmap
)

// restoreMark returns the marker that a restore has put on the gateway's pool or its data pool, and that pool's name.
// The name is empty if there is none.
func (s *settings) restoreMark(ctx context.Context, c *client.Client) (mark restoremark.Mark, pool string, err error) {
	limited, cancel := context.WithTimeout(ctx, freshTimeout)
	defer cancel()
	m, err := c.Map(limited, client.MapOptions{Fresh: true})
	if err != nil && !errors.Is(err, client.ErrNewCluster) { // without a quorum, no restore starts or ends
		m, err = c.Map(ctx, client.MapOptions{})
	}
	if err != nil {
		return mark, "", err
	}
	for _, name := range []string{s.dataPool, s.pool} {
		p, _ := m.PoolNamed(name)
		if found, ok := restoremark.Parse(p.Application); ok && !mark.Waits {
			mark, pool = found, name
		}
	}
	return mark, pool, nil
}

// awaitRestore returns once no restore needs the gateway to wait. Meanwhile it replies to requests with an error, and
// writes nothing. The server must accept from the listener that it returns.
func (s *settings) awaitRestore(
	ctx context.Context, c *client.Client, l net.Listener, log *slog.Logger,
) (net.Listener, error) {
	mark, pool, err := s.restoreMark(ctx, c)
	if err == nil && mark.Waits {
		waiting := newStandby(l)
		defer waiting.release()
		l = waiting
	}
	for logged := (time.Time{}); err == nil && mark.Waits; mark, pool, err = s.restoreMark(ctx, c) {
		if time.Since(logged) >= restoreLog {
			logged = time.Now()
			log.Warn("waiting for zeph backup restore; if it was interrupted, repeat it, or run zeph backup abandon",
				"pool", pool, "generation", mark.Generation)
		}
		select {
		case <-time.After(restorePoll):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if pool != "" {
		log.Warn("a restore has not finished, so objects may be missing; see zeph health detail", "pool", pool)
	}
	return l, err
}

// checkNoRestore returns an error if a restore has started since awaitRestore. A restore marks the pool and then looks
// for gateways, and a gateway registers and then calls this, so one of them notices the other.
func (s *settings) checkNoRestore(ctx context.Context, c *client.Client) error {
	mark, pool, err := s.restoreMark(ctx, c)
	if mark.Waits {
		return fmt.Errorf("a restore into the pool %s has just started; start the gateway again, and it will wait",
			pool)
	}
	return err
}

// standby is a listener that replies to requests itself until it is released.
type standby struct {
	net.Listener
	released chan struct{}
	first    chan net.Conn // the first connection after the release; closed once standby has stopped accepting
}

// Limits on the connections of a standby.
const (
	standbyConns   = 64
	standbyTimeout = 5 * time.Second
	standbyBytes   = 1 << 20
)

func newStandby(l net.Listener) *standby {
	s := &standby{l, make(chan struct{}), make(chan net.Conn, 1)}
	go s.run()
	return s
}

func (s *standby) release() { close(s.released) }

// Accept must not be called before release.
func (s *standby) Accept() (net.Conn, error) {
	if conn := <-s.first; conn != nil {
		return conn, nil
	}
	return s.Listener.Accept()
}

// run accepts connections until the first one after the release, or until the listener is closed.
func (s *standby) run() {
	defer close(s.first)
	slots := make(chan struct{}, standbyConns)
	for {
		slots <- struct{}{}
		conn, err := s.Listener.Accept()
		select {
		case <-s.released:
			if err == nil {
				s.first <- conn
			}
			return
		default:
		}
		if errors.Is(err, net.ErrClosed) {
			return
		}
		go func() {
			defer func() { <-slots }()
			if err != nil { // such as too many open files; keeping the slot limits the rate of attempts
				time.Sleep(standbyTimeout)
				return
			}
			replyWaiting(conn)
		}()
	}
}

const waitingError = `<?xml version="1.0" encoding="UTF-8"?>` + "\n<Error><Code>ServiceUnavailable</Code>" +
	"<Message>The buckets are being restored from a backup. Please try again later.</Message></Error>\n"

// replyWaiting replies to one request. Only the liveness probe succeeds, so that nothing restarts the gateway.
func replyWaiting(conn net.Conn) {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(standbyTimeout))
	in := bufio.NewReader(io.LimitReader(conn, standbyBytes))
	request, err := http.ReadRequest(in)
	if err != nil {
		return
	}
	reply := &http.Response{StatusCode: http.StatusOK, ProtoMajor: 1, ProtoMinor: 1, Request: request, Close: true}
	reads := request.Method == http.MethodGet || request.Method == http.MethodHead
	isProbe := reads && request.RequestURI == "/minio/health/live" && request.Header.Get("Authorization") == ""
	if !isProbe {
		reply.StatusCode = http.StatusServiceUnavailable
		reply.Header = http.Header{"Content-Type": {"application/xml"}, "Retry-After": {"10"}}
		reply.Body, reply.ContentLength = io.NopCloser(strings.NewReader(waitingError)), int64(len(waitingError))
	}
	if reply.Write(conn) == nil {
		io.Copy(io.Discard, request.Body) // closing with unread data would reset the connection, and lose the reply
	}
}
