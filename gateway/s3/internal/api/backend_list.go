package api

import (
	"context"
	"encoding/base64"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/bucket"
)

// encoder returns the function that encodes keys in a listing. Most clients ask for URL encoding, because XML cannot
// represent every character.
func encoder(ctx context.Context) (types.EncodingType, func(string) *string) {
	if query(ctx, "encoding-type") != string(types.EncodingTypeUrl) {
		return "", func(s string) *string { return &s }
	}
	return types.EncodingTypeUrl, func(s string) *string {
		return new(keyEscapes.Replace(url.QueryEscape(s)))
	}
}

// keyEscapes adjusts Go's query escaping for listings. Every URL decoder understands %20, but only some understand "+".
var keyEscapes = strings.NewReplacer("%2F", "/", "+", "%20")

// tokenPrefix marks encoded continuation tokens.
const tokenPrefix = "base64:"

// token converts a key to a continuation token. Clients send tokens back verbatim, so the key itself can serve as the
// token, and is base64-encoded only if XML cannot represent it.
func token(key string) string {
	plain := utf8.ValidString(key) && !strings.HasPrefix(key, tokenPrefix) &&
		!strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r == utf8.RuneError || r == 0xfffe || r == 0xffff })
	if plain {
		return key
	}
	return tokenPrefix + base64.RawURLEncoding.EncodeToString([]byte(key))
}

// untoken converts a continuation token back to a key.
func untoken(t string) string {
	if encoded, ok := strings.CutPrefix(t, tokenPrefix); ok {
		if key, err := base64.RawURLEncoding.DecodeString(encoded); err == nil {
			return string(key)
		}
	}
	return strings.Clone(t)
}

// listing holds what ListObjects and ListObjectsV2 have in common.
type listing struct {
	objects   []s3response.Object
	prefixes  []types.CommonPrefix
	truncated bool
	next      string
}

// list lists the current versions of objects.
func (b *s3Backend) list(name string, opt bucket.ListOptions, encode func(string) *string, owners bool) (*listing, error) {
	e, err := b.bucket(name)
	if err != nil {
		return nil, err
	}
	l := &listing{}
	if opt.Limit == 0 {
		return l, nil
	}
	page, err := b.store.List(b.ctx, name, opt)
	if err != nil {
		return nil, apiError(err, subject{bucket: name})
	}
	for _, o := range page.Objects {
		shown := s3response.Object{
			Key: encode(o.Key), ETag: quoted(o.ETag), Size: &o.Size, LastModified: lastModified(&o),
			StorageClass: types.ObjectStorageClass(classOf(&o)),
		}
		shown.ChecksumAlgorithm, shown.ChecksumType = shownAlgorithm(o)
		if owners {
			shown.Owner = shownOwner(e, &o)
		}
		l.objects = append(l.objects, shown)
	}
	l.prefixes = commonPrefixes(page, encode)
	l.truncated, l.next = page.More, page.Next
	return l, nil
}

// shownAlgorithm returns an object's checksum algorithm and checksum type in the form used by listings.
func shownAlgorithm(o bucket.Object) ([]types.ChecksumAlgorithm, types.ChecksumType) {
	a := algorithmOf(o.Checksums)
	if a == "" {
		return nil, ""
	}
	return []types.ChecksumAlgorithm{types.ChecksumAlgorithm(a)}, types.ChecksumType(o.Checksums[checksumType])
}

// commonPrefixes returns the common prefixes of a page.
func commonPrefixes(page *bucket.Page, encode func(string) *string) []types.CommonPrefix {
	var all []types.CommonPrefix
	for _, p := range page.Prefixes {
		all = append(all, types.CommonPrefix{Prefix: encode(p)})
	}
	return all
}

// ListObjects lists objects. The next page starts after a marker, which is a key.
func (b *s3Backend) ListObjects(ctx context.Context, in *s3.ListObjectsInput) (s3response.ListObjectsResult, error) {
	name := text(in.Bucket)
	encoding, encode := encoder(ctx)
	opt := bucket.ListOptions{Prefix: text(in.Prefix), Delimiter: text(in.Delimiter), After: text(in.Marker), Limit: int(*in.MaxKeys)}
	l, err := b.list(name, opt, encode, true)
	if err != nil {
		return s3response.ListObjectsResult{}, err
	}
	out := s3response.ListObjectsResult{
		Name: &name, Prefix: encode(opt.Prefix), Delimiter: optionalText(*encode(opt.Delimiter)), MaxKeys: in.MaxKeys,
		Marker:   encode(opt.After),
		Contents: l.objects, CommonPrefixes: l.prefixes, IsTruncated: &l.truncated, EncodingType: encoding,
	}
	if l.truncated {
		out.NextMarker = encode(l.next)
	}
	return out, nil
}

// ListObjectsV2 lists objects. The next page starts after a continuation token.
func (b *s3Backend) ListObjectsV2(ctx context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	name := text(in.Bucket)
	encoding, encode := encoder(ctx)
	start, from := text(in.StartAfter), text(in.ContinuationToken)
	opt := bucket.ListOptions{Prefix: text(in.Prefix), Delimiter: text(in.Delimiter), After: max(start, untoken(from)), Limit: int(*in.MaxKeys)}
	l, err := b.list(name, opt, encode, in.FetchOwner != nil && *in.FetchOwner)
	if err != nil {
		return s3response.ListObjectsV2Result{}, err
	}
	out := s3response.ListObjectsV2Result{
		Name: &name, Prefix: encode(opt.Prefix), Delimiter: optionalText(*encode(opt.Delimiter)), MaxKeys: in.MaxKeys,
		StartAfter: optionalText(*encode(start)),
		Contents:   l.objects, CommonPrefixes: l.prefixes, KeyCount: new(int32(len(l.objects) + len(l.prefixes))),
		IsTruncated: &l.truncated, EncodingType: encoding,
	}
	if r := requestOf(ctx); r != nil && r.has("continuation-token") { // S3 echoes even an empty token
		out.ContinuationToken = &from
	}
	if l.truncated {
		out.NextContinuationToken = new(token(l.next))
	}
	return out, nil
}

// ListObjectVersions lists all versions, the newest of each key first.
func (b *s3Backend) ListObjectVersions(ctx context.Context, in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	var none s3response.ListVersionsResult
	name := text(in.Bucket)
	e, err := b.bucket(name)
	if err != nil {
		return none, err
	}
	encoding, encode := encoder(ctx)
	opt := bucket.ListOptions{
		Prefix: text(in.Prefix), Delimiter: text(in.Delimiter), After: text(in.KeyMarker), AfterID: text(in.VersionIdMarker), Limit: int(*in.MaxKeys),
	}
	if opt.After == "" && opt.AfterID != "" {
		return none, invalid("InvalidArgument", "A version-id marker cannot be specified without a key marker.")
	}
	page := &bucket.Page{}
	if opt.Limit > 0 {
		if page, err = b.store.ListVersions(b.ctx, name, opt); err != nil {
			return none, apiError(err, subject{bucket: name})
		}
	}
	out := s3response.ListVersionsResult{
		Name: &name, Prefix: encode(opt.Prefix), Delimiter: optionalText(*encode(opt.Delimiter)), MaxKeys: in.MaxKeys,
		KeyMarker: encode(opt.After), VersionIdMarker: &opt.AfterID, IsTruncated: &page.More, EncodingType: encoding,
		CommonPrefixes: commonPrefixes(page, encode),
	}
	if page.More {
		out.NextKeyMarker, out.NextVersionIdMarker = encode(page.Next), optionalText(page.NextAfter)
	}
	for _, o := range page.Objects {
		owner := shownOwner(e, &o)
		if r := requestOf(ctx); r != nil {
			r.markers = append(r.markers, o.Marker)
		}
		id := versionOf(&o)
		if o.Marker {
			out.DeleteMarkers = append(out.DeleteMarkers, types.DeleteMarkerEntry{
				Key: encode(o.Key), VersionId: &id, IsLatest: &o.Latest, LastModified: lastModified(&o), Owner: owner,
			})
			continue
		}
		shown := s3response.ObjectVersion{
			Key: encode(o.Key), VersionId: &id, IsLatest: &o.Latest, LastModified: lastModified(&o), Owner: owner,
			ETag: quoted(o.ETag), Size: &o.Size, StorageClass: types.ObjectVersionStorageClass(classOf(&o)),
		}
		shown.ChecksumAlgorithm, shown.ChecksumType = shownAlgorithm(o)
		out.Versions = append(out.Versions, shown)
	}
	return out, nil
}
