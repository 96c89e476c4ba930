package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/bucket"
)

// The names of the headers that are stored with an object and returned with it. The names are persisted, so they must
// not change.
const (
	headerType        = "Content-Type"
	headerEncoding    = "Content-Encoding"
	headerDisposition = "Content-Disposition"
	headerLanguage    = "Content-Language"
	headerCache       = "Cache-Control"
	headerExpires     = "Expires"
	headerRedirect    = "x-amz-website-redirect-location"
)

// headers builds the map of headers to store with an object, omitting empty values. The parameters are in the same
// order as the header name constants, starting with headerType.
func headers(kind, encoding, disposition, language, cache, expires, redirect *string) map[string]string {
	h := map[string]string{}
	for name, value := range map[string]*string{
		headerType: kind, headerEncoding: encoding, headerDisposition: disposition, headerLanguage: language,
		headerCache: cache, headerExpires: expires, headerRedirect: redirect,
	} {
		if value != nil && *value != "" {
			h[name] = text(value)
		}
	}
	if e := contentEncoding(h); e != nil {
		h[headerEncoding] = *e
	} else {
		delete(h, headerEncoding)
	}
	return h
}

// contentEncoding returns an object's Content-Encoding with aws-chunked removed, or nil if no other encoding remains.
// aws-chunked describes only how the upload was framed, but earlier releases may have stored it with the object.
func contentEncoding(h map[string]string) *string {
	codings := slices.DeleteFunc(strings.Split(h[headerEncoding], ","), func(coding string) bool {
		return strings.EqualFold(strings.TrimSpace(coding), "aws-chunked")
	})
	return optionalText(strings.TrimSpace(strings.Join(codings, ",")))
}

// metadata returns the user metadata for a new object, merging the x-amz-meta-* values from the request's headers and
// its URL.
func metadata(ctx context.Context, inHeaders map[string]string) (map[string]string, error) {
	r := requestOf(ctx)
	if r == nil || r.meta == nil {
		return texts(inHeaders), nil
	}
	all := maps.Clone(r.meta)
	for name, value := range texts(inHeaders) {
		all["x-amz-meta-"+name] = value
	}
	return utils.ExtractMetadataFromFields(all)
}

// quoted returns an ETag in quotes, as S3 presents it.
func quoted(etag string) *string {
	return new(`"` + etag + `"`)
}

// PutObject stores an object.
func (b *s3Backend) PutObject(ctx context.Context, in s3response.PutObjectInput) (s3response.PutObjectOutput, error) {
	var none s3response.PutObjectOutput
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
	c, err := conditions(in.IfMatch, in.IfNoneMatch)
	if err != nil {
		return none, err
	}
	algorithm, err := uploadAlgorithm(ctx, &in)
	if err != nil {
		return none, err
	}
	key, err := b.newKey(ctx, of, &o, "")
	if err != nil {
		return none, err
	}
	stored, err := b.put(of, o, key, in.Body, &in, algorithm, in.ContentLength, c)
	if err != nil {
		return none, err
	}
	key.report(ctx)
	out := s3response.PutObjectOutput{ETag: *quoted(stored.ETag), VersionID: stored.Version, Size: &stored.Size}
	setChecksums(&out, stored.Checksums)
	return out, nil
}

// put stores an object whose data comes from a request body or from another object.
func (b *s3Backend) put(
	of subject, o bucket.Object, key *objectKey, r io.Reader, request any, algorithm string, length *int64,
	c bucket.Conditions,
) (bucket.Object, error) {
	body, err := newBody(r, request, algorithm)
	if err != nil {
		return bucket.Object{}, err
	}
	data, plain, err := key.encrypt(body, 0)
	if err != nil {
		return bucket.Object{}, err
	}
	o.MaxSize = key.storedSize(length)
	stored, err := b.store.Put(b.ctx, of.bucket, o, data, c, func(o *bucket.Object) error {
		plain.describe(&o.Size, &o.ETag)
		o.Checksums = key.sealChecksums(body.checksums())
		return checkLength(o.Size, length)
	})
	if err != nil {
		return bucket.Object{}, writeError(err, of, c)
	}
	stored.Checksums = body.checksums()
	return stored, nil
}

// versionID returns an object's version ID as S3 reports it, or nil if the bucket has never had versioning enabled.
func (b *s3Backend) versionID(name string, o bucket.Object) (*string, error) {
	if o.Version != "" {
		return &o.Version, nil
	}
	if e, err := b.bucket(name); err != nil || e.Versioning == "" {
		return nil, err
	}
	return new(nullVersion), nil
}

// nullVersion is the version ID of objects stored while versioning was off.
const nullVersion = "null"

// selected is the portion of an object that a request asks for.
type selected struct {
	bucket.Object
	version        *string // version ID for the response; see versionID
	offset, length int64
	contentRange   *string // Content-Range header; nil if the whole object is selected
	parts          *int32  // the object's part count, if the request asks for a single part
	sums           map[string]string
	key            *objectKey
}

// checkVersion rejects a malformed version ID.
func checkVersion(id string) error {
	for _, r := range id {
		if !(('0' <= r && r <= '9') || ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z')) {
			return s3err.GetInvalidArgumentErr(s3err.InvalidArgVersionId, id)
		}
	}
	return nil
}

// head returns a version of an object. For a delete marker it returns both the marker and an error.
func (b *s3Backend) head(of subject) (bucket.Object, error) {
	if err := checkVersion(of.version); err != nil {
		return bucket.Object{}, err
	}
	o, err := b.store.Head(b.ctx, of.bucket, of.key, of.version)
	return o, apiError(err, of)
}

// find returns the object version and byte range that a GET or HEAD request selects. For a delete marker it returns
// both the marker and an error.
func (b *s3Backend) find(
	ctx context.Context, of subject, match, noneMatch *string, ranges string, part *int32, sums bool,
) (*selected, error) {
	o, err := b.authorized(ctx, of)
	if err != nil {
		if o.Marker {
			return &selected{Object: o}, err
		}
		return nil, err
	}
	if err := checkRead(&o, readConditions(ctx, &o, match, noneMatch)); err != nil {
		describeUnmodified(ctx, &o, err)
		return nil, err
	}
	s := &selected{Object: o, length: o.Size}
	if s.version, err = b.versionID(of.bucket, o); err != nil {
		return nil, err
	}
	if !rangeApplies(header(ctx, "If-Range"), &o) {
		ranges = ""
	}
	var partSums map[string]string
	switch {
	case part != nil && o.Parts == 0:
		if *part > 1 {
			return nil, s3err.GetInvalidPartNumberRangeErr(1, *part)
		}
		if o.Size > 0 {
			s.contentRange = new(fmt.Sprintf("bytes 0-%d/%d", o.Size-1, o.Size))
		}
	case part != nil:
		if int(*part) > o.Parts {
			return nil, s3err.GetInvalidPartNumberRangeErr(int32(o.Parts), *part)
		}
		offset, p, err := b.store.PartOf(b.ctx, of.bucket, o, int(*part))
		if err != nil {
			return nil, apiError(err, of)
		}
		s.offset, s.length, s.parts = offset, p.Size, new(int32(o.Parts))
		if p.Size > 0 {
			s.contentRange = new(fmt.Sprintf("bytes %d-%d/%d", offset, offset+p.Size-1, o.Size))
		}
		partSums = p.Checksums
	default:
		offset, length, ok, err := backend.ParseObjectRange(o.Size, ranges)
		if err != nil {
			return nil, err
		}
		s.offset, s.length = offset, length
		if ok {
			s.contentRange = new(fmt.Sprintf("bytes %d-%d/%d", offset, offset+length-1, o.Size))
		}
	}
	if err := checkReadEncryption(ctx, &o); err != nil {
		return nil, err
	}
	if s.key, err = b.unlock(ctx, of, &o, customerPrefix); err != nil {
		return nil, err
	}
	switch {
	case sums && len(partSums) > 0:
		s.sums, err = b.openChecksums(of, s.key, with(partSums, checksumType, o.Checksums[checksumType]))
		if err != nil {
			return nil, err
		}
	case sums && s.length == o.Size: // the object's checksums are not valid for a range
		s.sums = o.Checksums
	}
	return s, nil
}

// optional returns a pointer to m's value for name, or nil if there is none.
func optional(m map[string]string, name string) *string {
	if value, ok := m[name]; ok {
		return &value
	}
	return nil
}

// HeadObject returns an object's metadata.
func (b *s3Backend) HeadObject(ctx context.Context, in *s3.HeadObjectInput) (*s3.HeadObjectOutput, error) {
	of := subject{bucket: text(in.Bucket), key: text(in.Key), version: text(in.VersionId)}
	s, err := b.find(ctx, of, in.IfMatch, in.IfNoneMatch, text(in.Range), in.PartNumber,
		in.ChecksumMode == types.ChecksumModeEnabled)
	if err != nil {
		if s == nil {
			return nil, err
		}
		return &s3.HeadObjectOutput{
			DeleteMarker: new(true), LastModified: lastModified(&s.Object), VersionId: new(versionOf(&s.Object)),
		}, err
	}
	d := shownDetails(ctx, of, &s.Object)
	out := &s3.HeadObjectOutput{
		AcceptRanges: new("bytes"), ContentLength: &s.length, ContentRange: s.contentRange, PartsCount: s.parts,
		ETag: quoted(s.ETag), LastModified: lastModified(&s.Object), VersionId: s.version,
		Metadata: s.Meta, TagCount: d.tagCount, StorageClass: classOf(&s.Object),
		ContentType: optional(s.Headers, headerType), ContentEncoding: contentEncoding(s.Headers),
		ContentDisposition: optional(s.Headers, headerDisposition), ContentLanguage: optional(s.Headers, headerLanguage),
		CacheControl: optional(s.Headers, headerCache), ExpiresString: optional(s.Headers, headerExpires),
		WebsiteRedirectLocation: optional(s.Headers, headerRedirect),
	}
	out.ObjectLockMode, out.ObjectLockRetainUntilDate, out.ObjectLockLegalHoldStatus = d.mode, d.until, d.hold
	setChecksums(out, s.sums)
	s.key.report(ctx)
	return out, nil
}

// GetObject returns an object's data and metadata.
func (b *s3Backend) GetObject(ctx context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	of := subject{bucket: text(in.Bucket), key: text(in.Key), version: text(in.VersionId)}
	s, err := b.find(ctx, of, in.IfMatch, in.IfNoneMatch, text(in.Range), in.PartNumber,
		in.ChecksumMode == types.ChecksumModeEnabled)
	if err != nil {
		if s == nil {
			return nil, err
		}
		return &s3.GetObjectOutput{
			DeleteMarker: new(true), LastModified: lastModified(&s.Object), VersionId: new(versionOf(&s.Object)),
		}, err
	}
	r, err := b.download(of, s)
	if err != nil {
		return nil, err
	}
	d := shownDetails(ctx, of, &s.Object)
	out := &s3.GetObjectOutput{
		Body:         r,
		AcceptRanges: new("bytes"), ContentLength: &s.length, ContentRange: s.contentRange, PartsCount: s.parts,
		ETag: quoted(s.ETag), LastModified: lastModified(&s.Object), VersionId: s.version,
		Metadata: s.Meta, TagCount: d.tagCount, StorageClass: classOf(&s.Object),
		ContentType: optional(s.Headers, headerType), ContentEncoding: contentEncoding(s.Headers),
		ContentDisposition: optional(s.Headers, headerDisposition), ContentLanguage: optional(s.Headers, headerLanguage),
		CacheControl: optional(s.Headers, headerCache), ExpiresString: optional(s.Headers, headerExpires),
		WebsiteRedirectLocation: optional(s.Headers, headerRedirect),
	}
	out.ObjectLockMode, out.ObjectLockRetainUntilDate, out.ObjectLockLegalHoldStatus = d.mode, d.until, d.hold
	setChecksums(out, s.sums)
	s.key.report(ctx)
	return out, nil
}

// GetObjectAttributes returns the ETag, size and checksum of an object. versitygw removes any attributes that the
// request did not ask for.
func (b *s3Backend) GetObjectAttributes(ctx context.Context, in *s3.GetObjectAttributesInput) (s3response.GetObjectAttributesResponse, error) {
	var none s3response.GetObjectAttributesResponse
	of := subject{bucket: text(in.Bucket), key: text(in.Key), version: text(in.VersionId)}
	o, err := b.authorized(ctx, of)
	if err != nil && o.Marker {
		return s3response.GetObjectAttributesResponse{DeleteMarker: new(true), VersionId: new(versionOf(&o))}, s3err.GetAPIError(s3err.ErrNoSuchKey)
	}
	if err != nil {
		return none, err
	}
	id, err := b.versionID(of.bucket, o)
	if err != nil {
		return none, err
	}
	key, err := b.unlock(ctx, of, &o, customerPrefix)
	if err != nil {
		return none, err
	}
	if r := requestOf(ctx); r != nil && o.Parts > 0 && r.wantsParts() {
		if r.parts, err = b.objectParts(of, o, key, text(in.PartNumberMarker), in.MaxParts); err != nil {
			return none, err
		}
	}
	out := s3response.GetObjectAttributesResponse{
		ETag: &o.ETag, ObjectSize: &o.Size, StorageClass: classOf(&o),
		LastModified: new(lastModified(&o).UTC()), VersionId: id, Checksum: &types.Checksum{},
	}
	setChecksums(out.Checksum, o.Checksums)
	return out, nil
}

// objectParts returns one page of a multipart object's parts. A nil limit selects the default.
func (b *s3Backend) objectParts(
	of subject, o bucket.Object, key *objectKey, marker string, limit *int32,
) (*objectParts, error) {
	page := &objectParts{PartsCount: o.Parts}
	page.MaxParts = int(*cmp.Or(limit, new(int32(partsPerPage))))
	if after := parseCount(marker); after != nil {
		page.PartNumberMarker = int(min(*after, maxParts))
	}
	last := min(o.Parts, page.PartNumberMarker+page.MaxParts)
	for number := page.PartNumberMarker + 1; number <= last; number++ {
		_, p, err := b.store.PartOf(b.ctx, of.bucket, o, number)
		if err == nil {
			p.Checksums, err = b.openChecksums(of, key, p.Checksums)
		}
		if err != nil {
			return nil, apiError(err, of)
		}
		shown := types.ObjectPart{PartNumber: new(int32(number)), Size: &p.Size}
		setChecksums(&shown, p.Checksums)
		page.Parts, page.NextPartNumberMarker = append(page.Parts, shown), number
	}
	page.IsTruncated = last < o.Parts
	return page, nil
}

// optionalText returns a pointer to s, or nil if s is empty.
func optionalText(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
