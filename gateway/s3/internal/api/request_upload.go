package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"

	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/authz"
	"zeph/gateway/s3/internal/bucket"
)

// Only the first request of a multipart upload describes the new object. The upload records that description, so that a
// policy that is set later can be applied to its parts and its completion.

// extraCreation is the Object.Extra key of an upload that holds its values of authz.CreationKeys as JSON, except tags.
const extraCreation = "creation"

// creationValues returns the value of extraCreation for the upload that the request starts.
func (r *request) creationValues() []byte {
	f, values := &facts{r: r, of: r.subject()}, map[string]string{}
	for _, key := range authz.CreationKeys {
		if value := f.value(key); value != "" && key != authz.RequestTag && key != authz.RequestTagKeys {
			values[key] = value
		}
	}
	doc, _ := json.Marshal(values) // cannot fail: the value contains only strings
	return doc
}

// Creation implements authz.Upload.
func (f *facts) Creation(key authz.Key) (values []string, known bool) {
	r := f.r
	if r.op.action != auth.PutObjectAction { // an upload that may not continue can still be aborted
		return nil, false
	}
	if r.upload == nil {
		u, err := r.backend.store.Upload(r.backend.ctx, r.bucket, r.key, strings.Clone(r.Query("uploadId")))
		if err != nil {
			if !errors.Is(err, bucket.ErrNoUpload) { // the operation reports that, or repeats its reply
				f.err = apiError(err, r.subject())
			}
			return nil, false
		}
		r.upload = u
	}
	if key.Name == authz.RequestTag || key.Name == authz.RequestTagKeys {
		return tagValues(r.upload.Tags, key), true
	}
	extra := r.upload.Extra
	if extra[extraCreation] == nil {
		// An older gateway has started the upload. If that is in plaintext, its request had no encryption headers.
		return nil, strings.HasPrefix(key.Name, "s3:"+sseHeader) && extra[extraEncryption] == nil
	}
	var recorded map[string]string
	f.err = cmp.Or(f.err, json.Unmarshal(extra[extraCreation], &recorded))
	if value, ok := recorded[key.Name]; ok {
		values = []string{value}
	}
	return values, true
}
