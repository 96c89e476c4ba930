package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"zeph/gateway/s3/internal/bucket"
)

// Data that a client asks to encrypt is encrypted, or the request fails. This file has the checks that enforce this for
// multipart uploads, and the one exception, EncryptionConfig.PlaintextFallback.

// extraPlaintext is the Object.Extra key that marks a multipart upload that asked for encryption and did not get it.
const extraPlaintext = "plaintext"

// unavailable reports whether err means that encryption cannot be enabled yet: there is no master key, or an older
// gateway may still be running.
func unavailable(err error) bool {
	return errors.Is(err, errNoMasterKey) || errors.Is(err, bucket.ErrOlderGateway)
}

// mayFallBack reports whether a request that asks for SSE-S3 may store plaintext if encryption is unavailable.
func (b *s3Backend) mayFallBack(ctx context.Context, of subject) bool {
	if !b.kms.fallback || header(ctx, copySource) != "" {
		return false
	}
	e, err := b.bucket(of.bucket)
	if err != nil || e.Settings[settingEncryption] != nil {
		return false
	}
	// Search the document, because the parser omits what it cannot enforce from a policy that release 0.2 stored.
	doc, err := unpack(e.Settings[settingPolicy])
	var unescaped any
	unreadable := err != nil || (doc != nil && json.Unmarshal(doc, &unescaped) != nil)
	if unreadable || strings.Contains(strings.ToLower(fmt.Sprint(string(doc), unescaped)), sseHeader) {
		return false
	}
	requestOf(ctx).premises.plaintext = true
	return true
}

// checkPlainUpload returns an error if a request would add to, or complete, the unencrypted upload u, although either
// the request or the upload asked for encryption.
func (b *s3Backend) checkPlainUpload(ctx context.Context, of subject, u *bucket.Object, s sseRequest) error {
	r := requestOf(ctx)
	if r == nil || r.reads() {
		return nil
	}
	askedForEncryption := s.Mode != "" || u.Extra[extraPlaintext] != nil
	if !askedForEncryption || b.mayFallBack(ctx, of) {
		return nil
	}
	return invalid("InvalidRequest", "Encryption was requested, but the upload was created without it. "+
		"Start a new upload, and send %s with CreateMultipartUpload.", sseHeader)
}

// checkSelfCopy returns an error if copying a part from an encrypted object would lead to that object being replaced by
// plaintext. Clients edit the metadata of a large object this way.
func (b *s3Backend) checkSelfCopy(from, to subject, source *objectKey) error {
	if source == nil || from.bucket != to.bucket || from.key != to.key {
		return nil
	}
	u, err := b.store.Upload(b.ctx, to.bucket, to.key, to.upload)
	if err != nil || u.Extra[extraEncryption] != nil {
		return apiError(err, to)
	}
	return invalid("InvalidRequest", "The copy would replace an encrypted object with plaintext. "+
		"Request encryption when you create the upload, for example with aws s3 cp --sse AES256.")
}
