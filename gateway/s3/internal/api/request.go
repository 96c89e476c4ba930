package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// router serves the S3 requests of one region. It replaces versitygw's router, which mistakes a request with an unknown
// subresource for a plain PUT or DELETE. It still uses versitygw's signature checks and controllers.
type router struct {
	shared    *permitted // the server's backend; each request uses a copy
	root      middlewares.RootUserConfig
	region    string
	domain    string // Config.Domain
	origin    string // Config.Origin
	anyRegion bool   // Config.Region is empty

	replacement *replacement
	rejections  *rejectionLog
	proxies     *Proxies
	shares      *shares
}

// request is an S3 request in flight. It presents itself to versitygw as a path-style request that was matched by
// versitygw's own router.
type request struct {
	fiber.Ctx
	*router
	admission
	premises    premises
	holds       holds
	forwarded   forwarded
	backend     *permitted // see bind
	controller  controllers.S3ApiController
	op          *operation
	bucket, key string
	v2          bool              // the request uses Signature Version 2; set by authenticate
	unverified  bool              // it has a signature that authenticate has rejected
	meta        map[string]string // x-amz-meta-* parameters of the URL, by lowercase name
	parts       *objectParts      // set by the backend for the response to GetObjectAttributes
	markers     []bool            // set by the backend: whether each entry of ListObjectVersions is a delete marker
}

// response is the result of an operation. If the operation also returns an error, only the response's headers are used.
type response = controllers.Response

// requestKey is the key of the *request in the context that versitygw passes to the backend.
type requestKey struct{}

// requestOf returns the request that the backend is serving, or nil if the gateway itself is the caller.
func requestOf(ctx context.Context) *request {
	r, _ := ctx.Value(requestKey{}).(*request)
	return r
}

// Params returns the bucket, which is the only route parameter that versitygw asks for.
func (r *request) Params(string, ...string) string { return r.bucket }

// Path returns the decoded path, which includes the bucket even if the client named it in the host.
func (r *request) Path(...string) string {
	if r.key == "" {
		return "/" + r.bucket
	}
	return "/" + r.bucket + "/" + r.key
}

// handle is a middleware that serves all S3 requests. It leaves CORS preflights and admin API requests to versitygw.
func (rt *router) handle(ctx fiber.Ctx) error {
	r := &request{Ctx: ctx, router: rt}
	defer r.processed()
	if ctx.Method() == http.MethodOptions || ctx.Method() == http.MethodPatch {
		if err := runSteps(r.takeSlot, r.limitBody); err != nil {
			return r.fail(err)
		}
		return ctx.Next()
	}
	r.bind()
	ctx.Locals(requestKey{}, r)
	// Delete the request ID headers to avoid duplicates: versitygw's ProcessController sets them again under lowercase
	// names.
	ctx.Response().Header.Del(utils.HeaderAmzRequestID)
	ctx.Response().Header.Del(utils.HeaderAmzID2)
	utils.ContextKeyRegion.Set(r, rt.region)
	utils.ContextKeyStartTime.Set(r, time.Now())
	utils.ContextKeyRootAccessKey.Set(r, rt.root.Access)
	utils.ContextKeyAccount.Set(r, auth.Account{})
	utils.ContextKeyIsRoot.Set(r, false)
	res, failure := rt.replacement.guard(r.serve)
	res, failure = cmp.Or(res, &response{}), r.logRejection(failure)
	served := func(fiber.Ctx) (*response, error) { return res, failure }
	if err := controllers.ProcessController(r, served, "", &controllers.Services{}); err != nil {
		return err
	}
	return r.writeReferences(res.Data, failure)
}

// fail responds with an error to a request that has not reached serve.
func (r *request) fail(err error) error {
	r.Response().Header.Del(utils.HeaderAmzRequestID)
	r.Response().Header.Del(utils.HeaderAmzID2)
	failed := func(fiber.Ctx) (*response, error) { return &response{}, err }
	return controllers.ProcessController(r.Ctx, failed, "", &controllers.Services{})
}

// serve runs a request through the processing steps. A signature covers the request as it was sent, so only the steps
// after authenticate may rewrite it.
func (r *request) serve() (*response, error) {
	if err := runSteps(r.takeSlot, r.resolve, r.applyCORS, r.route, r.awaitIndex, r.limitBody); err != nil {
		return nil, err
	}
	dry := isDryRun(r.RequestCtx())
	if dry && r.op.body != streamBody { // the remaining steps would need the body
		return nil, nil
	}
	err := runSteps(r.readForwarded, r.authenticate, r.checkInputs, r.admitAnonymous, r.reserveParsed, r.checkBody)
	if err != nil {
		return nil, err
	}
	if err := r.admitSigned(); err != nil || dry {
		return nil, err
	}
	if err := r.reserveListing(); err != nil {
		return nil, err
	}
	res, err := r.op.serve(r)
	// A checksum mismatch may mean that Content-Length was too small. Close the connection, so that the rest of the
	// body is not parsed as the next request.
	if e, ok := errors.AsType[s3err.S3Error](err); ok && lists("BadDigest XAmzContentSHA256Mismatch", e.BaseError().Code) {
		r.Response().SetConnectionClose()
	}
	return res, err
}

// runSteps calls each step in turn, until one fails.
func runSteps(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// resolve extracts the bucket and key from the request's host and path.
func (r *request) resolve() error {
	if middlewares.DecodeURL(r.Ctx) != nil {
		return s3err.GetAPIError(s3err.ErrInvalidURI)
	}
	path := strings.Clone(strings.TrimPrefix(r.Ctx.Path(), "/"))
	if name := r.hostBucket(); name != "" {
		r.bucket, r.key = name, path
	} else {
		r.bucket, r.key, _ = strings.Cut(path, "/")
	}
	if r.bucket == "" && path == "" {
		return nil
	}
	if !utils.IsValidBucketName(r.bucket) {
		return s3err.GetBucketErr(s3err.ErrInvalidBucketName, r.bucket)
	}
	return middlewares.BucketObjectNameValidator()(r)
}

// hostBucket returns the bucket that a virtual-hosted request names in its host, or "" for a path-style request.
func (r *request) hostBucket() string {
	if name, _, ok := strings.Cut(string(r.Request().Host()), "."+r.domain); ok && r.domain != "" {
		return name
	}
	return ""
}

// signed reports whether the headers or the URL contain a signature, valid or not.
func (r *request) signed() bool {
	return r.Get(fiber.HeaderAuthorization) != "" || utils.IsPresignedURLAuth(r)
}

// authenticate verifies the signature, if there is one, and sets the caller's account.
func (r *request) authenticate() error {
	if r.op.body == formBody {
		return r.authenticateForm()
	}
	if !r.signed() {
		return nil
	}
	err := r.verifySignature()
	r.unverified = err != nil
	return err
}

// verifySignature verifies the signature in the headers or the URL.
func (r *request) verifySignature() error {
	if r.signedV2() {
		return r.authenticateV2()
	}
	stream, region := r.op.body == streamBody, r.region
	if r.anyRegion {
		region = regionOf(r)
	}
	if utils.IsPresignedURLAuth(r) {
		if err := middlewares.VerifyPresignedV4Signature(r.root, r.accounts(), region, stream)(r); err != nil {
			return err
		}
		return r.openPayload()
	}
	// A request without a bucket (ListBuckets) may be signed for any region, because the client may not know the region
	// yet. HEAD and GetBucketAcl need no payload hash, because curl does not send one.
	anyRegion, needsHash := r.bucket == "", r.Method() != http.MethodHead && r.op.name != "GetBucketAcl"
	verify := middlewares.VerifyV4Signature(r.root, r.accounts(), region, stream, needsHash, anyRegion)
	if err := verify(r); err != nil {
		return err
	}
	utils.ContextKeyAuthenticated.Set(r, true)
	return nil
}

// account returns the caller's account, or the zero Account for an anonymous request.
func (r *request) account() auth.Account {
	account, _ := utils.ContextKeyAccount.Get(r).(auth.Account)
	return account
}

// reads reports whether the request is read-only.
func (r *request) reads() bool { return r.Method() == http.MethodGet || r.Method() == http.MethodHead }
