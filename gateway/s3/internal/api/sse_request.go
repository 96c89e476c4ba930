package api

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"strings"

	"zeph/gateway/s3/internal/bucket"
)

// The headers of server-side encryption. They are also accepted as form fields and in presigned URLs.
const (
	sseHeader       = "x-amz-server-side-encryption"
	kmsKeyHeader    = sseHeader + "-aws-kms-key-id"
	contextHeader   = sseHeader + "-context"
	bucketKeyHeader = sseHeader + "-bucket-key-enabled"

	// The three SSE-C headers start with customerPrefix, or with sourcePrefix for the source of a copy.
	customerPrefix = sseHeader + "-customer-"
	sourcePrefix   = "x-amz-copy-source-server-side-encryption-customer-"
)

// Inputs of the operations that support encryption; see operation.inputs.
const (
	customerInputs = " " + customerPrefix + "algorithm " + customerPrefix + "key " + customerPrefix + "key-md5 "
	sourceInputs   = " " + sourcePrefix + "algorithm " + sourcePrefix + "key " + sourcePrefix + "key-md5 "
	sseInputs      = customerInputs + sseHeader + " " + kmsKeyHeader + " " + contextHeader + " " + bucketKeyHeader + " "
)

// The modes of encryption. They are persisted, and the first two are also the values of sseHeader.
const (
	modeS3       = "AES256"
	modeKMS      = "aws:kms"
	modeCustomer = "SSE-C"
	modeDSSE     = "aws:kms:dsse" // not implemented
)

// encryption describes how an object is encrypted. The zero value means that it is not.
type encryption struct {
	Mode    string `json:"mode"`
	KeyID   string `json:"key_id,omitempty"`  // the KMS key, as the client named it
	Context string `json:"context,omitempty"` // the KMS encryption context: JSON in base64, as the client sent it
	// BucketKey is only stored and reported. On AWS it saves calls to KMS, which the gateway never makes.
	BucketKey bool `json:"bucket_key,omitempty"`
}

// keyName returns the name of the managed key to use, or "" if KeyID is malformed.
func (e encryption) keyName() string {
	if e.Mode == modeS3 {
		return sseS3Key
	}
	if m := kmsKeyID.FindStringSubmatch(e.KeyID); m != nil {
		return m[1]
	}
	return ""
}

// sseRequest holds the encryption headers of a request.
type sseRequest struct {
	encryption
	hasBucketKey bool   // the request sets BucketKey, and thereby overrides the bucket's default
	customer     []byte // the SSE-C key, or nil
}

func invalidArgument(format string, args ...any) error {
	return invalid("InvalidArgument", format, args...)
}

// parseEncryption validates the encryption headers of a request.
func parseEncryption(ctx context.Context) (sseRequest, error) {
	bucketKey := header(ctx, bucketKeyHeader)
	s := sseRequest{hasBucketKey: bucketKey != "", encryption: encryption{
		header(ctx, sseHeader), header(ctx, kmsKeyHeader), header(ctx, contextHeader), strings.EqualFold(bucketKey, "true"),
	}}
	var err error
	switch s.customer, err = parseCustomerKey(ctx, customerPrefix); {
	case err != nil:
	case s.customer != nil && s.Mode != "":
		err = invalidArgument("Server Side Encryption with Customer provided key is incompatible with the encryption " +
			"method specified.")
	case s.Mode == modeDSSE:
		err = notImplemented("Dual-layer encryption (%s) is not implemented. Use %s.", modeDSSE, modeKMS)
	case s.Mode != "" && s.Mode != modeS3 && s.Mode != modeKMS:
		err = invalidArgument("The encryption method %q is not supported. Use %s or %s.", s.Mode, modeS3, modeKMS)
	case s.Mode != modeKMS && (s.KeyID != "" || s.Context != ""):
		err = invalidArgument("A KMS key or an encryption context requires the header %s: %s.", sseHeader, modeKMS)
	case s.hasBucketKey && !isBool(bucketKey):
		err = invalidArgument("%s must be true or false.", bucketKeyHeader)
	case s.Context != "" && !isContext(s.Context):
		err = invalidArgument("%s must be a Base64-encoded JSON object whose values are strings.", contextHeader)
	case s.customer != nil:
		s.Mode = modeCustomer
	}
	return s, err
}

// checkReadEncryption rejects a read request with SSE-S3 or KMS headers, which are valid only on writes. Like release
// 0.2, it tolerates AES256 if the object is not encrypted.
func checkReadEncryption(ctx context.Context, o *bucket.Object) error {
	mode := header(ctx, sseHeader)
	invalidMode := mode != "" && (mode != modeS3 || o.Extra[extraEncryption] != nil)
	if invalidMode || header(ctx, kmsKeyHeader) != "" {
		return invalidArgument("%s is not valid in a read request. The object is decrypted without it.", sseHeader)
	}
	return nil
}

func isContext(s string) bool {
	var pairs map[string]string
	text, err := base64.StdEncoding.DecodeString(s)
	return err == nil && json.Unmarshal(text, &pairs) == nil && pairs != nil
}

// parseCustomerKey returns the SSE-C key in the headers that start with prefix, or nil if there are no such headers.
func parseCustomerKey(ctx context.Context, prefix string) ([]byte, error) {
	algorithm, text, sum := header(ctx, prefix+"algorithm"), header(ctx, prefix+"key"), header(ctx, prefix+"key-md5")
	if algorithm == "" && text == "" && sum == "" {
		return nil, nil
	}
	const requests = "Requests specifying Server Side Encryption with Customer provided keys "
	switch key, err := base64.StdEncoding.DecodeString(text); {
	case !requestOf(ctx).Secure():
		return nil, invalidArgument(requests + "must be made over a secure connection. " +
			"Start the gateway with --tls-cert and --tls-key, or with --trusted-proxy behind a proxy that terminates TLS.")
	case algorithm == "" || text == "" || sum == "":
		return nil, invalidArgument(requests+"must provide %[1]salgorithm, %[1]skey and %[1]skey-MD5.", prefix)
	case algorithm != "AES256":
		return nil, invalid("InvalidEncryptionAlgorithmError", "%salgorithm must be AES256.", prefix)
	case err != nil || len(key) != keySize:
		return nil, invalidArgument("%skey must be a Base64-encoded 256-bit key.", prefix)
	case sum != keyMD5(key):
		return nil, invalidArgument("The calculated MD5 hash of the key did not match the hash that was provided.")
	default:
		return key, nil
	}
}

func keyMD5(key []byte) string {
	sum := md5.Sum(key)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// agrees reports whether the request's KMS headers, if any, match the encryption that the multipart upload was created
// with. It accepts AES256, which some clients add to every request; see also checkPlainUpload.
func (s sseRequest) agrees(e encryption) bool {
	if s.Mode != modeKMS {
		return true
	}
	sameKey := s.KeyID == "" || s.keyName() == e.keyName()
	sameContext := s.Context == "" || s.Context == e.Context
	return e.Mode == modeKMS && sameKey && sameContext
}

// report adds the object's encryption to the response headers. It must be called only for a request that succeeds.
func (k *objectKey) report(ctx context.Context) {
	r := requestOf(ctx)
	if k == nil || r == nil {
		return
	}
	if k.Mode == modeCustomer {
		if k.customerMD5 != "" {
			r.Set(customerPrefix+"algorithm", "AES256")
			r.Set(customerPrefix+"key-MD5", k.customerMD5)
		}
		return
	}
	r.Set(sseHeader, k.Mode)
	if k.Mode == modeKMS {
		r.Set(kmsKeyHeader, k.KeyID)
	}
	if k.BucketKey {
		r.Set(bucketKeyHeader, "true")
	}
	if k.Context != "" && !r.reads() {
		r.Set(contextHeader, k.Context)
	}
}
