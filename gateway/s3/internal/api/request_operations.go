package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"
)

// operation is an S3 operation that the gateway serves, with all the inputs that it understands.
type operation struct {
	name string // as in AWS's API reference

	// route is the method, the kind of path, and the parameters that select the operation: "GET /bucket/key?tagging".
	route string

	// inputs is a space-separated list of the query parameters (other than those in route) and gated headers (see
	// gatedHeaders) that the operation accepts. A trailing * matches any suffix. An operation that lists
	// x-amz-copy-source matches only requests that have that header.
	inputs string

	action   auth.Action // what a policy must allow
	body     bodyKind
	document schema // schema of the XML body; nil if the body is not XML
	serve    func(*request) (*response, error)
}

// bodyKind is how the body of an operation is read and verified.
type bodyKind int

const (
	noBody       bodyKind = iota
	optionalBody          // an optional document
	requiredBody          // a required document
	summedBody            // a document with Content-MD5 or another checksum
	partsBody             // a document whose x-amz-checksum-* headers describe the object, not the document
	streamBody            // object data
	formBody              // an HTML form
)

// ctl is the type whose methods are versitygw's controllers.
type ctl = controllers.S3ApiController

// by adapts a versitygw controller into an operation handler.
func by(controller func(ctl, fiber.Ctx) (*response, error)) func(*request) (*response, error) {
	return func(r *request) (*response, error) { return controller(r.controller, r) }
}

func unimplemented(*request) (*response, error) {
	return nil, s3err.GetAPIError(s3err.ErrNotImplemented)
}

// Inputs that several operations share.
const (
	copySource = "x-amz-copy-source"

	// redirectEcho lists the query parameters that a form upload appends to its redirect URL. They must be accepted
	// because the redirect may point at the bucket itself.
	redirectEcho = " bucket key etag"

	// The metadata parameter, which MinIO's mc client sends, is safe to accept because it only asks for optional
	// response elements. So are allow-unordered and unsorted, because a sorted listing satisfies both.
	listInputs = "prefix delimiter encoding-type metadata allow-unordered unsorted "
	aclInputs  = "x-amz-acl x-amz-grant-read x-amz-grant-write x-amz-grant-read-acp x-amz-grant-write-acp " +
		"x-amz-grant-full-control "
	uploadInputs = "x-amz-checksum-* x-amz-sdk-checksum-algorithm x-amz-trailer x-amz-decoded-content-length " +
		"content-md5 "
	writeConditions = "if-match if-none-match "
	newObjectInputs = aclInputs +
		"x-amz-meta-* x-amz-tagging x-amz-website-redirect-location x-amz-object-lock-mode " +
		"x-amz-object-lock-retain-until-date x-amz-object-lock-legal-hold content-type content-encoding " +
		"content-disposition content-language cache-control " + classHeader + sseInputs
	copyInputs = copySource + " x-amz-copy-source-if-match x-amz-copy-source-if-none-match " +
		"x-amz-copy-source-if-modified-since x-amz-copy-source-if-unmodified-since x-amz-source-expected-bucket-owner" +
		sourceInputs
	readInputs = "versionId partNumber x-amz-checksum-mode response-cache-control response-content-disposition " +
		"response-content-encoding response-content-language response-content-type response-expires " +
		sseHeader + " " + kmsKeyHeader + customerInputs
	bypassHeader = "x-amz-bypass-governance-retention"
)

// operations is the allow-list of S3 operations. A request is served by the first entry that matches, so among entries
// with the same method and path, the one whose route has no query parameters must come last.
var operations = []operation{
	{"ListBuckets", "GET /", "prefix continuation-token max-buckets bucket-region",
		auth.ListAllMyBucketsAction, noBody, nil, (*request).listBuckets},

	// The following operations return NotImplemented, but only after the access checks and validation that S3 would
	// perform first.
	{"RestoreObject", "POST /bucket/key?restore", "versionId", auth.RestoreObjectAction, optionalBody, nil, unimplemented},
	{"SelectObjectContent", "POST /bucket/key?select&select-type=2", "",
		auth.GetObjectAction, optionalBody, nil, unimplemented},
	{"PutBucketWebsite", "PUT /bucket?website", "",
		auth.PutBucketWebsiteAction, requiredBody, nil, by(ctl.PutBucketWebsite)},

	// The following operations are for bucket features that cannot be enabled; see request_unconfigured.go.
	{"GetBucketAccelerateConfiguration", "GET /bucket?accelerate", "",
		auth.GetAccelerateConfigurationAction, noBody, nil, constant("AccelerateConfiguration", "")},
	{"GetBucketLogging", "GET /bucket?logging", "",
		auth.GetBucketLoggingAction, noBody, nil, constant("BucketLoggingStatus", "")},
	{"GetBucketNotificationConfiguration", "GET /bucket?notification", "",
		auth.GetBucketNotificationAction, noBody, nil, constant("NotificationConfiguration", "")},
	{"GetBucketRequestPayment", "GET /bucket?requestPayment", "", auth.GetBucketRequestPaymentAction,
		noBody, nil, constant("RequestPaymentConfiguration", "<Payer>BucketOwner</Payer>")},
	{"GetBucketReplication", "GET /bucket?replication", "",
		auth.GetReplicationConfigurationAction, noBody, nil, absent(errNoReplication)},
	{"GetBucketWebsite", "GET /bucket?website", "", auth.GetBucketWebsiteAction, noBody, nil, absent(errNoWebsite)},
	{"DeleteBucketReplication", "DELETE /bucket?replication", "",
		auth.PutReplicationConfigurationAction, noBody, nil, (*request).deleteAbsent},
	{"DeleteBucketWebsite", "DELETE /bucket?website", "",
		auth.DeleteBucketWebsiteAction, noBody, nil, (*request).deleteAbsent},

	{"GetBucketAcl", "GET /bucket?acl", "", auth.GetBucketAclAction, noBody, nil, (*request).getBucketACL},
	{"GetBucketCors", "GET /bucket?cors", "", auth.GetBucketCorsAction, noBody, nil, by(ctl.GetBucketCors)},
	{"GetBucketEncryption", "GET /bucket?encryption", "",
		auth.GetEncryptionConfigurationAction, noBody, nil, (*request).getEncryption},
	// minio-go always sends withUpdatedAt, which asks for an optional response header.
	{"GetBucketLifecycleConfiguration", "GET /bucket?lifecycle", "withUpdatedAt",
		auth.GetLifecycleConfigurationAction, noBody, nil, (*request).getLifecycle},
	{"GetBucketLocation", "GET /bucket?location", "",
		auth.GetBucketLocationAction, noBody, nil, by(ctl.GetBucketLocation)},
	{"GetBucketOwnershipControls", "GET /bucket?ownershipControls", "",
		auth.GetBucketOwnershipControlsAction, noBody, nil, by(ctl.GetBucketOwnershipControls)},
	{"GetBucketPolicy", "GET /bucket?policy", "", auth.GetBucketPolicyAction, noBody, nil, (*request).getPolicy},
	{"GetBucketPolicyStatus", "GET /bucket?policyStatus", "",
		auth.GetBucketPolicyStatusAction, noBody, nil, (*request).getPolicyStatus},
	{"GetBucketTagging", "GET /bucket?tagging", "",
		auth.GetBucketTaggingAction, noBody, nil, sortedTags(ctl.GetBucketTagging)},
	{"GetBucketVersioning", "GET /bucket?versioning", "",
		auth.GetBucketVersioningAction, noBody, nil, by(ctl.GetBucketVersioning)},
	{"GetObjectLockConfiguration", "GET /bucket?object-lock", "",
		auth.GetBucketObjectLockConfigurationAction, noBody, nil, (*request).getLockConfiguration},
	{"GetPublicAccessBlock", "GET /bucket?publicAccessBlock", "",
		auth.GetBucketPublicAccessBlockAction, noBody, nil, (*request).getPublicBlock},
	{"ListMultipartUploads", "GET /bucket?uploads", listInputs + "key-marker upload-id-marker max-uploads",
		auth.ListBucketMultipartUploadsAction, noBody, nil, by(ctl.ListMultipartUploads)},
	{"ListObjectVersions", "GET /bucket?versions", listInputs + "key-marker version-id-marker max-keys",
		auth.ListBucketVersionsAction, noBody, nil, listed(ctl.ListObjectVersions)},
	{"ListObjectsV2", "GET /bucket?list-type=2", listInputs + "continuation-token start-after fetch-owner max-keys",
		auth.ListBucketAction, noBody, nil, listed(ctl.ListObjectsV2)},
	{"ListObjects", "GET /bucket", listInputs + "marker max-keys" + redirectEcho,
		auth.ListBucketAction, noBody, nil, listed(ctl.ListObjects)},
	{"HeadBucket", "HEAD /bucket", "", auth.ListBucketAction, noBody, nil, by(ctl.HeadBucket)},

	{"PutBucketAcl", "PUT /bucket?acl", aclInputs,
		auth.PutBucketAclAction, optionalBody, aclSchema, (*request).putBucketACL},
	{"PutBucketCors", "PUT /bucket?cors", "", auth.PutBucketCorsAction, summedBody, corsSchema, by(ctl.PutBucketCors)},
	{"PutBucketEncryption", "PUT /bucket?encryption", "",
		auth.PutEncryptionConfigurationAction, requiredBody, encryptionSchema, (*request).putEncryption},
	{"PutBucketLifecycleConfiguration", "PUT /bucket?lifecycle", minimumSizeHeader,
		auth.PutLifecycleConfigurationAction, requiredBody, lifecycleSchema, (*request).putLifecycle},
	{"PutBucketOwnershipControls", "PUT /bucket?ownershipControls", "",
		auth.PutBucketOwnershipControlsAction, requiredBody, ownershipSchema, by(ctl.PutBucketOwnershipControls)},
	{"PutBucketPolicy", "PUT /bucket?policy", "",
		auth.PutBucketPolicyAction, optionalBody, nil, (*request).putPolicy},
	{"PutBucketTagging", "PUT /bucket?tagging", "",
		auth.PutBucketTaggingAction, summedBody, taggingSchema, by(ctl.PutBucketTagging)},
	{"PutBucketVersioning", "PUT /bucket?versioning", "",
		auth.PutBucketVersioningAction, requiredBody, versioningSchema, (*request).putVersioning},
	{"PutObjectLockConfiguration", "PUT /bucket?object-lock", "",
		auth.PutBucketObjectLockConfigurationAction, summedBody, lockSchema, by(ctl.PutObjectLockConfiguration)},
	{"PutPublicAccessBlock", "PUT /bucket?publicAccessBlock", "",
		auth.PutBucketPublicAccessBlockAction, requiredBody, publicBlockSchema, (*request).putPublicBlock},
	{"CreateBucket", "PUT /bucket", aclInputs + "x-amz-bucket-object-lock-enabled x-amz-object-ownership",
		auth.CreateBucketAction, optionalBody, bucketSchema, (*request).createBucket},

	{"DeleteBucketCors", "DELETE /bucket?cors", "", auth.PutBucketCorsAction, noBody, nil, by(ctl.DeleteBucketCors)},
	{"DeleteBucketEncryption", "DELETE /bucket?encryption", "",
		auth.PutEncryptionConfigurationAction, noBody, nil, (*request).deleteEncryption},
	{"DeleteBucketLifecycle", "DELETE /bucket?lifecycle", "",
		auth.PutLifecycleConfigurationAction, noBody, nil, (*request).deleteLifecycle},
	{"DeleteBucketOwnershipControls", "DELETE /bucket?ownershipControls", "",
		auth.PutBucketOwnershipControlsAction, noBody, nil, by(ctl.DeleteBucketOwnershipControls)},
	{"DeleteBucketPolicy", "DELETE /bucket?policy", "",
		auth.DeleteBucketPolicyAction, noBody, nil, (*request).deletePolicy},
	{"DeleteBucketTagging", "DELETE /bucket?tagging", "",
		auth.PutBucketTaggingAction, noBody, nil, by(ctl.DeleteBucketTagging)},
	{"DeletePublicAccessBlock", "DELETE /bucket?publicAccessBlock", "",
		auth.PutBucketPublicAccessBlockAction, noBody, nil, (*request).deletePublicBlock},
	{"DeleteBucket", "DELETE /bucket", "", auth.DeleteBucketAction, noBody, nil, by(ctl.DeleteBucket)},

	{"DeleteObjects", "POST /bucket?delete", bypassHeader,
		auth.DeleteObjectAction, summedBody, deleteSchema, (*request).deleteObjects},
	{"PostObject", "POST /bucket", "", auth.PutObjectAction, formBody, nil, (*request).postObject},

	{"GetObjectAcl", "GET /bucket/key?acl", "versionId", auth.GetObjectAclAction, noBody, nil, (*request).getObjectACL},
	{"GetObjectAttributes", "GET /bucket/key?attributes",
		"versionId x-amz-object-attributes x-amz-max-parts x-amz-part-number-marker" + customerInputs,
		auth.GetObjectAttributesAction, noBody, nil, (*request).getAttributes},
	{"GetObjectLegalHold", "GET /bucket/key?legal-hold", "versionId",
		auth.GetObjectLegalHoldAction, noBody, nil, by(ctl.GetObjectLegalHold)},
	{"GetObjectRetention", "GET /bucket/key?retention", "versionId",
		auth.GetObjectRetentionAction, noBody, nil, by(ctl.GetObjectRetention)},
	{"GetObjectTagging", "GET /bucket/key?tagging", "versionId",
		auth.GetObjectTaggingAction, noBody, nil, sortedTags(ctl.GetObjectTagging)},
	{"ListParts", "GET /bucket/key?uploadId", "max-parts part-number-marker" + customerInputs,
		auth.ListMultipartUploadPartsAction, noBody, nil, by(ctl.ListParts)},
	{"GetObject", "GET /bucket/key", readInputs, auth.GetObjectAction, noBody, nil, by(ctl.GetObject)},
	{"HeadObject", "HEAD /bucket/key", readInputs, auth.GetObjectAction, noBody, nil, by(ctl.HeadObject)},

	{"PutObjectAcl", "PUT /bucket/key?acl", aclInputs + "versionId",
		auth.PutObjectAclAction, optionalBody, aclSchema, (*request).putObjectACL},
	{"PutObjectLegalHold", "PUT /bucket/key?legal-hold", "versionId",
		auth.PutObjectLegalHoldAction, summedBody, holdSchema, by(ctl.PutObjectLegalHold)},
	{"PutObjectRetention", "PUT /bucket/key?retention", "versionId " + bypassHeader,
		auth.PutObjectRetentionAction, summedBody, retentionSchema, (*request).putRetention},
	{"PutObjectTagging", "PUT /bucket/key?tagging", "versionId",
		auth.PutObjectTaggingAction, requiredBody, taggingSchema, by(ctl.PutObjectTagging)},
	{"UploadPartCopy", "PUT /bucket/key?uploadId&partNumber", copyInputs + "x-amz-copy-source-range" + sseInputs,
		auth.PutObjectAction, noBody, nil, copying(ctl.UploadPartCopy)},
	{"UploadPart", "PUT /bucket/key?uploadId&partNumber", uploadInputs + sseInputs,
		auth.PutObjectAction, streamBody, nil, by(ctl.UploadPart)},
	{"CopyObject", "PUT /bucket/key", copyInputs + newObjectInputs + writeConditions +
		"x-amz-metadata-directive x-amz-tagging-directive x-amz-checksum-algorithm",
		auth.PutObjectAction, noBody, nil, copying(ctl.CopyObject)},
	{"PutObject", "PUT /bucket/key", uploadInputs + newObjectInputs + writeConditions,
		auth.PutObjectAction, streamBody, nil, by(ctl.PutObject)},

	{"AbortMultipartUpload", "DELETE /bucket/key?uploadId", "x-amz-if-match-initiated-time",
		auth.AbortMultipartUploadAction, noBody, nil, by(ctl.AbortMultipartUpload)},
	{"DeleteObjectTagging", "DELETE /bucket/key?tagging", "versionId",
		auth.DeleteObjectTaggingAction, noBody, nil, by(ctl.DeleteObjectTagging)},
	{"DeleteObject", "DELETE /bucket/key",
		"versionId if-match x-amz-if-match-last-modified-time x-amz-if-match-size " + bypassHeader,
		auth.DeleteObjectAction, noBody, nil, by(ctl.DeleteObject)},

	{"CompleteMultipartUpload", "POST /bucket/key?uploadId",
		writeConditions + "x-amz-checksum-* x-amz-mp-object-size" + sseInputs,
		auth.PutObjectAction, partsBody, completeSchema, withoutForbiddenKey(ctl.CompleteMultipartUpload)},
	{"CreateMultipartUpload", "POST /bucket/key?uploads", newObjectInputs +
		"x-amz-checksum-algorithm x-amz-checksum-type x-amz-metadata-directive",
		auth.PutObjectAction, noBody, nil, withoutForbiddenKey(ctl.CreateMultipartUpload)},
}

// route determines which S3 operation the request invokes.
func (r *request) route() error {
	path := "/bucket/key"
	if r.bucket == "" {
		path = "/"
	} else if r.key == "" {
		path = "/bucket"
	}
	want, copies := r.Method()+" "+path, r.has(copySource)
	for i := range operations {
		op := &operations[i]
		if route, query, _ := strings.Cut(op.route, "?"); route == want && r.selects(query) &&
			(copies || !op.takes(copySource)) {
			r.op = op
			break
		}
	}
	return r.misrouted()
}

// selects reports whether the request has every query parameter that a route specifies, with the specified values.
func (r *request) selects(query string) bool {
	args := r.Request().URI().QueryArgs()
	for selector := range strings.FieldsFuncSeq(query, func(c rune) bool { return c == '&' }) {
		name, value, exact := strings.Cut(selector, "=")
		if !args.Has(name) || (exact && string(args.Peek(name)) != value) {
			return false
		}
	}
	return true
}

// misrouted returns an error if the request matches no operation, or is malformed in a way for which S3 has a specific
// error.
func (r *request) misrouted() error {
	args := r.Request().URI().QueryArgs()
	name := ""
	if r.op != nil {
		name = r.op.name
	}
	neverCopies := r.Method() != http.MethodPut && (r.Method() != http.MethodPost || args.Has("uploadId"))
	switch {
	case neverCopies && r.Get(copySource) != "":
		return s3err.GetInvalidArgumentErr(s3err.InvalidArgCopySource, r.Get(copySource))
	case name == "" && r.key != "" && r.Method() == http.MethodPost && args.Len() > 0:
		first, _, _ := strings.Cut(args.String(), "&")
		first, _, _ = strings.Cut(first, "=")
		return rejecting("query parameter", first, notImplemented("POST on an object is implemented only for multipart uploads."))
	case name == "":
		return s3err.GetMethodNotAllowedErr(r.Method(), s3err.ResourceTypeService, nil)
	case name == "ListBuckets": // ListDirectoryBuckets has the same route, but is signed for another service
		return r.checkID()
	case name == "GetObject" && args.Has("uploads"):
		return s3err.GetAPIError(s3err.ErrGetUploadsWithKey)
	case name == "GetObject" && args.Has("versions"):
		return s3err.GetAPIError(s3err.ErrVersionsWithKey)
	case name == "PutObject" && args.Has("partNumber"):
		return s3err.GetInvalidArgumentErr(s3err.InvalidArgMissingUploadId, "partNumber")
	case name == "PutObject" && args.Has("uploadId"):
		return s3err.GetMethodNotAllowedErr(http.MethodPut, s3err.ResourceTypeUpload,
			[]string{http.MethodDelete, http.MethodPost, http.MethodGet})
	}
	return nil
}

// checkID returns an error if the x-id parameter does not match the selected operation. SDKs use x-id to name the
// operation that they intend.
func (r *request) checkID() error {
	if id := r.Query("x-id", r.op.name); id != r.op.name && r.Method() != http.MethodHead {
		return notImplemented("%s is not implemented, or the request is missing a part of it.", id)
	}
	return nil
}

// takes reports whether the operation accepts the named query parameter or header. Header names must be in lowercase.
func (op *operation) takes(name string) bool {
	if op.selectedBy(name) {
		return true
	}
	document := slices.Contains([]bodyKind{optionalBody, requiredBody, summedBody}, op.body)
	const checksumHeaders = "x-amz-checksum-* x-amz-sdk-checksum-algorithm content-md5"
	return lists(op.inputs, name) || (document && lists(checksumHeaders, name))
}

// selectedBy reports whether a query parameter is part of the operation's route.
func (op *operation) selectedBy(name string) bool {
	_, query, _ := strings.Cut(op.route, "?")
	for selector := range strings.SplitSeq(query, "&") {
		if selector, _, _ = strings.Cut(selector, "="); selector == name && name != "" {
			return true
		}
	}
	return false
}

// lists reports whether name matches an entry in inputs, a space-separated list in which a trailing * is a wildcard.
func lists(inputs, name string) bool {
	for input := range strings.FieldsSeq(inputs) {
		if prefix, wild := strings.CutSuffix(input, "*"); input == name || (wild && strings.HasPrefix(name, prefix)) {
			return true
		}
	}
	return false
}
