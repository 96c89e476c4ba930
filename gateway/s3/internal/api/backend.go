package api

import (
	"context"
	"maps"
	"strings"
	"sync/atomic"

	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"

	"zeph/gateway/s3/internal/bucket"
)

// s3Backend implements backend.Backend, executing the requests that have been parsed and authorized. Methods that
// it does not define return NotImplemented.
type s3Backend struct {
	backend.BackendUnsupported
	store *bucket.Store
	kms   *kms
	rules *ruleCache
	acls  bool // Config.ACLs

	formDisk *atomic.Int64 // bytes of form uploads that are buffered on disk

	ctx  context.Context // canceled by Shutdown
	stop context.CancelFunc

	request *request // set in the copy that serves one request; see request.bind
}

var _ backend.Backend = (*s3Backend)(nil)

// newBackend returns a backend for the buckets in a store. The caller closes the store after Shutdown.
func newBackend(store *bucket.Store) *s3Backend {
	ctx, stop := context.WithCancel(context.Background())
	return &s3Backend{store: store, rules: &ruleCache{}, formDisk: &atomic.Int64{}, ctx: ctx, stop: stop}
}

// Shutdown cancels all requests in flight.
func (b *s3Backend) Shutdown() { b.stop() }

// String returns the backend's name in logs.
func (b *s3Backend) String() string { return "Zeph" }

// A request's context and all its strings belong to the HTTP server, which reuses their memory for the next request.
// The store may still be using a key after a request is aborted, so the backend passes it a separate context and copies
// of the strings.

// text returns a copy of *s, or "" if s is nil.
func text[T ~string](s *T) string {
	if s == nil {
		return ""
	}
	return strings.Clone(string(*s))
}

// texts returns a deep copy of a string map.
func texts(m map[string]string) map[string]string {
	if len(m) == 0 {
		return nil
	}
	c := make(map[string]string, len(m))
	for k, v := range m {
		c[strings.Clone(k)] = strings.Clone(v)
	}
	return c
}

// caller returns the name of the account that signed a request. It is empty for an anonymous request.
func caller(ctx context.Context) string {
	account, _ := ctx.Value("account").(auth.Account)
	return strings.Clone(account.Access)
}

// query returns a URL query parameter. It is used for parameters that versitygw does not pass on.
func query(ctx context.Context, name string) string {
	if r, ok := ctx.(*fasthttp.RequestCtx); ok {
		return string(r.QueryArgs().Peek(name))
	}
	return ""
}

// header returns a copy of a request header, or of the equivalent field for a form upload. It is used for headers that
// versitygw does not pass on.
func header(ctx context.Context, name string) string {
	r := requestOf(ctx)
	if r == nil {
		return ""
	}
	return strings.Clone(r.option(name))
}

// with returns a copy of a map with one entry added.
func with[V any](m map[string]V, name string, value V) map[string]V {
	c := maps.Clone(m)
	if c == nil {
		c = map[string]V{}
	}
	c[name] = value
	return c
}

// without returns a copy of a map with one entry removed.
func without[V any](m map[string]V, name string) map[string]V {
	c := maps.Clone(m)
	delete(c, name)
	return c
}
