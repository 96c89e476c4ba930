package api

import (
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3api/middlewares"
)

// exposedByDefault lets a page from Config.Origin read every response header. Browsers honor the wildcard only for
// requests without credentials, which is enough because the default never allows any.
const exposedByDefault = "ETag, x-amz-storage-class, *"

// applyCORS sets the CORS response headers. It runs early in request processing, so that a web page can read error
// responses too.
func (r *request) applyCORS() error {
	apply := middlewares.ApplyDefaultCORS(r.origin)
	if r.bucket != "" {
		apply = middlewares.ApplyBucketCORS(r.backend, middlewares.BucketFromPath, r.origin)
	}
	err := apply(r)
	h := &r.Response().Header
	isAllowed := len(h.Peek(fiber.HeaderAccessControlAllowOrigin)) > 0
	isByBucketRule := len(h.Peek(fiber.HeaderAccessControlAllowMethods)) > 0 // such a rule has its own list
	if isAllowed && !isByBucketRule {
		h.Set(fiber.HeaderAccessControlExposeHeaders, exposedByDefault)
	}
	return err
}
