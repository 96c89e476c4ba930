package api

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/bucket"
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

// dateHeader parses a date from a request header, or returns nil. It is needed because versitygw drops dates in the
// future.
func dateHeader(ctx context.Context, name string) *time.Time { return parseDate(header(ctx, name)) }

// sourceConditions returns the preconditions that a copy places on its source.
func sourceConditions(ctx context.Context, match, noneMatch *string) backend.PreConditions {
	return backend.PreConditions{
		IfMatch: match, IfNoneMatch: noneMatch,
		IfModSince:    dateHeader(ctx, "x-amz-copy-source-if-modified-since"),
		IfUnmodeSince: dateHeader(ctx, "x-amz-copy-source-if-unmodified-since"),
	}
}

// checkRead returns an error if an object does not meet the conditions of a read. Dates are compared with the
// Last-Modified header, which has one-second resolution.
func checkRead(o *bucket.Object, c backend.PreConditions) error {
	if c.IfUnmodeSince != nil { // versitygw treats an equal time as a modification
		c.IfUnmodeSince = new(c.IfUnmodeSince.Add(time.Nanosecond))
	}
	c.IfMatch, c.IfNoneMatch = pickETag(c.IfMatch, o.ETag, `" `), pickETag(c.IfNoneMatch, o.ETag, `" W/`)
	return backend.EvaluatePreconditions(o.ETag, o.Modified.Truncate(time.Second), c)
}

// pickETag reduces a list of ETags to etag if it is among them, because versitygw compares only single values. cutset
// lists the characters that may surround an ETag.
func pickETag(list *string, etag, cutset string) *string {
	for candidate := range strings.SplitSeq(text(list), ",") {
		if strings.Trim(candidate, cutset) == etag {
			return &etag
		}
	}
	return list
}

// rangeApplies reports whether the object matches the request's If-Range header, or there is no such header. On a
// mismatch, the client is resuming a download of different data and needs the whole object.
func rangeApplies(ifRange string, o *bucket.Object) bool {
	if date := parseDate(ifRange); date != nil {
		return date.Unix() == o.Modified.Unix()
	}
	return ifRange == "" || strings.Trim(ifRange, `"`) == o.ETag
}
