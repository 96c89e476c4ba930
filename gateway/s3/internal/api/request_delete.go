package api

import (
	"encoding/xml"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// maxDeletes is the largest number of entries in a DeleteObjects request.
const maxDeletes = 1000

// parseDeletes parses a DeleteObjects request body. versitygw drops Quiet and cannot parse the dates that SDKs send.
func parseDeletes(doc []byte) (objects []types.ObjectIdentifier, quiet bool, err error) {
	var parsed struct {
		Quiet  bool
		Object []struct{ Key, VersionId, ETag, LastModifiedTime, Size *string }
	}
	if doc, err = documentWithPlaceholders(doc); err != nil || xml.Unmarshal(doc, &parsed) != nil {
		return nil, false, s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	if len(parsed.Object) > maxDeletes {
		return nil, false, invalid("MalformedXML", "A request can delete at most %d objects.", maxDeletes)
	}
	for i, e := range parsed.Object {
		o := types.ObjectIdentifier{Key: e.Key, VersionId: e.VersionId, ETag: e.ETag}
		o.LastModifiedTime, o.Size = parseDate(text(e.LastModifiedTime)), parseCount(text(e.Size))
		badETag := e.ETag != nil && !isETag(*e.ETag)
		badTime := e.LastModifiedTime != nil && o.LastModifiedTime == nil
		badSize := e.Size != nil && o.Size == nil
		if text(e.Key) == "" || badETag || badTime || badSize {
			return nil, false, invalid("MalformedXML", "Object %d has no key or an invalid condition.", i+1)
		}
		*o.Key = withoutPlaceholders(*o.Key)
		if o.VersionId != nil {
			*o.VersionId = withoutPlaceholders(*o.VersionId)
		}
		objects = append(objects, o)
	}
	return objects, parsed.Quiet, nil
}

// deleteObjects deletes the entries that the caller may delete, and reports an error for each remaining entry.
func (r *request) deleteObjects() (*response, error) {
	objects, quiet, err := parseDeletes(r.BodyRaw())
	if err != nil {
		return nil, err
	}
	errs := make([]error, len(objects))
	var allowed []types.ObjectIdentifier
	for i, o := range objects {
		of := version(r.bucket, *o.Key, text(o.VersionId))
		conditional := of
		conditional.etag = text(o.ETag)
		errs[i] = r.authorize(conditional, r.op.action)
		if errs[i] == nil && (comparesETag(conditional.etag) || o.Size != nil || o.LastModifiedTime != nil) {
			errs[i] = r.authorizeRead(of)
		}
		if errs[i] == nil {
			allowed = append(allowed, o)
		}
	}
	result, err := r.backend.DeleteObjects(r.RequestCtx(), &s3.DeleteObjectsInput{
		Bucket: &r.bucket, Delete: &types.Delete{Objects: allowed},
	})
	result = utils.MergeDeleteObjectsResult(objects, errs, result)
	if quiet {
		result.Deleted = nil
	}
	return &response{Data: result}, err
}
