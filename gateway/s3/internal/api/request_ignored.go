package api

import "strings"

// This file lists the inputs that ask for nothing. The gateway serves a request as if it did not have them, so policies
// do not see them either.

// isLogParameter reports whether a query parameter, given in lowercase, exists only to appear in access logs. AWS
// documents that it ignores the ones that start with "x-", and Elasticsearch adds x-purpose to every request. The
// exceptions have a meaning for AWS's SDKs or for MinIO.
func isLogParameter(name string) bool {
	return strings.HasPrefix(name, "x-") && !lists("x-amz-* x-minio-* x-id", name)
}

// meaningfulParameters lists, in lowercase, the names that ask for a version, a part, a condition or a subresource. A
// signed read that cannot honor one is rejected, because it would return something else than its client expects.
const meaningfulParameters = "versionid partnumber uploadid response-* x-minio-* acl annotation attributes " +
	"legal-hold retention tagging torrent " + gatedOnWrite

// isOwnParameter reports whether a query parameter belongs to the application that links to an object, such as userId=7
// or a cache buster. It cannot be mistaken for a subresource, which has no value, and no digits in its name.
func (r *request) isOwnParameter(name, value string) bool {
	if !r.reads() || r.key == "" {
		return false
	}
	lower := strings.ToLower(name)
	if r.op.takes(name) || name == "x-id" || lists(signatureParameters, name) || lists(queryHeaders, lower) {
		return false
	}
	if !r.signed() {
		return value != "" || strings.ContainsAny(name, "0123456789")
	}
	return value != "" && r.op.name != "ListParts" && !lists(meaningfulParameters, lower)
}

// Groups of operations in ignoredHeaders.
const (
	newObjectOperations = "PutObject CopyObject CreateMultipartUpload "
	uploadOperations    = "UploadPart UploadPartCopy CompleteMultipartUpload "
	readOperations      = "Get* Head* List* "
	storesNoObject      = readOperations + "Delete* AbortMultipartUpload "
)

// ignoredHeaders lists the headers and query parameters that mean nothing for some operations. It applies only where the
// operation does not take the input itself. Never add one that asks for a condition, a range, a checksum, encryption, a
// lock or a grant that the operation could apply, because a client that sends one relies on it.
var ignoredHeaders = []struct {
	headers, operations string // lists, as in operation.inputs
	values              string // likewise, or "" for the empty value; any other value is rejected
}{
	// A directive chooses between the source's and the request's metadata or tags, and only CopyObject has that choice.
	// s3fs keeps the header of a metadata change on the upload that follows, and libs3 sends it with UploadPartCopy.
	{"x-amz-metadata-directive x-amz-tagging-directive", "*", "COPY REPLACE"},

	// These describe a new object, and a multipart upload has that description from its first request. Clients such as
	// libs3 repeat it with each part.
	{descriptionHeaders, uploadOperations, "*"},

	// A request that stores no object has nothing to describe. Clients can be set to add headers to every request.
	{descriptionHeaders + " content-encoding " + aclInputs, storesNoObject, "*"},

	// Nor does a read have anything to lock, or a body to verify. Of the reads, only an object's has a checksum to return.
	{"x-amz-object-lock-mode x-amz-object-lock-retain-until-date x-amz-object-lock-legal-hold", readOperations, "*"},
	{"x-amz-checksum-algorithm x-amz-sdk-checksum-algorithm", readOperations, "*"},
	{"x-amz-checksum-mode", readOperations, "ENABLED"},

	// These set the headers with which an object is downloaded, and a write returns no object. Bun adds them to every
	// presigned URL.
	{
		"response-cache-control response-content-disposition response-content-encoding response-content-language " +
			"response-content-type response-expires",
		newObjectOperations + uploadOperations + "DeleteObject AbortMultipartUpload", "*",
	},

	// This lifts a retention period, and none stands in the way of these operations.
	{bypassHeader, readOperations + newObjectOperations + uploadOperations + "AbortMultipartUpload", "true false"},

	// Object lock needs no token here.
	{"x-amz-bucket-object-lock-token", "PutObjectLockConfiguration", "*"},

	// These listings always name the owners. An empty position is the start, whichever kind of listing it belongs to.
	{"fetch-owner", "ListObjects ListObjectVersions", "true false"},
	{"marker continuation-token start-after key-marker", "ListObjects ListObjectsV2 ListObjectVersions", ""},

	// Only responses have these. Clients such as s3cmd return the headers of an object's HEAD when they rewrite it.
	{
		"x-amz-tagging-count x-amz-mp-parts-count x-amz-missing-meta x-amz-expiration x-amz-restore x-amz-version-id " +
			"x-amz-request-id x-amz-id-2 x-amz-request-charged x-amz-bucket-region x-amz-abort-date x-amz-abort-rule-id",
		newObjectOperations + uploadOperations, "*",
	},

	// The same goes for this one, except that REPLICA asks MinIO to store a replica.
	{"x-amz-replication-status", newObjectOperations + uploadOperations, "PENDING COMPLETE COMPLETED FAILED"},

	// This names the algorithm for a body, and these requests have none. The AWS Common Runtime repeats it when it
	// splits a PutObject into parts.
	{"x-amz-sdk-checksum-algorithm", "CreateMultipartUpload ListParts AbortMultipartUpload", "*"},
}

const descriptionHeaders = "x-amz-meta-* x-amz-tagging x-amz-website-redirect-location " +
	"content-type content-disposition content-language cache-control " + classHeader

// ignores reports whether a header, given in lowercase, means nothing for the operation.
func (op *operation) ignores(name, value string) bool {
	if op.takes(name) {
		return false
	}
	for _, row := range ignoredHeaders {
		if !lists(row.headers, name) || !lists(row.operations, op.name) {
			continue
		}
		if lists(row.values, value) || (row.values == "" && value == "") {
			return true
		}
	}
	return false
}
