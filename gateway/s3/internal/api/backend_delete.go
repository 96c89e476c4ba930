package api

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/bucket"
)

// deletion is the removal of one object or version.
type deletion struct {
	subject
	want   backend.ObjectDeletePreconditions
	bypass bool // overrides retention in governance mode
}

func newDeletion(ctx context.Context, name *string, o types.ObjectIdentifier) deletion {
	d := deletion{subject: subject{bucket: text(name), key: text(o.Key), version: text(o.VersionId)}}
	d.want.IfMatch = optionalText(strings.Trim(text(o.ETag), `"`))
	d.want.IfMatchLastModTime, d.want.IfMatchSize = o.LastModifiedTime, o.Size
	d.bypass = d.version != "" && mayBypass(ctx, d.subject)
	return d
}

// check returns an error if the version to delete fails the request's preconditions. It runs as part of the atomic index
// update, so no other request can replace the version between the check and the deletion.
func (d *deletion) check(o bucket.Object) error {
	want := d.want
	if want == (backend.ObjectDeletePreconditions{}) {
		return nil
	}
	if d.version == "" && o.Marker { // the current version is a delete marker, which matches no precondition
		return s3err.GetPreconditionFailedErr(s3err.ConditionIfMatch)
	}
	if text(want.IfMatch) == "*" {
		want.IfMatch = nil
	}
	return backend.EvaluateObjectDeletePreconditions(o.ETag, *lastModified(&o), o.Size, want)
}

// delete removes an object or a version of it, or adds a delete marker. It succeeds if there is no such object.
func (b *s3Backend) delete(d deletion) (*s3.DeleteObjectOutput, error) {
	err := checkVersion(d.version)
	if err != nil {
		return nil, err
	}
	var o bucket.Object
	if d.version == "" && d.want == (backend.ObjectDeletePreconditions{}) {
		o, err = b.store.Delete(b.ctx, d.bucket, d.key, "", bucket.Conditions{})
	} else {
		err = b.whileAuthorized(d.subject, func(check func(bucket.Object) error) (err error) {
			o, err = b.store.DeleteWith(b.ctx, d.bucket, d.key, d.version, bucket.DeleteOptions{
				Bypass: d.bypass, If: func(o bucket.Object) error { return cmp.Or(check(o), d.check(o)) },
			})
			return err
		})
	}
	switch {
	case err != nil && !isMissing(err):
		return nil, apiError(err, d.subject)
	case d.version != "": // report the requested version ID, and whether that version was a delete marker
		return &s3.DeleteObjectOutput{DeleteMarker: &o.Marker, VersionId: &d.version}, nil
	case o.Marker:
		return &s3.DeleteObjectOutput{DeleteMarker: new(true), VersionId: new(versionOf(&o))}, nil
	}
	return &s3.DeleteObjectOutput{}, nil
}

// DeleteObject deletes one object.
func (b *s3Backend) DeleteObject(ctx context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	return b.delete(newDeletion(ctx, in.Bucket, types.ObjectIdentifier{
		Key: in.Key, VersionId: in.VersionId, ETag: in.IfMatch, Size: in.IfMatchSize,
		LastModifiedTime: dateHeader(ctx, "x-amz-if-match-last-modified-time"),
	}))
}

// isMissing reports whether an error means that there is nothing to delete.
func isMissing(err error) bool {
	return errors.Is(err, bucket.ErrNoKey) || errors.Is(err, bucket.ErrNoVersion)
}

// deletesAtOnce is how many objects of one request are deleted concurrently.
const deletesAtOnce = 32

// DeleteObjects deletes up to 1000 objects. Each succeeds or fails independently.
func (b *s3Backend) DeleteObjects(ctx context.Context, in *s3.DeleteObjectsInput) (s3response.DeleteResult, error) {
	type result struct {
		out *s3.DeleteObjectOutput
		err error
	}
	results := make([]result, len(in.Delete.Objects))
	// Build the deletions before starting the goroutines, because the request is not safe for concurrent use.
	deletions := make([]deletion, len(results))
	for i, o := range in.Delete.Objects {
		deletions[i] = newDeletion(ctx, in.Bucket, o)
	}
	inParallel(len(results), deletesAtOnce, func(i int) { results[i].out, results[i].err = b.delete(deletions[i]) })
	var all s3response.DeleteResult
	for i, r := range results {
		o := in.Delete.Objects[i]
		if r.err != nil {
			all.Error = append(all.Error, s3err.ObjectDeleteError(o.Key, o.VersionId, r.err))
			continue
		}
		d := types.DeletedObject{Key: o.Key, VersionId: o.VersionId, DeleteMarker: r.out.DeleteMarker}
		if d.DeleteMarker != nil && *d.DeleteMarker {
			d.DeleteMarkerVersionId = r.out.VersionId
		}
		all.Deleted = append(all.Deleted, d)
	}
	return all, nil
}

// inParallel calls f for 0 to n-1, with at most limit calls running at once, and waits for all of them.
func inParallel(n, limit int, f func(i int)) {
	var wg sync.WaitGroup
	free := make(chan struct{}, limit)
	for i := range n {
		free <- struct{}{}
		wg.Go(func() {
			defer func() { <-free }()
			f(i)
		})
	}
	wg.Wait()
}
