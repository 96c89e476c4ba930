package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"zeph/internal/net/share"
)

// The limits of one route. Each has its own, so that a crowd at one route does not keep others from being served.
const (
	maxBuilding = 8        // responses that are being built in one line
	maxUnsent   = 32 << 20 // bytes of built responses that clients have not received yet
	freeBytes   = 32 << 10 // a response up to this size is covered by the limit on connections

	maxQueued = math.MaxInt      // a request that waits for its turn is covered by the limit on connections too
	turnWait  = 10 * time.Second // how long it waits
	// unsentWait is how long a built response waits for room. That is only enough for a client that has stalled already
	// to be disconnected.
	unsentWait = time.Second
)

// lines gives turns to requests. Those that may have to wait for different things, such as different PGs, stand in
// different lines, so that a line that is stuck holds up no other.
type lines struct {
	atOnce int64 // turns in each line

	mu     sync.Mutex
	byName map[string]*line // only the lines that have requests
}

type line struct {
	turns    share.Share
	requests int // guarded by lines.mu
}

// inTurn calls f once it is the request's turn in the named line. It returns share.ErrFull if that takes too long.
func (all *lines) inTurn(ctx context.Context, name string, f func()) error {
	l := all.join(name)
	defer all.leave(name, l)
	turn, err := l.turns.Take(ctx, 1, nil, nil)
	if err != nil {
		return err
	}
	defer turn.Release()
	f()
	return nil
}

func (all *lines) join(name string) *line {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byName == nil {
		all.byName = map[string]*line{}
	}
	l := all.byName[name]
	if l == nil {
		l = &line{turns: share.Share{Size: all.atOnce, MaxQueued: maxQueued, MaxWait: turnWait}}
		all.byName[name] = l
	}
	l.requests++
	return l
}

func (all *lines) leave(name string, l *line) {
	all.mu.Lock()
	defer all.mu.Unlock()
	l.requests--
	if l.requests == 0 {
		delete(all.byName, name)
	}
}

// route bounds the memory of one route's responses, which must fit in memory.
type route struct {
	building lines
	unsent   share.Share
}

func newRoute() *route {
	return &route{
		building: lines{atOnce: maxBuilding},
		unsent:   share.Share{Size: maxUnsent, MaxQueued: maxBuilding, MaxWait: unsentWait},
	}
}

// respond lets h build a response in the named line, and sends it. The request needs its turn only while h runs, which
// must not wait for the client.
func (rt *route) respond(w http.ResponseWriter, r *http.Request, line string, h http.HandlerFunc) {
	built := &builtResponse{header: http.Header{}, status: http.StatusOK}
	err := rt.building.inTurn(r.Context(), line, func() { h(built, r) })
	if err == nil && built.body.Len() > freeBytes {
		watched := watch(w, nil)
		var hold *share.Hold
		hold, err = rt.unsent.Take(r.Context(), int64(built.body.Cap()), watched.client, nil)
		defer hold.Release()
		w = watched
	}
	if err != nil {
		refuseOverloaded(w)
		return
	}
	maps.Copy(w.Header(), built.header)
	w.Header().Set("Content-Length", strconv.Itoa(built.body.Len()))
	w.WriteHeader(built.status)
	_, _ = w.Write(built.body.Bytes())
}

// prepared returns a handler that first calls wait, which holds no turn, and then builds the response with its result.
// It suits requests that all wait for the same thing.
func prepared(wait func(*http.Request) http.HandlerFunc) http.HandlerFunc {
	rt := newRoute()
	return func(w http.ResponseWriter, r *http.Request) { rt.respond(w, r, "", wait(r)) }
}

// refusal returns a handler that responds with an error.
func refusal(code int, err error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, code, err) }
}

// buffered returns a handler that runs h for a few requests at a time. They must have short bodies.
func buffered(h http.HandlerFunc) http.HandlerFunc {
	return bufferedIn(func(*http.Request, []byte) string { return "" }, h)
}

// bufferedSteps is like buffered, for requests that hold a step. Repairs have a line of their own, because other steps
// may be waiting for the quorum that only a repair can restore.
func bufferedSteps(h http.HandlerFunc) http.HandlerFunc {
	return bufferedIn(func(_ *http.Request, body []byte) string {
		var step struct{ Do string }
		if json.Unmarshal(body, &step) == nil && slices.Contains([]string{"heal", "resume", "start"}, step.Do) {
			return "repairs"
		}
		return ""
	}, h)
}

// bufferedIn is like buffered, but lineOf chooses a request's line.
func bufferedIn(lineOf func(r *http.Request, body []byte) string, h http.HandlerFunc) http.HandlerFunc {
	rt := newRoute()
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxStep))
		if err != nil {
			refuse(w, http.StatusBadRequest, err)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		rt.respond(w, r, lineOf(r, body), h)
	}
}

func refuseOverloaded(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "1")
	refuse(w, http.StatusServiceUnavailable, share.ErrFull)
}

// builtResponse is an http.ResponseWriter that keeps the response in memory.
type builtResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (b *builtResponse) Header() http.Header         { return b.header }
func (b *builtResponse) WriteHeader(status int)      { b.status = status }
func (b *builtResponse) Write(p []byte) (int, error) { return b.body.Write(p) }
