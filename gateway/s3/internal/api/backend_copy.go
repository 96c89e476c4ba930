package api

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/bucket"
)

// source returns the object that a copy reads, and checks the request's preconditions on it.
func (b *s3Backend) source(ctx context.Context, path, owner *string, cond backend.PreConditions) (subject, bucket.Object, error) {
	of, err := parseCopySource(text(path))
	if r := requestOf(ctx); r != nil {
		of, err = r.copySubject()
	}
	if err != nil {
		return subject{}, bucket.Object{}, err
	}
	if want := text(owner); want != "" {
		e, err := b.bucket(of.bucket)
		if err != nil {
			return of, bucket.Object{}, err
		}
		if e.Owner != want {
			return of, bucket.Object{}, s3err.GetAPIError(s3err.ErrAccessDenied)
		}
	}
	o, err := b.authorized(ctx, of)
	if err != nil {
		return of, o, err
	}
	return of, o, checkSource(&o, cond)
}

// CopyObject copies an object, or updates its metadata in place.
func (b *s3Backend) CopyObject(ctx context.Context, in s3response.CopyObjectInput) (s3response.CopyObjectOutput, error) {
	for attempt := 1; ; attempt++ {
		out, err := b.copyOnce(ctx, in)
		if attempt == selfCopyAttempts || !b.mayRepeatCopy(err) {
			return out, err
		}
		if err := b.request.rereadObjects(); err != nil {
			return out, err
		}
	}
}

// copyOnce is like CopyObject, but returns errConcurrentChange as soon as a selfCopy loses a race.
func (b *s3Backend) copyOnce(ctx context.Context, in s3response.CopyObjectInput) (s3response.CopyObjectOutput, error) {
	var none s3response.CopyObjectOutput
	to := subject{bucket: text(in.Bucket), key: text(in.Key)}
	onSource := sourceConditions(ctx, in.CopySourceIfMatch, in.CopySourceIfNoneMatch)
	from, src, err := b.source(ctx, in.CopySource, in.ExpectedSourceBucketOwner, onSource)
	if err != nil {
		return none, err
	}
	c, err := conditions(new(header(ctx, "If-Match")), new(header(ctx, "If-None-Match")))
	if err != nil {
		return none, err
	}
	target, err := b.bucket(to.bucket)
	if err != nil {
		return none, err
	}
	// The destination never has a version ID, so equality also means that the source is the current version.
	same := from == to
	replace := in.MetadataDirective == types.MetadataDirectiveReplace
	srcKey, err := b.unlock(ctx, from, &src, sourcePrefix)
	if err != nil {
		return none, err
	}
	if same && !replace && header(ctx, classHeader) == "" && !mayReencrypt(ctx, target) {
		return none, s3err.GetAPIError(s3err.ErrInvalidCopyDest)
	}

	o := bucket.Object{Key: to.key, Owner: caller(ctx), Headers: without(src.Headers, headerRedirect), Meta: src.Meta, Tags: src.Tags}
	if replace {
		if o.Meta, err = metadata(ctx, in.Metadata); err != nil {
			return none, err
		}
		o.Headers = headers(in.ContentType, in.ContentEncoding, in.ContentDisposition, in.ContentLanguage, in.CacheControl, in.Expires, in.WebsiteRedirectLocation)
	} else if redirect := text(in.WebsiteRedirectLocation); redirect != "" {
		o.Headers = with(o.Headers, headerRedirect, redirect)
	}
	if in.TaggingDirective == types.TaggingDirectiveReplace {
		o.Tags, err = parseTags(in.Tagging)
	} else {
		err = authorizeTagCopy(ctx, from, to, &src)
	}
	if err != nil {
		return none, err
	}
	if o.Extra, err = b.extra(ctx, to.bucket, in.ObjectLockMode, in.ObjectLockRetainUntilDate, in.ObjectLockLegalHoldStatus); err != nil {
		return none, err
	}
	// Clients copy an object onto itself to edit its metadata or restore a version, and such a copy must not leave an
	// encrypted object unencrypted. Fall back to SSE-S3, which is the default for every bucket on AWS.
	fallback := ""
	if srcKey != nil && from.bucket == to.bucket && from.key == to.key {
		fallback = modeS3
	}
	key, err := b.newKey(ctx, to, &o, fallback)
	if err != nil {
		return none, err
	}

	algorithm := algorithmOf(src.Checksums)
	if algorithm == "" {
		algorithm = defaultAlgorithm
	}
	wanted := text(&in.ChecksumAlgorithm)
	result := &s3response.CopyObjectResult{}
	out := s3response.CopyObjectOutput{CopyObjectResult: result}
	if from.version != "" || src.Version != "" {
		if out.CopySourceVersionId, err = b.versionID(from.bucket, src); err != nil {
			return none, err
		}
	}
	self := &selfCopy{of: to, source: src, onSource: onSource, onTarget: c}
	if same && target.Versioning == "" && (wanted == "" || wanted == algorithm) && key.sameAs(srcKey) {
		changed, err := b.describe(self, o)
		if err != nil {
			return none, err
		}
		result.ETag, result.LastModified = quoted(changed.ETag), lastModified(&changed)
		setChecksums(result, src.Checksums)
		key.report(ctx)
		return out, nil
	}
	if wanted != "" {
		algorithm = wanted
	}
	r, err := b.read(from, src, srcKey, 0, src.Size)
	if err != nil {
		return none, err
	}
	defer r.Close()
	writer := b
	if replacesSource(from, to, &src, target) {
		writer = b.guardedBy(self)
	}
	stored, err := writer.put(to, o, key, r, &struct{}{}, algorithm, &src.Size, c)
	if err != nil {
		return none, err
	}
	result.ETag, result.LastModified = quoted(stored.ETag), lastModified(&stored)
	setChecksums(result, stored.Checksums)
	out.VersionId = optionalText(stored.Version)
	key.report(ctx)
	return out, nil
}

// describe replaces an object's headers, metadata and tags without copying its data. Clients do this often, for example
// to set a file's modification time.
func (b *s3Backend) describe(self *selfCopy, o bucket.Object) (bucket.Object, error) {
	var changed bucket.Object
	err := b.edit(self.of, func(current *bucket.Object) error {
		if err := self.check(current); err != nil {
			return err
		}
		if err := b.store.CheckUnlocked(current, false); err != nil { // replacing Extra would drop the lock
			return err
		}
		previous := *current
		current.Headers, current.Meta, current.Tags, current.Owner = o.Headers, o.Meta, o.Tags, o.Owner
		current.Extra = keepEnvelope(o.Extra, current.Extra)
		if err := b.store.Date(current, &previous); err != nil {
			return err
		}
		changed = *current
		return nil
	})
	return changed, err
}

// UploadPartCopy stores a range of an object as a part of an upload.
func (b *s3Backend) UploadPartCopy(ctx context.Context, in *s3.UploadPartCopyInput) (s3response.CopyPartResult, error) {
	var none s3response.CopyPartResult
	to := subject{bucket: text(in.Bucket), key: text(in.Key), upload: text(in.UploadId)}
	from, src, err := b.source(ctx, in.CopySource, in.ExpectedSourceBucketOwner,
		sourceConditions(ctx, in.CopySourceIfMatch, in.CopySourceIfNoneMatch))
	if err != nil {
		return none, err
	}
	offset, length, err := backend.ParseCopySourceRange(src.Size, text(in.CopySourceRange))
	if err != nil {
		return none, err
	}
	length = min(length, src.Size-offset)
	srcKey, err := b.unlock(ctx, from, &src, sourcePrefix)
	if err != nil {
		return none, err
	}
	if err := b.checkSelfCopy(from, to, srcKey); err != nil {
		return none, err
	}
	target, err := b.bucket(to.bucket)
	if err != nil {
		return none, err
	}
	p := bucket.Part{Number: int(*in.PartNumber)}
	if replacesSource(from, to, &src, target) {
		p.Source = src.ETag
	}
	r, err := b.read(from, src, srcKey, offset, length)
	if err != nil {
		return none, err
	}
	defer r.Close()
	p, shown, err := b.putPart(ctx, to, p, r, &struct{}{}, &length, true)
	if err != nil {
		return none, err
	}
	out := s3response.CopyPartResult{ETag: quoted(p.ETag), LastModified: p.Modified, CopySourceVersionId: from.version}
	setChecksums(&out, shown)
	return out, nil
}
