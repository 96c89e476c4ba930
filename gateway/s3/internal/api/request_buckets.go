package api

import (
	"bytes"
	"encoding/xml"

	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3response"
)

// noRegion is the location that "aws s3 mb" sends when no region is configured. versitygw rejects that location.
var noRegion = []byte("<LocationConstraint>aws-global</LocationConstraint>")

func (r *request) createBucket() (*response, error) {
	if err := r.chooseBucketACL(); err != nil {
		return nil, err
	}
	r.Request().SetBody(bytes.Replace(r.BodyRaw(), noRegion, nil, 1))
	// Unlike version 4, a version 2 signature names no region, so take the region from the requested
	// LocationConstraint.
	var config struct{ LocationConstraint string }
	if r.anyRegion && r.v2 && xml.Unmarshal(r.BodyRaw(), &config) == nil && config.LocationConstraint != "" {
		utils.ContextKeyRegion.Set(r, config.LocationConstraint)
	}
	return r.controller.CreateBucket(r)
}

// listBuckets lists buckets, adding support for filtering by region. All buckets are considered to be in the region
// that serves the request.
func (r *request) listBuckets() (*response, error) {
	res, err := r.controller.ListBuckets(r)
	if list, ok := res.Data.(s3response.ListAllMyBucketsResult); ok && r.Query("bucket-region", r.region) != r.region {
		list.Buckets.Bucket, list.ContinuationToken = nil, ""
		res.Data = list
	}
	return res, err
}

func (r *request) putVersioning() (*response, error) {
	var config struct{ MfaDelete string }
	if xml.Unmarshal(r.BodyRaw(), &config) == nil && config.MfaDelete != "" && config.MfaDelete != "Disabled" {
		return nil, notImplemented("MFA delete is not implemented. Use object lock to protect versions.")
	}
	return r.controller.PutBucketVersioning(r)
}
