package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/bucket"
)

const (
	maxParts     = 10000 // per upload
	partsPerPage = 1000  // per response, unless the request asks for fewer
)

// CreateMultipartUpload starts a multipart upload.
func (b *s3Backend) CreateMultipartUpload(ctx context.Context, in s3response.CreateMultipartUploadInput) (s3response.InitiateMultipartUploadResult, error) {
	var none s3response.InitiateMultipartUploadResult
	of := subject{bucket: text(in.Bucket), key: text(in.Key)}
	tags, err := parseTags(in.Tagging)
	if err != nil {
		return none, err
	}
	o := bucket.Object{
		Key: of.key, Owner: caller(ctx), Tags: tags,
		Headers: headers(in.ContentType, in.ContentEncoding, in.ContentDisposition, in.ContentLanguage, in.CacheControl, in.Expires, in.WebsiteRedirectLocation),
	}
	if o.Meta, err = metadata(ctx, in.Metadata); err != nil {
		return none, err
	}
	if o.Extra, err = b.extra(ctx, of.bucket, in.ObjectLockMode, in.ObjectLockRetainUntilDate, in.ObjectLockLegalHoldStatus); err != nil {
		return none, err
	}
	// Record the algorithm now. The checksum value is filled in when the upload completes.
	if in.ChecksumAlgorithm != "" {
		o.Checksums = map[string]string{text(&in.ChecksumAlgorithm): "", checksumType: text(&in.ChecksumType)}
	}
	key, err := b.newKey(ctx, of, &o, "")
	if err != nil {
		return none, err
	}
	if r := requestOf(ctx); r != nil {
		o.Extra = with(o.Extra, extraCreation, r.creationValues())
	}
	u, err := b.store.Begin(b.ctx, of.bucket, o)
	if err != nil {
		return none, apiError(err, of)
	}
	key.report(ctx)
	return s3response.InitiateMultipartUploadResult{Bucket: of.bucket, Key: of.key, UploadId: u.ID}, nil
}

// UploadPart stores a part of an upload.
func (b *s3Backend) UploadPart(ctx context.Context, in *s3.UploadPartInput) (*s3.UploadPartOutput, error) {
	of := subject{bucket: text(in.Bucket), key: text(in.Key), upload: text(in.UploadId)}
	p, shown, err := b.putPart(ctx, of, bucket.Part{Number: int(*in.PartNumber)}, in.Body, in, in.ContentLength, false)
	if err != nil {
		return nil, err
	}
	out := &s3.UploadPartOutput{ETag: quoted(p.ETag)}
	setChecksums(out, shown)
	return out, nil
}

// putPart stores a part of a multipart upload. It returns the part and the checksum to include in the response. If
// copied is set (UploadPartCopy), the client is not required to supply a checksum.
func (b *s3Backend) putPart(
	ctx context.Context, of subject, p bucket.Part, r io.Reader, request any, length *int64, copied bool,
) (bucket.Part, map[string]string, error) {
	var none bucket.Part
	u, err := b.store.Upload(b.ctx, of.bucket, of.key, of.upload)
	if err != nil {
		return none, nil, apiError(err, of)
	}
	key, err := b.uploadKey(ctx, of, &u.Object, true)
	if err != nil {
		return none, nil, err
	}
	wanted := algorithmOf(u.Checksums)
	stored := wanted
	if stored == "" {
		stored = defaultAlgorithm
	}
	read, err := newBody(r, request, stored)
	if err != nil {
		return none, nil, err
	}
	if wanted != "" && !copied {
		if !read.chosen && u.Checksums[checksumType] == string(types.ChecksumTypeComposite) {
			return none, nil, s3err.GetChecksumTypeMismatchErr(types.ChecksumAlgorithm(wanted), "null")
		}
		if read.chosen && read.algorithm != wanted {
			return none, nil, s3err.GetChecksumTypeMismatchErr(types.ChecksumAlgorithm(wanted), types.ChecksumAlgorithm(read.algorithm))
		}
	}
	kept := read // the reader whose checksum is stored
	if read.algorithm != stored {
		if kept, err = newBody(read, &struct{}{}, stored); err != nil {
			return none, nil, err
		}
	}
	data, plain, err := key.encrypt(kept, p.Number)
	if err != nil {
		return none, nil, err
	}
	p.MaxSize = key.storedSize(length)
	p, err = b.store.PutPart(b.ctx, of.bucket, of.key, of.upload, p, data, func(p *bucket.Part) error {
		plain.describe(&p.Size, &p.ETag)
		p.Checksums = key.sealChecksums(map[string]string{stored: kept.sum()})
		return checkLength(p.Size, length)
	})
	if err != nil {
		return none, nil, apiError(err, of)
	}
	key.report(ctx)
	if read.chosen || wanted != "" {
		return p, map[string]string{read.algorithm: read.sum()}, nil
	}
	return p, nil, nil
}

// CompleteMultipartUpload assembles the parts of an upload into an object.
func (b *s3Backend) CompleteMultipartUpload(ctx context.Context, in *s3.CompleteMultipartUploadInput) (s3response.CompleteMultipartUploadResult, string, error) {
	var none s3response.CompleteMultipartUploadResult
	of := subject{bucket: text(in.Bucket), key: text(in.Key), upload: text(in.UploadId)}
	if in.MultipartUpload == nil || len(in.MultipartUpload.Parts) == 0 {
		return none, "", s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	c, err := conditions(in.IfMatch, in.IfNoneMatch)
	if err != nil {
		return none, "", err
	}
	parts, err := completedParts(in.MultipartUpload.Parts)
	if err != nil {
		return none, "", err
	}
	done := &completion{request: in}
	done.upload, err = b.store.Upload(b.ctx, of.bucket, of.key, of.upload)
	switch {
	// The request may be a retry for an upload that has already completed, in which case store.Complete returns the
	// object.
	case errors.Is(err, bucket.ErrNoUpload):
		done = nil
	case err != nil:
		return none, "", apiError(err, of)
	default:
		if err := done.checkType(); err != nil {
			return none, "", err
		}
		if done.key, err = b.uploadKey(ctx, of, &done.upload.Object, done.hasChecksums()); err != nil {
			return none, "", err
		}
		if err := b.checkUpload(of.bucket, done.upload, done.key); err != nil {
			return none, "", err
		}
	}
	o, err := b.store.Complete(b.ctx, of.bucket, of.key, of.upload, parts, c, func(o *bucket.Object, parts []bucket.Part) error {
		if done == nil {
			return bucket.ErrNoUpload
		}
		parts, err := b.openParts(of, done.key, parts)
		if err != nil {
			return err
		}
		sums, err := done.checksums(parts)
		o.Checksums, o.Extra = done.key.sealChecksums(sums), without(o.Extra, extraCreation)
		return err
	})
	if errors.Is(err, bucket.ErrPart) {
		return none, "", b.wrongPart(of, parts)
	}
	if err != nil {
		return none, "", writeError(err, of, c)
	}
	key, err := b.uploadKey(ctx, of, &o, false)
	if err == nil {
		o.Checksums, err = b.openChecksums(of, key, o.Checksums)
	}
	if err != nil {
		return none, "", err
	}
	if done == nil && !describes(in, &o) {
		return none, "", apiError(bucket.ErrNoUpload, of)
	}
	key.report(ctx)
	out := s3response.CompleteMultipartUploadResult{Bucket: &of.bucket, Key: &of.key, ETag: quoted(o.ETag)}
	setChecksums(&out, o.Checksums)
	return out, o.Version, nil
}

// describes reports whether an object has the size and checksum that a repeated completion request expects.
func describes(in *s3.CompleteMultipartUploadInput, o *bucket.Object) bool {
	algorithm, sum, _ := givenChecksum(in)
	has := o.Checksums[algorithm]
	// An object has no readable checksums if the request omits its SSE-C key.
	return (in.MpuObjectSize == nil || *in.MpuObjectSize == o.Size) &&
		(algorithm == "" || o.Checksums == nil || has == sum || has == fmt.Sprintf("%s-%d", sum, o.Parts))
}

// wrongPart returns the error for the first listed part that was not uploaded, or was uploaded with a different ETag.
func (b *s3Backend) wrongPart(of subject, list []bucket.Part) error {
	found, err := b.store.Parts(b.ctx, of.bucket, of.key, of.upload, 0, maxParts)
	if err != nil {
		return apiError(err, of)
	}
	etags := map[int]string{}
	for _, p := range found {
		etags[p.Number] = p.ETag
	}
	for _, p := range list {
		if etag, ok := etags[p.Number]; !ok || etag != p.ETag {
			return s3err.GetInvalidPartErr(of.upload, int32(p.Number), p.ETag)
		}
	}
	return s3err.GetAPIError(s3err.ErrInvalidPart)
}

// completedParts returns the parts that a request lists.
func completedParts(list []types.CompletedPart) ([]bucket.Part, error) {
	parts := make([]bucket.Part, len(list))
	last := 0
	for i, p := range list {
		if p.PartNumber == nil || p.ETag == nil {
			return nil, s3err.GetAPIError(s3err.ErrMalformedXML)
		}
		n := int(*p.PartNumber)
		if n < 1 {
			return nil, s3err.GetInvalidArgumentErr(s3err.InvalidArgCompleteMpPartNumber, strconv.Itoa(n))
		}
		if n <= last {
			return nil, s3err.GetAPIError(s3err.ErrInvalidPartOrder)
		}
		last = n
		parts[i] = bucket.Part{Number: n, ETag: strings.Trim(text(p.ETag), `"`)}
	}
	return parts, nil
}

// completion verifies the checksums of an upload that is being completed.
type completion struct {
	upload  *bucket.Upload
	request *s3.CompleteMultipartUploadInput
	key     *objectKey
}

// hasChecksums reports whether the upload or the request involves checksums. As on AWS, completing an SSE-C upload
// requires its key only in that case.
func (c *completion) hasChecksums() bool {
	has := func(request any) bool {
		algorithm, _, _ := givenChecksum(request)
		return algorithm != ""
	}
	return algorithmOf(c.upload.Checksums) != "" || has(c.request) ||
		slices.ContainsFunc(c.request.MultipartUpload.Parts, func(p types.CompletedPart) bool { return has(&p) })
}

// checkType rejects a request whose checksum type differs from the upload's.
func (c *completion) checkType() error {
	has := types.ChecksumType(c.upload.Checksums[checksumType])
	if want := c.request.ChecksumType; want == "" || want == has {
		return nil
	}
	if has == "" {
		has = "null"
	}
	return s3err.GetChecksumTypeMismatchOnMpErr(has)
}

// checksums returns the object's checksums after verifying them against the request.
func (c *completion) checksums(parts []bucket.Part) (map[string]string, error) {
	wanted, kind := algorithmOf(c.upload.Checksums), types.ChecksumType(c.upload.Checksums[checksumType])
	algorithm := wanted
	if algorithm == "" {
		algorithm, kind = defaultAlgorithm, types.ChecksumTypeFullObject
	}
	var total int64
	sums, sizes := make([]string, len(parts)), make([]int64, len(parts))
	for i, p := range parts {
		if err := c.checkPart(p, c.request.MultipartUpload.Parts[i], wanted, kind); err != nil {
			return nil, err
		}
		sums[i], sizes[i] = p.Checksums[algorithm], p.Size
		total += p.Size
	}
	if want := c.request.MpuObjectSize; want != nil && *want != total {
		return nil, s3err.GetIncorrectMpObjectSizeErr(total, *want)
	}
	if c.key.locked() { // without the SSE-C key, the parts' checksums cannot be decrypted
		return nil, nil
	}
	all, err := combined(algorithm, kind, sums, sizes)
	if err != nil {
		return nil, err
	}
	if given, sum, _ := givenChecksum(c.request); given != "" {
		if given != algorithm {
			return nil, invalid("InvalidRequest", "The %s checksum cannot be verified, because the upload was not created "+
				"with that algorithm.", strings.ToLower(given))
		}
		if kind == types.ChecksumTypeComposite && !strings.Contains(sum, "-") {
			sum = fmt.Sprintf("%s-%d", sum, len(parts))
		}
		if sum != all[algorithm] {
			return nil, s3err.GetChecksumBadDigestErr(types.ChecksumAlgorithm(algorithm))
		}
	}
	return all, nil
}

// checkPart compares a part's checksum with the one in the request. The request may omit it unless the object's
// checksum is a composite of the parts' checksums.
func (c *completion) checkPart(p bucket.Part, asked types.CompletedPart, wanted string, kind types.ChecksumType) error {
	given, sum, more := givenChecksum(&asked)
	switch {
	case more:
		return s3err.GetInvalidArgumentErr(s3err.InvalidArgChecksumPart, sum)
	case given == "" && kind == types.ChecksumTypeComposite:
		return invalid("InvalidRequest", "The upload was created using a %s checksum. The complete request must include the checksum for each part. "+
			"It was missing for part %d in the request.", strings.ToLower(wanted), p.Number)
	case given == "":
		return nil
	case wanted == "":
		return s3err.GetInvalidPartErr(c.upload.ID, int32(p.Number), p.ETag)
	case !utils.IsValidChecksum(sum, types.ChecksumAlgorithm(given)):
		return s3err.GetInvalidArgumentErr(s3err.InvalidArgChecksumPart, sum)
	case given != wanted:
		return invalid("BadDigest", "The %s you specified for part %d did not match what we received.", strings.ToLower(given), p.Number)
	case sum != p.Checksums[wanted]:
		return s3err.GetInvalidPartErr(c.upload.ID, int32(p.Number), p.ETag)
	}
	return nil
}

// AbortMultipartUpload aborts an upload and removes its parts.
func (b *s3Backend) AbortMultipartUpload(ctx context.Context, in *s3.AbortMultipartUploadInput) error {
	of := subject{bucket: text(in.Bucket), key: text(in.Key), upload: text(in.UploadId)}
	if want := dateHeader(ctx, "x-amz-if-match-initiated-time"); want != nil {
		// This check needs no transaction, because an upload's initiation time never changes.
		u, err := b.store.Upload(b.ctx, of.bucket, of.key, of.upload)
		if err != nil {
			return apiError(err, of)
		}
		if u.Begun.Unix() != want.Unix() {
			return s3err.GetPreconditionFailedErr(s3err.ConditionIfMatchInitiatedTime)
		}
	}
	return apiError(b.store.Abort(b.ctx, of.bucket, of.key, of.upload), of)
}

// ListMultipartUploads lists the uploads in progress.
func (b *s3Backend) ListMultipartUploads(ctx context.Context, in *s3.ListMultipartUploadsInput) (s3response.ListMultipartUploadsResult, error) {
	var none s3response.ListMultipartUploadsResult
	name := text(in.Bucket)
	e, err := b.bucket(name)
	if err != nil {
		return none, err
	}
	encoding, encode := encoder(ctx)
	opt := bucket.ListOptions{
		Prefix: text(in.Prefix), Delimiter: text(in.Delimiter), After: text(in.KeyMarker), AfterID: text(in.UploadIdMarker), Limit: int(*in.MaxUploads),
	}
	var uploads []bucket.Upload
	page := &bucket.Page{}
	if opt.Limit > 0 {
		var err error
		if uploads, page, err = b.store.Uploads(b.ctx, name, opt); err != nil {
			return none, apiError(err, subject{bucket: name})
		}
	}
	out := s3response.ListMultipartUploadsResult{
		Bucket: name, Prefix: *encode(opt.Prefix), Delimiter: *encode(opt.Delimiter), KeyMarker: *encode(opt.After), UploadIDMarker: opt.AfterID,
		MaxUploads: opt.Limit, IsTruncated: page.More, EncodingType: string(encoding),
	}
	if page.More {
		out.NextKeyMarker, out.NextUploadIDMarker = *encode(page.Next), page.NextAfter
	}
	for _, p := range page.Prefixes {
		out.CommonPrefixes = append(out.CommonPrefixes, s3response.CommonPrefix{Prefix: *encode(p)})
	}
	for _, u := range uploads {
		owner := ownerOf(e, &u.Object)
		out.Uploads = append(out.Uploads, s3response.Upload{
			Key: *encode(u.Key), UploadID: u.ID, Initiated: u.Begun, StorageClass: classOf(&u.Object),
			Owner:             s3response.Owner{ID: owner, DisplayName: owner},
			Initiator:         s3response.Initiator{ID: u.Owner, DisplayName: u.Owner},
			ChecksumAlgorithm: types.ChecksumAlgorithm(algorithmOf(u.Checksums)), ChecksumType: types.ChecksumType(u.Checksums[checksumType]),
		})
	}
	return out, nil
}

// ListParts lists the parts of an upload.
func (b *s3Backend) ListParts(ctx context.Context, in *s3.ListPartsInput) (s3response.ListPartsResult, error) {
	var none s3response.ListPartsResult
	of := subject{bucket: text(in.Bucket), key: text(in.Key), upload: text(in.UploadId)}
	after := 0
	if marker := text(in.PartNumberMarker); marker != "" {
		var err error
		if after, err = strconv.Atoi(marker); err != nil {
			return none, s3err.GetInvalidArgMaxLimiter("part-number-marker", marker)
		}
	}
	u, err := b.store.Upload(b.ctx, of.bucket, of.key, of.upload)
	if err != nil {
		return none, apiError(err, of)
	}
	key, err := b.uploadKey(ctx, of, &u.Object, false)
	if err != nil {
		return none, err
	}
	limit := int(*in.MaxParts)
	// Fetch one extra part to find out whether the list is truncated.
	parts, err := b.store.Parts(b.ctx, of.bucket, of.key, of.upload, after, limit+1)
	if err == nil {
		parts, err = b.openParts(of, key, parts)
	}
	if err != nil {
		return none, apiError(err, of)
	}
	e, err := b.bucket(of.bucket)
	if err != nil {
		return none, err
	}
	owner := ownerOf(e, &u.Object)
	out := s3response.ListPartsResult{
		Bucket: of.bucket, Key: of.key, UploadID: of.upload, PartNumberMarker: after, MaxParts: limit, StorageClass: classOf(&u.Object),
		Owner:     s3response.Owner{ID: owner, DisplayName: owner},
		Initiator: s3response.Initiator{ID: u.Owner, DisplayName: u.Owner}, IsTruncated: len(parts) > limit,
		ChecksumAlgorithm: "null", ChecksumType: "null",
	}
	algorithm := algorithmOf(u.Checksums)
	if algorithm != "" {
		out.ChecksumAlgorithm, out.ChecksumType = types.ChecksumAlgorithm(algorithm), types.ChecksumType(u.Checksums[checksumType])
	}
	for _, p := range parts[:min(limit, len(parts))] {
		shown := s3response.Part{PartNumber: p.Number, ETag: *quoted(p.ETag), Size: p.Size, LastModified: p.Modified}
		if algorithm != "" {
			setChecksums(&shown, p.Checksums)
		}
		out.Parts = append(out.Parts, shown)
		out.NextPartNumberMarker = p.Number
	}
	return out, nil
}
