package api

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
)

// conditions returns the preconditions of a write.
func conditions(match, noneMatch *string) (bucket.Conditions, error) {
	c := bucket.Conditions{IfMatch: strings.Trim(text(match), `"`), IfNoneMatch: strings.Trim(text(noneMatch), `"`)}
	if c.IfNoneMatch != "" && c.IfNoneMatch != "*" {
		return c, s3err.GetNotImplementedErr("If-None-Match", s3err.NmpAdditionalMessageIfNoneMatch)
	}
	if c.IfMatch != "" && c.IfNoneMatch != "" {
		return c, s3err.GetNotImplementedErr("If-Match,If-None-Match", s3err.NmpAdditionalMessageMultipleCondHeaders)
	}
	return c, nil
}

// writeError returns the error for a failed conditional write.
func writeError(err error, of subject, c bucket.Conditions) error {
	if errors.Is(err, bucket.ErrCondition) {
		failed := s3err.ConditionIfNoneMatch
		if c.IfMatch != "" {
			failed = s3err.ConditionIfMatch
		}
		return s3err.GetPreconditionFailedErr(failed)
	}
	return apiError(err, of)
}

// dateHeader returns the date in a request header, or nil if it is missing or invalid. The gateway parses such headers
// itself because versitygw ignores dates that are in the future.
func dateHeader(ctx context.Context, name string) *time.Time { return parseDate(header(ctx, name)) }

// sourceConditions returns the preconditions that a copy places on its source.
func sourceConditions(ctx context.Context, match, noneMatch *string) backend.PreConditions {
	return backend.PreConditions{
		IfMatch: match, IfNoneMatch: noneMatch,
		IfModSince:    dateHeader(ctx, "x-amz-copy-source-if-modified-since"),
		IfUnmodeSince: dateHeader(ctx, "x-amz-copy-source-if-unmodified-since"),
	}
}

// lastModified returns an object's modification time as clients see it. As on AWS, it is rounded down to a whole second.
// Rounded up, it would lie in the future, and aws s3 sync would never upload an edit made just after the upload.
func lastModified(o *bucket.Object) *time.Time { return new(o.Written().Truncate(time.Second)) }

// readConditions returns the preconditions of a GET or HEAD request.
func readConditions(ctx context.Context, o *bucket.Object, match, noneMatch *string) backend.PreConditions {
	since := dateHeader(ctx, "If-Modified-Since")
	if since != nil && since.After(time.Now()) && since.After(*lastModified(o)) {
		since = nil // as on AWS, a date in the future is ignored
	}
	return backend.PreConditions{
		IfMatch: match, IfNoneMatch: noneMatch, IfModSince: since, IfUnmodeSince: dateHeader(ctx, "If-Unmodified-Since"),
	}
}

// checkRead returns an error if an object does not meet the conditions of a read.
func checkRead(o *bucket.Object, c backend.PreConditions) error {
	longAgo := &time.Time{} // every object has been modified since
	if date := c.IfModSince; date != nil && o.MayHaveReplaced(*date) {
		c.IfModSince = longAgo
	}
	// The object's own date passes, or else a client that has read it could never meet the condition.
	if date := c.IfUnmodeSince; date != nil && o.MayHaveReplaced(*date) && date.Unix() != lastModified(o).Unix() {
		c.IfUnmodeSince = longAgo
	}
	if c.IfUnmodeSince != nil { // versitygw wrongly fails If-Unmodified-Since when the times are equal
		c.IfUnmodeSince = new(c.IfUnmodeSince.Add(time.Nanosecond))
	}
	c.IfMatch, c.IfNoneMatch = pickETag(c.IfMatch, o.ETag, `" `), pickETag(c.IfNoneMatch, o.ETag, `" W/`)
	return backend.EvaluatePreconditions(o.ETag, *lastModified(o), c)
}

// errNotModified is the result of a read whose If-None-Match or If-Modified-Since condition is false.
var errNotModified = s3err.GetAPIError(s3err.ErrNotModified)

// checkSource is like checkRead for the source of a copy, where every unmet condition is PreconditionFailed.
func checkSource(o *bucket.Object, c backend.PreConditions) error {
	if err := checkRead(o, c); !errors.Is(err, errNotModified) {
		return err
	}
	return s3err.GetAPIError(s3err.ErrPreconditionFailed)
}

// describeUnmodified sets the headers that a cache needs to refresh its copy of an object, if err is errNotModified.
func describeUnmodified(ctx context.Context, o *bucket.Object, err error) {
	r := requestOf(ctx)
	if r == nil || !errors.Is(err, errNotModified) {
		return
	}
	r.Set(fiber.HeaderETag, *quoted(o.ETag))
	r.Set(fiber.HeaderLastModified, lastModified(o).UTC().Format(http.TimeFormat))
	for _, name := range []string{headerCache, headerExpires} {
		if value := o.Headers[name]; value != "" {
			r.Set(name, value)
		}
	}
}

// pickETag returns etag if it appears in the comma-separated list; otherwise it returns the list unchanged. This is
// needed because versitygw can compare an object's ETag only with a single value. cutset holds the characters to trim
// from each list element.
func pickETag(list *string, etag, cutset string) *string {
	for candidate := range strings.SplitSeq(text(list), ",") {
		if strings.Trim(candidate, cutset) == etag {
			return &etag
		}
	}
	return list
}

// rangeApplies reports whether the Range header should be honored: either If-Range is absent or the object matches it.
// A mismatch means that the object has changed since the client started its download, so the client needs the whole
// object.
func rangeApplies(ifRange string, o *bucket.Object) bool {
	if ifRange == "" || strings.Trim(ifRange, `"`) == o.ETag {
		return true
	}
	date := parseDate(ifRange)
	return date != nil && date.Unix() == lastModified(o).Unix() && !o.MayHaveReplaced(*date)
}
