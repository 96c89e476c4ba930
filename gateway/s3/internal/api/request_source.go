package api

import (
	"net/url"
	"strings"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// parseCopySource parses the value of x-amz-copy-source. Unlike versitygw, it splits off the version before it
// unescapes the rest, because a key may contain the text "?versionId=".
func parseCopySource(value string) (subject, error) {
	const separator = "?versionId="
	value = strings.TrimPrefix(value, "/")
	path, id := value, ""
	if i := strings.LastIndex(value, separator); i >= 0 {
		var err error
		path = value[:i]
		if id, err = url.QueryUnescape(value[i+len(separator):]); err != nil || id == "" {
			return subject{}, s3err.GetInvalidArgumentErr(s3err.InvalidArgVersionId, id)
		}
	}
	path, err := url.QueryUnescape(path)
	name, key, _ := strings.Cut(path, "/")
	switch {
	case err != nil:
		return subject{}, s3err.GetInvalidArgumentErr(s3err.InvalidArgCopySourceEncoding, value)
	case !utils.IsValidBucketName(name):
		return subject{}, s3err.GetInvalidArgumentErr(s3err.InvalidArgCopySourceBucket, value)
	case !utils.IsObjectNameValid(key):
		return subject{}, s3err.GetInvalidArgumentErr(s3err.InvalidArgCopySourceObject, key)
	}
	return version(name, key, id), nil
}

// copySubject returns the source of a copy.
func (r *request) copySubject() (subject, error) {
	if r.from == nil {
		from, err := parseCopySource(strings.Clone(r.Get(copySource)))
		if err != nil {
			return from, err
		}
		r.from = &from
	}
	return *r.from, nil
}

// copying wraps a versitygw controller for a copy. It hides the source's key from the controller, which would reject
// some valid keys. The backend gets the source from the request instead.
func copying(controller func(ctl, fiber.Ctx) (*response, error)) func(*request) (*response, error) {
	return func(r *request) (*response, error) {
		from, err := r.copySubject()
		if err != nil {
			return nil, err
		}
		r.Request().Header.Set(copySource, from.bucket+"/hidden")
		return controller(r.controller, r)
	}
}
