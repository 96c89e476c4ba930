package api

import (
	"context"
	"net/http"

	"github.com/valyala/fasthttp"
)

// dryRunFrom is the minimum size at which an upload with an Authorization header gets a dry run. For smaller uploads,
// occasionally receiving a body that is then rejected costs less than checking every request twice.
const dryRunFrom = 1 << 20

// dryRunKey is the context key that marks a request as a dry run.
type dryRunKey struct{}

// isDryRun reports whether a request is a dry run, which has no body and is validated and authorized but not executed.
func isDryRun(ctx context.Context) bool { return ctx.Value(dryRunKey{}) != nil }

// expectContinue returns the handler for "Expect: 100-continue". The HTTP server replies to that header before it
// passes the request to serve, so the handler calls serve for a dry run. A client whose upload would be rejected thus
// gets the error before it sends the body, as on AWS.
func expectContinue(serve fasthttp.RequestHandler) func(*fasthttp.RequestCtx) int {
	return func(ctx *fasthttp.RequestCtx) int {
		header := &ctx.Request.Header
		size := int64(header.ContentLength())
		if decoded := parseCount(string(header.Peek("x-amz-decoded-content-length"))); decoded != nil {
			size = *decoded
		}
		smallAndSigned := size < dryRunFrom && len(header.Peek(fasthttp.HeaderAuthorization)) > 0
		if !header.IsPut() || smallAndSigned {
			return http.StatusContinue
		}
		var dry fasthttp.RequestCtx
		dry.Init2(ctx.Conn(), ctx.Logger(), false)
		header.CopyTo(&dry.Request.Header)
		dry.SetUserValue(dryRunKey{}, true)
		serve(&dry)
		status := dry.Response.StatusCode()
		if status < http.StatusBadRequest {
			return http.StatusContinue
		}
		dry.Response.CopyTo(&ctx.Response)
		return status
	}
}
