package api

import (
	"regexp"
	"strings"
	"sync"

	"github.com/gofiber/fiber/v3"
	"github.com/valyala/fasthttp"
)

// regions lets clients sign requests for any region, as other S3 development servers do, because applications come
// configured for many different regions. A versitygw server accepts only one region, so each region gets its own
// server, which only routes requests and has no listener.
type regions struct {
	build func(region string) (*fiber.App, error)

	mu       sync.Mutex
	handlers map[string]fasthttp.RequestHandler // by region
}

// maxRegions limits the memory that requests with made-up regions can consume.
const maxRegions = 16

// regionName matches the regions that responses may name. The default region serves requests for any other, such as the
// empty one.
var regionName = regexp.MustCompile(`^[[:graph:]]{1,64}$`)

// handle is a middleware that forwards a request for a non-default region to that region's server.
func (r *regions) handle(ctx fiber.Ctx) error {
	name := regionOf(ctx)
	if name == DefaultRegion || !regionName.MatchString(name) {
		return ctx.Next()
	}
	handler, err := r.handler(name)
	if err != nil {
		return err
	}
	handler(ctx.RequestCtx())
	return nil
}

// handler returns the server of a region.
func (r *regions) handler(name string) (fasthttp.RequestHandler, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.handlers[name]; h != nil {
		return h, nil
	}
	name = strings.Clone(name) // the HTTP server reuses this memory for the next request
	app, err := r.build(name)
	if err != nil {
		return nil, err
	}
	if len(r.handlers) >= maxRegions {
		clear(r.handlers)
	}
	r.handlers[name] = app.Handler()
	return r.handlers[name], nil
}

// regionOf returns the region for which a request is signed, or "" if it names no region. The Authorization
// header contains Credential=KEY/DATE/REGION/s3/aws4_request, and a presigned URL has the same value in a query
// parameter.
func regionOf(ctx fiber.Ctx) string {
	_, scope, found := strings.Cut(ctx.Get(fiber.HeaderAuthorization), "Credential=")
	scope, _, _ = strings.Cut(scope, ",")
	if !found {
		scope = ctx.Query("X-Amz-Credential")
	}
	parts := strings.Split(scope, "/")
	if len(parts) < 5 {
		return ""
	}
	return parts[len(parts)-3]
}
