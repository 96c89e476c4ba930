package api

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/s3api"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"

	"zeph/gateway/s3/internal/bucket"
	"zeph/internal/net/connlimit"
	"zeph/pkg/client"
)

// Credentials are an access key and its secret.
type Credentials struct {
	AccessKey string
	SecretKey string
}

// Config configures a Server.
type Config struct {
	Store  *bucket.Store
	Client *client.Client
	Pool   string       // pool that holds the buckets and access keys, as named in caps
	Root   Credentials  // credentials of the root user, who may do everything; zero for none
	Region string       // the only region that clients may use; empty to accept any
	Domain string       // enables virtual-hosted addressing (BUCKET.DOMAIN); empty to disable it
	Origin string       // origin (or "*") allowed to use buckets that have no CORS configuration; empty for none
	ACLs   bool         // new buckets have ACLs enabled (ObjectWriter) unless the request specifies the object ownership
	Memory int64        // approximate memory budget for all requests, in bytes; if 0, only the request count is limited
	Log    *slog.Logger // nil disables logging

	Encryption *EncryptionConfig // nil for the defaults
	Proxies    *Proxies          // nil if no proxy is trusted
}

// requests returns how many requests may be processed at once.
func (c *Config) requests() int {
	if c.Memory == 0 {
		return maxRequests
	}
	return int(min(maxRequests, max(minRequests, c.Memory/requestMemory)))
}

// DefaultRegion is the region that clients use when none is configured.
const DefaultRegion = "us-east-1"

// Unreachable is the value of client.Config.Unreachable that suits a server. It is long enough for the cluster to
// replace a failed primary OSD, and gives S3 clients a 503 response well before their own timeouts expire.
const Unreachable = 5 * time.Second

// Server limits. Clients retry a request that is rejected because too many others are in flight.
const (
	maxConnections = 16 << 10
	minRequests    = 16
	maxRequests    = 1 << 10
	requestMemory  = 768 << 10       // per request, including its share of the buffers that bucket.Config.Memory limits
	writeBuffer    = 20 << 10        // lets an inline object and its headers be sent with one system call
	keptBuffer     = 16 << 10        // the largest body buffer that a connection keeps for its next request
	idleTimeout    = 3 * time.Minute // how long an idle connection stays open
)

// Server serves the buckets of a pool.
type Server struct {
	app     *fiber.App
	backend *permitted
	root    string // access key of the root user
	log     *slog.Logger

	replacement *replacement
	rejections  *rejectionLog
	shares      *shares
	connections int         // how many may be open
	draining    atomic.Bool // set by Drain
}

// setGlobals applies the versitygw and fasthttp settings that all servers in a process share.
var setGlobals = sync.OnceFunc(func() {
	utils.SetBucketNameValidationStrict(true)
	fasthttp.SetBodySizePoolLimit(keptBuffer, keptBuffer)
})

// New returns a server, which does no work until Serve is called.
func New(cfg Config) (*Server, error) {
	setGlobals()
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Root == (Credentials{}) {
		// Versitygw requires a root user, so generate one with random credentials that are never disclosed.
		cfg.Root = Credentials{rand.Text(), rand.Text()}
	}
	if err := cfg.Root.Check(); err != nil {
		return nil, fmt.Errorf("root user: %w", err)
	}
	access, err := newAccess(&cfg)
	if err != nil {
		return nil, err
	}
	s := &Server{backend: &permitted{newBackend(cfg.Store), access}, root: cfg.Root.AccessKey, log: cfg.Log}
	s.backend.acls = cfg.ACLs
	s.replacement = &replacement{client: cfg.Client, log: cfg.Log}
	s.connections = min(maxConnections, connlimit.Clients())
	s.shares = newShares(&cfg, s.connections)
	s.rejections = &rejectionLog{log: cfg.Log}
	if s.backend.kms, err = openKMS(s.backend.ctx, cfg.Store, access.keys.cipher, cfg.Encryption, cfg.Log); err != nil {
		return nil, err
	}
	checks := &health{cfg: &cfg, kms: s.backend.kms, replacement: s.replacement}
	first := []s3api.Option{s3api.WithMiddleware("/", s.closeAfter), s3api.WithMiddleware("/", checks.handle)}
	if cfg.Region == "" {
		other := &regions{handlers: map[string]fasthttp.RequestHandler{}}
		other.build = func(region string) (*fiber.App, error) { return s.newApp(&cfg, region) }
		first = append(first, s3api.WithMiddleware("/", other.handle))
	}
	if s.app, err = s.newApp(&cfg, cmp.Or(cfg.Region, DefaultRegion), first...); err != nil {
		return nil, err
	}
	s.app.Server().Name = "Zeph" // for the Server response header
	s.app.Server().IdleTimeout = idleTimeout
	s.app.Server().ExpectHandler = expectContinue(s.app.Handler())
	s.app.Server().WriteBufferSize = writeBuffer
	// An object whose Content-Type is multipart/form-data must not be parsed as a form.
	s.app.Server().DisablePreParseMultipartForm = true
	return s, nil
}

// newApp returns an HTTP server for a region. The extra options passed in "more" are applied before the standard ones.
func (s *Server) newApp(cfg *Config, region string, more ...s3api.Option) (*fiber.App, error) {
	root := middlewares.RootUserConfig{Access: cfg.Root.AccessKey, Secret: cfg.Root.SecretKey}
	requests := &router{
		s.backend, root, region, cfg.Domain, cfg.Origin, cfg.Region == "", s.replacement, s.rejections, cfg.Proxies,
		s.shares,
	}
	options := append(more,
		s3api.WithQuiet(), s3api.WithKeepAlive(), s3api.WithAdminServer(),
		s3api.WithConcurrencyLimiter(maxConnections, maxConnections), // it cannot queue requests; see takeSlot
		s3api.WithMiddleware("/", requests.handle))
	if cfg.Origin != "" {
		options = append(options, s3api.WithCORSAllowOrigin(cfg.Origin))
	}
	if cfg.Domain != "" {
		options = append(options, s3api.WithHostStyle(cfg.Domain))
	}
	inner, err := s3api.New(s.backend, root, region, s.backend.access, nil, nil, nil, nil, options...)
	if err != nil {
		return nil, err
	}
	return appOf(inner)
}

// closeAfter closes the connection after a request if the server is draining, or if the request's body has no declared
// length. versitygw may leave the end of such a body unread, and the leftover bytes would be parsed as the next
// request. minio-go sends empty objects this way.
func (s *Server) closeAfter(ctx fiber.Ctx) error {
	err := ctx.Next()
	if s.draining.Load() || ctx.Request().Header.ContentLength() == -1 {
		ctx.Response().Header.SetConnectionClose()
	}
	return err
}

// appOf extracts the unexported HTTP server from versitygw, so that the gateway can serve on its own listener.
// versitygw's API only accepts an address to listen on, but tests need to pick a free port, and the daemon must know
// its port before it starts serving.
func appOf(s *s3api.S3ApiServer) (*fiber.App, error) {
	field := reflect.ValueOf(s).Elem().FieldByName("app")
	if !field.IsValid() || field.Type() != reflect.TypeFor[*fiber.App]() {
		return nil, errors.New("this version of versitygw has no field app")
	}
	return (*fiber.App)(field.UnsafePointer()), nil
}

// Serve accepts connections on l until Close is called, and then closes l. It also applies lifecycle rules in the
// background.
func (s *Server) Serve(l net.Listener) error {
	ctx, stop := context.WithCancel(s.backend.ctx)
	var background sync.WaitGroup
	background.Go(func() { s.backend.runLifecycles(ctx, s.log) })
	background.Go(func() { s.backend.access.encrypter.run(ctx) })
	background.Go(func() { s.backend.access.keys.cipher.preload(ctx) })
	defer background.Wait()
	defer stop()
	l, connState := connlimit.HTTP(l, s.connections, s.log)
	// fasthttp numbers the states as net/http does.
	s.app.Server().ConnState = func(c net.Conn, state fasthttp.ConnState) {
		connState(watchedOf(c).Conn, http.ConnState(state))
	}
	// Close l directly: if Close runs before the HTTP server has registered the listener, nothing else would make
	// s.app.Listener return.
	context.AfterFunc(ctx, func() { l.Close() })
	return s.app.Listener(watchingListener{l}, fiber.ListenConfig{DisableStartupMessage: true})
}

// Drain asks clients to close their connections, and returns once none is open or ctx is done. The server keeps serving
// meanwhile, so no request fails while a load balancer moves the clients to other servers.
func (s *Server) Drain(ctx context.Context) {
	s.draining.Store(true)
	for s.app.Server().GetOpenConnectionsCount() > 0 {
		select {
		case <-ctx.Done():
			return
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Close stops accepting connections and waits for requests in flight. When ctx is done, it cancels the remaining ones.
func (s *Server) Close(ctx context.Context) error {
	err := s.app.ShutdownWithContext(ctx)
	s.backend.Shutdown()
	return err
}
