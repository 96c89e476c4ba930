package api

import (
	"bytes"
	"fmt"
	"io"

	"github.com/versity/versitygw/s3err"
)

// Limits on the bodies that are read into memory, in bytes. Each leaves room for XML escapes and indentation.
const (
	maxDocument  = 1 << 20  // for every request without a limit of its own
	maxBatch     = 8 << 20  // 1,000 keys of 1,024 bytes that are all escaped, or 10,000 parts with checksums
	maxLifecycle = 16 << 20 // 1,000 rules, each with a long prefix and ten long tags
)

// largeDocuments holds the limits of the operations whose valid documents can exceed maxDocument.
var largeDocuments = map[string]int64{
	"DeleteObjects":                   maxBatch,
	"CompleteMultipartUpload":         maxBatch,
	"PutBucketLifecycleConfiguration": maxLifecycle,
}

// streams reports whether the operation processes its body as it arrives, instead of reading it into memory.
func (op *operation) streams() bool { return op.body == streamBody || op.body == formBody }

// bodyLimit returns the size of the largest body that the request may have, unless that body is streamed.
func (r *request) bodyLimit() int64 {
	if r.op != nil && largeDocuments[r.op.name] > 0 {
		return largeDocuments[r.op.name]
	}
	return maxDocument
}

// limitBody rejects a body that is too large to be read into memory, and receives any other. It must precede
// authenticate, which may hash even the body of an operation that takes none. r.op is nil for a request that is not an
// S3 operation.
func (r *request) limitBody() error {
	length := int64(r.Request().Header.ContentLength())
	if r.op != nil && r.op.streams() {
		return r.reserveUpload(length)
	}
	if length > r.bodyLimit() {
		return r.bodyTooLarge()
	}
	if isDryRun(r.RequestCtx()) {
		return nil
	}
	if length == 0 || length < -1 || !r.Request().IsBodyStream() {
		return nil
	}
	return r.withoutSlot(func() error {
		if length == -1 {
			return r.readChunked()
		}
		return r.readDeclared(length)
	})
}

// readDeclared reads a body of a known length, into a buffer of exactly that size.
func (r *request) readDeclared(length int64) error {
	if err := r.reserveBody(length); err != nil {
		return err
	}
	body := make([]byte, length)
	if _, err := io.ReadFull(r.bodyReader(), body); err != nil {
		return s3err.GetAPIError(s3err.ErrIncompleteBody)
	}
	r.Request().SetBodyRaw(body)
	return nil
}

// readChunked reads a body that has no declared length, because BodyRaw would read it without a limit.
func (r *request) readChunked() error {
	var body bytes.Buffer
	_, err := body.ReadFrom(io.LimitReader(r.bodyReader(), freeMemory+1))
	if err == nil && body.Len() > freeMemory {
		// The buffer doubles as it grows.
		if err := r.reserveBody(2 * r.bodyLimit()); err != nil {
			return err
		}
		_, err = body.ReadFrom(io.LimitReader(r.bodyReader(), r.bodyLimit()-freeMemory))
	}
	if err != nil {
		return s3err.GetAPIError(s3err.ErrIncompleteBody)
	}
	if int64(body.Len()) > r.bodyLimit() {
		return r.bodyTooLarge()
	}
	r.holds.body.Resize(int64(body.Cap()))
	r.Request().SetBodyRaw(body.Bytes())
	return nil
}

func (r *request) bodyTooLarge() error {
	err := s3err.GetMaxMessageLengthExceeded(r.bodyLimit())
	err.Description = fmt.Sprintf("The body of this request may have at most %d MiB.", r.bodyLimit()>>20)
	if r.op != nil && r.op.name == "CreateBucket" {
		err.Description += " Its URL names only a bucket. To upload an object, add its key: /BUCKET/KEY."
	}
	return err
}
