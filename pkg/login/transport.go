package login

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	answerTime = 5 * time.Second // longest time of a request to an issuer, with its answer
	answerSize = 1 << 20         // largest answer of an issuer in bytes
	atOnce     = 8               // requests to issuers at the same time
	keepTime   = time.Minute     // time for which the answer to a GET is used again
)

// IssuerError is the error of an issuer that could not be asked, or whose answer is of no use. It says nothing about the token.
type IssuerError struct {
	URL string
	Err error
}

// Error returns the address and the cause.
func (e *IssuerError) Error() string {
	return fmt.Sprintf("cannot ask the issuer at %s: %v", e.URL, e.Err)
}

// Unwrap returns the cause.
func (e *IssuerError) Unwrap() error { return e.Err }

// transport carries out all requests to issuers. It limits their number, duration and size, follows no redirect, and uses the answer
// to a GET again for a minute, failures included, unless the issuer is only busy. Its answers are JSON.
type transport struct {
	base  http.RoundTripper
	slots chan struct{}
	now   func() time.Time
	limit time.Duration // longest time of a request

	mu   sync.Mutex
	kept map[string]*answer // by address
}

// answer is the answer to a GET. Several requests may wait for the same one.
type answer struct {
	at   time.Time     // of the request
	done chan struct{} // closed when the fields below are set
	resp *http.Response
	body []byte
	err  error
}

// lifetime returns how long the answer is reused.
func (a *answer) lifetime() time.Duration {
	select {
	case <-a.done:
		if busy, ok := errors.AsType[*busyError](a.err); ok {
			return min(busy.wait, keepTime)
		}
	default:
	}
	return keepTime
}

func newTransport(base http.RoundTripper, now func() time.Time, limit time.Duration) *transport {
	return &transport{base: base, slots: make(chan struct{}, atOnce), now: now, limit: limit, kept: make(map[string]*answer)}
}

// RoundTrip sends a request, or returns the answer that an equal one got within the last minute.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, body, err := t.answer(req)
	if err != nil {
		return nil, &IssuerError{req.URL.Redacted(), err}
	}
	copied := *resp
	copied.Request, copied.Header = req, maps.Clone(resp.Header)
	copied.Body, copied.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return &copied, nil
}

func (t *transport) answer(req *http.Request) (*http.Response, []byte, error) {
	if req.Method != http.MethodGet {
		return t.ask(req.Context(), req)
	}
	a, first := t.keep(req.URL.String())
	if first { // others may wait for the answer, so the request does not end with the context of the first
		ctx := context.WithoutCancel(req.Context())
		go func() {
			a.resp, a.body, a.err = t.ask(ctx, req.Clone(ctx))
			close(a.done)
		}()
	}
	select {
	case <-a.done:
		return a.resp, a.body, a.err
	case <-req.Context().Done():
		return nil, nil, req.Context().Err()
	}
}

// keep returns the answer of an address. If first is true, the caller has to get it.
func (t *transport) keep(address string) (a *answer, first bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	maps.DeleteFunc(t.kept, func(_ string, a *answer) bool { return now.Sub(a.at) >= a.lifetime() })
	if a = t.kept[address]; a != nil {
		return a, false
	}
	a = &answer{at: now, done: make(chan struct{})}
	t.kept[address] = a
	return a, true
}

// ask sends a request and reads its answer.
func (t *transport) ask(ctx context.Context, req *http.Request) (*http.Response, []byte, error) {
	if err := checkAddress(req.URL); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, t.limit, fmt.Errorf("no answer within %v", t.limit))
	defer cancel()
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
	case <-ctx.Done():
		return nil, nil, context.Cause(ctx)
	}
	resp, err := t.base.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, nil, cmp.Or(context.Cause(ctx), err)
	}
	defer resp.Body.Close()
	if busy := busyErrorOf(resp, t.now()); busy != nil {
		return nil, nil, busy
	}
	if resp.StatusCode != http.StatusOK && (req.Method == http.MethodGet || resp.StatusCode/100 != 4) { // 4xx has the reason why a POST was refused
		return nil, nil, fmt.Errorf("it answered %.60q", resp.Status)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, answerSize+1))
	switch {
	case err != nil:
		return nil, nil, cmp.Or(context.Cause(ctx), err)
	case len(body) > answerSize:
		return nil, nil, fmt.Errorf("its answer has more than %d MiB", answerSize>>20)
	case !json.Valid(body):
		return nil, nil, fmt.Errorf("expected JSON, not %.60q", resp.Header.Get("Content-Type"))
	}
	return resp, body, nil
}

// checkAddress returns an error if an address must not be asked. Only HTTPS proves an issuer. Within this machine that is not needed.
func checkAddress(u *url.URL) error {
	ip := net.ParseIP(u.Hostname())
	local := u.Hostname() == "localhost" || ip != nil && ip.IsLoopback()
	if u.Host == "" || u.Scheme != "https" && !(u.Scheme == "http" && local) {
		return errors.New("expected an address that begins with https://")
	}
	return nil
}
