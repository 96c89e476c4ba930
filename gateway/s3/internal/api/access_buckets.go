package api

import (
	"context"
	"time"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3response"
)

// permitted wraps the backend so that ListBuckets returns the buckets that the caller's caps give access to. Without
// it, versitygw would list only the buckets that the caller created.
type permitted struct {
	*s3Backend
	access *access
}

// ListBuckets returns the buckets for which the caller's caps grant bucket-wide read or write access.
func (p *permitted) ListBuckets(ctx context.Context, in s3response.ListBucketsInput) (s3response.ListAllMyBucketsResult, error) {
	if in.IsAdmin || !isEntity(in.Owner) {
		return p.s3Backend.ListBuckets(ctx, in)
	}
	e, _, err := p.access.entity(in.Owner, time.Time{})
	if err != nil {
		return s3response.ListAllMyBucketsResult{}, err
	}
	in.IsAdmin = true
	limit := in.MaxBuckets
	var found []s3response.ListAllMyBucketsEntry
	for {
		page, err := p.s3Backend.ListBuckets(ctx, in)
		if err != nil {
			return page, err
		}
		for _, b := range page.Buckets.Bucket {
			if permits(e.osd, p.access.pool, auth.ListBucketAction, b.Name, "") || permits(e.osd, p.access.pool, auth.PutObjectAction, b.Name, "") {
				found = append(found, b)
			}
		}
		in.MaxBuckets = limit - int32(len(found))
		if page.ContinuationToken == "" || in.MaxBuckets <= 0 {
			page.Buckets.Bucket = found
			return page, nil
		}
		in.ContinuationToken = page.ContinuationToken
	}
}
