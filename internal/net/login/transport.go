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
	answerTime = 5 * time.Second // timeout of a request to an issuer, including the response
	answerSize = 1 << 20         // maximum response size in bytes
	atOnce     = 8               // maximum concurrent requests to issuers

	// How long the result of a GET is cached, which also limits the rate of requests to an issuer.
	keepTime    = time.Minute
	recentTime  = 5 * time.Second // for a request with wantRecent
	failureTime = time.Second     // if it has failed, unless the issuer asks for a longer pause
)

// IssuerError means that an issuer was unreachable or sent an unusable response. It does not imply that the token is
// invalid.
type IssuerError struct {
	URL string
	Err error
}

// Error returns the address and the cause.
func (e *IssuerError) Error() string {
	return fmt.Sprintf("cannot query the issuer at %s: %v", e.URL, e.Err)
}

// Unwrap returns the cause.
func (e *IssuerError) Unwrap() error { return e.Err }

// transport is the http.RoundTripper for all requests to issuers. It limits their concurrency, duration and response
// size, and does not follow redirects. It caches the result of a GET, even if the GET failed. Responses must be JSON.
type transport struct {
	base  http.RoundTripper
	slots chan struct{}
	now   func() time.Time
	limit time.Duration // request timeout

	mu   sync.Mutex
	kept map[cacheKey]*answer
}

// cacheKey identifies a cached response. Recent responses are kept apart from the others, so that a failure to get one
// does not replace a response that is still good.
type cacheKey struct {
	url      string
	isRecent bool
}

type recentKey struct{}

// wantRecent returns a context whose requests get responses that are at most recentTime old.
func wantRecent(ctx context.Context) context.Context {
	return context.WithValue(ctx, recentKey{}, true)
}

// answer is a cached or in-flight response to a GET. Concurrent requests for the same URL wait for the same answer.
type answer struct {
	at   time.Time     // when the request was sent
	done chan struct{} // closed when the fields below are set
	resp *http.Response
	body []byte
	err  error
}

// lifetime returns how long the response is cached.
func (a *answer) lifetime(key cacheKey) time.Duration {
	select {
	case <-a.done:
	default:
		return keepTime
	}
	switch busy, isBusy := errors.AsType[*busyError](a.err); {
	case isBusy:
		return min(busy.wait, keepTime)
	case a.err != nil:
		return failureTime
	case key.isRecent:
		return recentTime
	}
	return keepTime
}

func newTransport(base http.RoundTripper, now func() time.Time, limit time.Duration) *transport {
	return &transport{base: base, slots: make(chan struct{}, atOnce), now: now, limit: limit, kept: make(map[cacheKey]*answer)}
}

// RoundTrip sends a request, or returns the cached response to an identical one.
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
	a, first := t.keep(cacheKey{req.URL.String(), req.Context().Value(recentKey{}) != nil})
	if first { // other callers may share the response, so detach from this caller's context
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

// keep returns the cache entry for a URL. If first is true, the entry is new and the caller must fetch the URL to fill
// it.
func (t *transport) keep(key cacheKey) (a *answer, first bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	maps.DeleteFunc(t.kept, func(key cacheKey, a *answer) bool { return now.Sub(a.at) >= a.lifetime(key) })
	if a = t.kept[key]; a != nil {
		return a, false
	}
	a = &answer{at: now, done: make(chan struct{})}
	t.kept[key] = a
	return a, true
}

// ask sends a request and reads its response.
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
	if resp.StatusCode != http.StatusOK && (req.Method == http.MethodGet || resp.StatusCode/100 != 4) {
		// A 4xx response to a POST is not an error here, because the caller needs its body to learn why the POST was
		// rejected.
		return nil, nil, fmt.Errorf("it responded with %.60q", resp.Status)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, answerSize+1))
	switch {
	case err != nil:
		return nil, nil, cmp.Or(context.Cause(ctx), err)
	case len(body) > answerSize:
		return nil, nil, fmt.Errorf("its response is larger than %d MiB", answerSize>>20)
	case !json.Valid(body):
		return nil, nil, fmt.Errorf("expected JSON, not %.60q", resp.Header.Get("Content-Type"))
	}
	return resp, body, nil
}

// checkAddress rejects a URL that does not use HTTPS, unless its host is a loopback address. Without HTTPS, the
// issuer's identity cannot be verified.
func checkAddress(u *url.URL) error {
	ip := net.ParseIP(u.Hostname())
	local := u.Hostname() == "localhost" || (ip != nil && ip.IsLoopback())
	secure := u.Scheme == "https" || (u.Scheme == "http" && local)
	if u.Host == "" || !secure {
		return errors.New("expected a URL that starts with https://")
	}
	return nil
}
