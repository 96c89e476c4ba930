package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"zeph/internal/net/share"
	"zeph/internal/view/browse"
	"zeph/internal/view/trace"
	"zeph/internal/view/why"
	"zeph/pkg/client"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

const (
	maxUpload  = 64 << 20         // size of the largest file that the web UI may store, in bytes
	objectTime = 10 * time.Second // timeout of a request that transfers no content
	uploadTime = 50 * time.Second // timeout of an upload
	traceTries = 3                // attempts per trace; the first may be slowed by OSDs connecting to each other
)

var errUploadSize = fmt.Errorf("the web UI stores files of up to %d MiB: use zeph put for larger ones", maxUpload>>20)

// errPrecondition marks a put that was rejected because the object is not in the state that the request names.
var errPrecondition = errors.New("the object has changed")

// objectRequest is a request that concerns a pool or one of its objects.
type objectRequest struct {
	w    http.ResponseWriter
	r    *http.Request
	pool client.Pool
	args url.Values
	name string // empty for a listing

	// The result of awaitPG, if the operation needs the object's PG.
	info    client.Info
	statErr error
}

// objectOp is an operation on objects.
type objectOp struct {
	args     []string      // the query parameters that it accepts
	timeout  time.Duration // limit on the whole operation; if 0, only the client's per-request timeout applies
	needsPG  bool          // it reads or writes the object
	newLimit func() objectLimit
	// do returns the JSON response, or nil if it has written the response itself.
	do func(context.Context, *Server, *objectRequest) (any, error)
}

var ofObject = []string{"pool", "object"}

var objectOps = map[string]objectOp{
	"list":  {[]string{"pool", "after", "match"}, objectTime, false, inPoolLine, listObjects},
	"stat":  {ofObject, objectTime, true, inOneLine, statObject},
	"trace": {ofObject, objectTime, true, inOneLine, traceObject},
	"put":   {[]string{"pool", "object", "if_absent", "if_version"}, uploadTime, true, asUpload, putObject},
	"get":   {ofObject, 0, true, asDownload, getObject},
}

// hasObjects reports whether the web UI may read and write objects. This requires the Faults permission level, which
// New accepts only for a lab.
func (s *Server) hasObjects() bool { return s.cfg.Act == Faults }

// place explains an object's placement. It reads only the map, so it is available on every cluster.
func (s *Server) place() http.HandlerFunc {
	return s.objectHandler(objectOp{args: ofObject, timeout: askTimeout, newLimit: inOneLine, do: placeObject})
}

// objects returns the handler for the operations on a lab's objects. Even read-only operations use POST, because the
// authorization check needs the Origin header, which browsers omit from a same-origin GET.
func (s *Server) objects() http.HandlerFunc {
	handlers := make(map[string]http.HandlerFunc)
	for name, op := range objectOps {
		handlers[name] = s.objectHandler(op)
	}
	return func(w http.ResponseWriter, r *http.Request) { s.admitObjects(w, r, handlers[r.PathValue("op")]) }
}

// admitObjects passes a request to its operation's handler, which is nil if there is no such operation.
func (s *Server) admitObjects(w http.ResponseWriter, r *http.Request, handle http.HandlerFunc) {
	switch err := s.actions.check(r); {
	case !s.hasObjects():
		refuse(w, http.StatusForbidden, errors.New("the web UI can access objects only on a lab, with --act faults"))
	case err != nil:
		refuse(w, http.StatusForbidden, err)
	case handle == nil:
		refuse(w, http.StatusNotFound, fmt.Errorf("%q: expected list, stat, trace, put or get", r.PathValue("op")))
	case r.ContentLength > maxUpload:
		refuse(w, http.StatusRequestEntityTooLarge, errUploadSize)
	default:
		handle(w, r)
	}
}

// objectHandler returns the handler for an operation.
func (s *Server) objectHandler(op objectOp) http.HandlerFunc {
	limit := op.newLimit()
	return func(w http.ResponseWriter, r *http.Request) {
		q := s.prepare(w, r, &op)
		if q == nil {
			return
		}
		limit(q, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := op.context(r)
			defer cancel()
			q.w, q.r = w, r
			result, err := op.do(ctx, s, q)
			writeResult(w, result, err)
		})
	}
}

// context applies the operation's timeout to a request's context.
func (op *objectOp) context(r *http.Request) (context.Context, context.CancelFunc) {
	if op.timeout == 0 {
		return context.WithCancel(r.Context())
	}
	return context.WithTimeout(r.Context(), op.timeout)
}

// prepare does the part of an operation that needs no turn. If that fails, it responds with an error and returns nil.
func (s *Server) prepare(w http.ResponseWriter, r *http.Request, op *objectOp) *objectRequest {
	ctx, cancel := op.context(r)
	defer cancel()
	args, err := op.parse(r.URL.RawQuery)
	if err != nil {
		refuse(w, http.StatusBadRequest, err)
		return nil
	}
	cluster, err := s.collector.connected(ctx)
	if err != nil {
		refuse(w, http.StatusServiceUnavailable, err)
		return nil
	}
	q := &objectRequest{w: w, r: r, args: args, name: args.Get("object")}
	q.pool, err = cluster.Pool(ctx, args.Get("pool"))
	if err == nil && op.needsPG {
		err = s.awaitPG(ctx, q)
	}
	if err != nil {
		writeResult(w, nil, err)
		return nil
	}
	return q
}

// writeResult writes the result of an operation, or its error.
func writeResult(w http.ResponseWriter, result any, err error) {
	switch tooLarge := new(http.MaxBytesError); {
	case errors.As(err, &tooLarge):
		refuse(w, http.StatusRequestEntityTooLarge, errUploadSize)
	case errors.Is(err, share.ErrFull):
		refuseOverloaded(w)
	case errors.Is(err, errPrecondition):
		refuse(w, http.StatusPreconditionFailed, err)
	case errors.Is(err, client.ErrNoPool):
		refuse(w, http.StatusNotFound, err)
	case err != nil:
		refuse(w, codeOf(err), err)
	case result != nil:
		text, _ := json.Marshal(result) // cannot fail: results contain only strings and finite numbers
		answer(w, text)
	}
}

// parse checks the query parameters. Names are passed as parameters because URL paths are normalized, which would
// change a name such as a/../b.
func (op *objectOp) parse(query string) (url.Values, error) {
	args, err := url.ParseQuery(query)
	if err != nil {
		return nil, err
	}
	for key, values := range args {
		if !slices.Contains(op.args, key) || len(values) > 1 {
			return nil, fmt.Errorf("parameter %q: expected each of these at most once: %s", key, strings.Join(op.args, ", "))
		}
	}
	for _, key := range ofObject {
		if slices.Contains(op.args, key) && args.Get(key) == "" {
			return nil, fmt.Errorf("the parameter %s is missing", key)
		}
	}
	return args, nil
}

func placeObject(ctx context.Context, _ *Server, q *objectRequest) (any, error) {
	m, err := q.pool.Client().Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, err
	}
	pool, ok := m.Pool(q.pool.ID())
	if !ok {
		return nil, wire.NoPool.Errorf("'%s'", q.pool.Name())
	}
	return why.Explain(m, &pool, placement.Object{Name: q.name})
}

func storedObject(info client.Info) browse.StoredObject {
	return browse.StoredObject{Name: info.Name, Size: info.Size, Version: info.Version.String(), Striped: info.Striped}
}

func statObject(_ context.Context, _ *Server, q *objectRequest) (any, error) {
	if errors.Is(q.statErr, client.ErrNotFound) {
		return map[string]any{"object": nil}, nil
	}
	return map[string]any{"object": storedObject(q.info)}, q.statErr
}

// traceObject sends a probe write to the object's PG and returns its trace. The probe is as large as the object, capped
// at one chunk.
func traceObject(ctx context.Context, _ *Server, q *objectRequest) (any, error) {
	if q.statErr != nil {
		return nil, q.statErr
	}
	probe := client.TraceOptions{Size: min(q.info.Size, client.PieceSize)}
	return trace.Run(ctx, q.pool, q.name, trace.Options{TraceOptions: probe, Tries: traceTries})
}

// putConditions returns the conditions among a put's parameters.
func putConditions(args url.Values) (opt client.PutOptions, _ error) {
	switch opt.IfAbsent = args.Has("if_absent"); {
	case opt.IfAbsent && args.Has("if_version"):
		return opt, errors.New("expected either if_absent or if_version, not both")
	case opt.IfAbsent && args.Get("if_absent") != "true":
		return opt, fmt.Errorf("if_absent=%q: expected true", args.Get("if_absent"))
	case args.Has("if_version"):
		text, v := args.Get("if_version"), new(client.Version)
		if _, err := fmt.Sscanf(text, "%d'%d", &v.Epoch, &v.Seq); err != nil || v.String() != text {
			return opt, fmt.Errorf("if_version=%q: expected a version that stat has returned, such as 12'345", text)
		}
		opt.IfVersion = v
	}
	return opt, nil
}

func putObject(ctx context.Context, s *Server, q *objectRequest) (any, error) {
	opt, err := putConditions(q.args)
	if err != nil {
		return nil, err
	}
	// The error is ignored because net/http's server always supports deadlines.
	_ = http.NewResponseController(q.w).SetReadDeadline(time.Now().Add(uploadTime))
	body := http.MaxBytesReader(q.w, q.r.Body, maxUpload)
	var content io.Reader = body
	if q.r.ContentLength >= 0 {
		content = sizedReader{body, int(q.r.ContentLength)}
	}
	info, err := q.pool.Put(ctx, q.name, content, opt)
	isGone := opt.IfVersion != nil && errors.Is(err, client.ErrNotFound)
	if isGone || errors.Is(err, client.ErrExists) || errors.Is(err, client.ErrMismatch) {
		_, _ = io.Copy(io.Discard, body) // a browser that cannot finish its upload may not show the response
		return nil, fmt.Errorf("%w: %w", errPrecondition, err)
	}
	if err != nil {
		return nil, err
	}
	// Unlike tellOwner, this triggers no poll, which would cost more than the put.
	s.feed.say(logLine{LogLine: stepLine(fmt.Sprintf("put %q (%d bytes) into pool %s", q.name, info.Size, q.pool.Name()))})
	return map[string]any{"object": storedObject(info)}, nil
}

// sizedReader tells Put the length of a body, so that a short one does not take the memory of a whole chunk.
type sizedReader struct {
	io.Reader
	length int
}

func (r sizedReader) Len() int { return r.length }

func getObject(ctx context.Context, _ *Server, q *objectRequest) (any, error) {
	out := &attachment{w: q.w, name: q.name}
	_, err := q.pool.GetTo(ctx, q.name, out)
	if err != nil && out.started {
		panic(http.ErrAbortHandler) // closes the connection, so that the browser does not keep a truncated file
	}
	if err == nil {
		out.start() // send the headers even for an empty object, for which Write is never called
	}
	return nil, err
}

// attachment writes an object as a download that browsers never render. It defers the HTTP headers until the first
// Write, so that an error before that point can still be reported as JSON.
type attachment struct {
	w       http.ResponseWriter
	name    string
	started bool
}

func (a *attachment) start() {
	if a.started {
		return
	}
	a.started = true
	h := a.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(a.name)}))
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
}

func (a *attachment) Write(data []byte) (int, error) {
	a.start()
	return a.w.Write(data)
}
