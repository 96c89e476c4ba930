package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/versity/versitygw/s3err"

	"zeph/gateway/s3/internal/bucket"
	"zeph/gateway/s3/internal/clock"
	"zeph/gateway/s3/internal/index"
	"zeph/pkg/client"
)

// invalid returns the error for an invalid request.
func invalid(code, format string, args ...any) error {
	return s3err.APIError{Code: code, Description: fmt.Sprintf(format, args...), HTTPStatusCode: http.StatusBadRequest}
}

// forbidden returns an AccessDenied error with an explanation.
func forbidden(format string, args ...any) error {
	return s3err.APIError{
		Code: "AccessDenied", Description: fmt.Sprintf(format, args...), HTTPStatusCode: http.StatusForbidden,
	}
}

// notImplemented returns the error for a feature that the gateway does not support.
func notImplemented(format string, args ...any) error {
	return s3err.APIError{
		Code: "NotImplemented", Description: fmt.Sprintf(format, args...), HTTPStatusCode: http.StatusNotImplemented,
	}
}

// errBusy is AWS's reply to a CreateBucket that conflicts with a removal.
var errBusy = s3err.APIError{
	Code:           "OperationAborted",
	Description:    "The bucket is being removed. Please retry the request.",
	HTTPStatusCode: http.StatusConflict,
}

// subject identifies the target of a request, for use in errors.
type subject struct {
	bucket, key, version, upload string

	etag string // the condition of an entry of DeleteObjects, which policies see as s3:if-match
}

// apiError converts a store error to an S3 error. Clients retry after SlowDown and InternalError.
func apiError(err error, of subject) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[s3err.S3Error](err); ok {
		// Already an S3 error, from the body reader or from this package.
		return e
	}
	switch {
	case errors.Is(err, client.ErrNewCluster):
		return errNewCluster
	case errors.Is(err, bucket.ErrNoBucket):
		return s3err.GetBucketErr(s3err.ErrNoSuchBucket, of.bucket)
	case errors.Is(err, bucket.ErrBucketExists):
		return s3err.GetBucketErr(s3err.ErrBucketAlreadyExists, of.bucket)
	case errors.Is(err, bucket.ErrBusy):
		return errBusy
	case errors.Is(err, bucket.ErrNotOwned):
		return forbidden("%v", err)
	case errors.Is(err, bucket.ErrNotEmpty):
		return s3err.GetBucketErr(s3err.ErrBucketNotEmpty, of.bucket)
	case errors.Is(err, bucket.ErrNoKey):
		return s3err.GetAPIError(s3err.ErrNoSuchKey)
	case errors.Is(err, bucket.ErrNoVersion):
		return s3err.GetNoSuchVersionErr(of.key, of.version)
	case errors.Is(err, bucket.ErrMarker):
		return s3err.GetAPIError(s3err.ErrMethodNotAllowed)
	case errors.Is(err, bucket.ErrNoUpload):
		return s3err.GetNoSuchUploadErr(of.upload)
	case errors.Is(err, bucket.ErrCondition):
		return s3err.GetAPIError(s3err.ErrPreconditionFailed)
	case errors.Is(err, bucket.ErrLocked):
		return s3err.GetAPIError(s3err.ErrObjectLocked)
	case errors.Is(err, bucket.ErrPart):
		return s3err.GetAPIError(s3err.ErrInvalidPart)
	case errors.Is(err, bucket.ErrPartOrder):
		return s3err.GetAPIError(s3err.ErrInvalidPartOrder)
	case errors.Is(err, bucket.ErrSourceChanged):
		return errConcurrentChange
	case errors.Is(err, bucket.ErrPartTooSmall):
		return s3err.GetAPIError(s3err.ErrEntityTooSmall)
	case errors.Is(err, bucket.ErrKeyTooLong):
		return s3err.GetKeyTooLongErr(int64(len(of.key)), index.MaxLongKey)
	case errors.Is(err, index.ErrKey):
		return s3err.GetAPIError(s3err.ErrInvalidURI)
	case errors.Is(err, bucket.ErrTooLarge):
		return invalid("MetadataTooLarge", "%v", err)
	case errors.Is(err, bucket.ErrOlderGateway):
		return notImplemented("Cannot %v. Upgrade or stop that gateway, then retry.", err)
	case errors.Is(err, clock.ErrSkew), errors.Is(err, clock.ErrUnknown):
		return s3err.APIError{
			Code:           "ServiceUnavailable",
			Description:    fmt.Sprintf("Cannot %v. Retry once the clocks are synchronized; see zeph health.", err),
			HTTPStatusCode: http.StatusServiceUnavailable,
		}
	case errors.Is(err, bucket.ErrBodyTooLong),
		errors.Is(err, io.ErrUnexpectedEOF): // returned by the request body when the client's connection breaks
		return s3err.GetAPIError(s3err.ErrContentLengthMismatch)
	case errors.Is(err, client.ErrFull):
		return s3err.GetAPIError(s3err.ErrNoSpaceLeftOnDevice)
	case errors.Is(err, errors.ErrUnsupported):
		return s3err.GetAPIError(s3err.ErrNotImplemented)
	case errors.Is(err, client.ErrUnknown) && errors.Is(err, client.ErrTimeout):
		return s3err.APIError{
			Code:           "ServiceUnavailable",
			Description:    "The cluster did not confirm the write in time, but it may have happened. Please repeat the request.",
			HTTPStatusCode: http.StatusServiceUnavailable,
		}
	case errors.Is(err, client.ErrUnknown):
		return s3err.APIError{
			Code:           "InternalError",
			Description:    "The cluster did not confirm the write, which may have happened. Please repeat the request.",
			HTTPStatusCode: http.StatusInternalServerError,
		}
	case errors.Is(err, client.ErrTimeout), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled), errors.Is(err, client.ErrClosed):
		return s3err.APIError{
			Code:           "SlowDown",
			Description:    "The cluster did not respond in time. Please retry the request.",
			HTTPStatusCode: http.StatusServiceUnavailable,
		}
	}
	return err // versitygw logs it and responds with InternalError
}
