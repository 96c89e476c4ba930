package api

import (
	"bytes"
	"encoding/xml"

	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/internal/textfile"
)

// noRegion is the location that "aws s3 mb" sends when no region is configured. versitygw rejects that location.
var noRegion = []byte("<LocationConstraint>aws-global</LocationConstraint>")

func (r *request) createBucket() (*response, error) {
	r.Request().SetBody(bytes.Replace(r.BodyRaw(), noRegion, nil, 1))
	// A version 2 signature names no region, so the bucket's location decides.
	var config struct{ LocationConstraint string }
	if r.anyRegion && r.signedV2() && xml.Unmarshal(r.BodyRaw(), &config) == nil && config.LocationConstraint != "" {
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

// putPolicy sets a bucket's policy. Clients send the user's file unchanged, so it may have a byte-order mark or
// non-breaking spaces.
func (r *request) putPolicy() (*response, error) {
	r.Request().SetBodyRaw(bytes.Clone(textfile.Decode(r.BodyRaw())))
	return by(ctl.PutBucketPolicy)(r)
}

// getPolicy returns the policy as the client sent it, whereas the backend's GetBucketPolicy returns the enforced
// policy.
func (r *request) getPolicy() (*response, error) {
	if err := r.authorize(r.backend, r.subject(), r.op.action); err != nil {
		return nil, err
	}
	doc, err := r.backend.get(r.bucket, settingPolicy, s3err.ErrNoSuchBucketPolicy)
	return &response{Data: doc}, err
}
