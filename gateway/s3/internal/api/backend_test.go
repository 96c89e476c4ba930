package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"zeph/gateway/s3/internal/bucket"
	"zeph/zephtest"
)

// requester calls the backend's methods directly, the way versitygw does.
type requester struct {
	*testing.T
	b      *s3Backend
	bucket string
}

// TestBackend runs the backend's subtests on one shared cluster, giving each its own bucket.
func TestBackend(t *testing.T) {
	store, err := bucket.Open(t.Context(), bucket.Config{Pool: zephtest.Start(t, 1, 1).Pool("s3")})
	if err != nil {
		t.Fatal(err)
	}
	b := newBackend(store)
	t.Cleanup(func() {
		b.Shutdown()
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	for name, test := range map[string]func(*requester){
		"incomplete-body":       testIncompleteBody,
		"copy-onto-itself":      testCopyOntoItself,
		"lifecycle":             testLifecyclePass,
		"lifecycle-of-versions": testLifecycleOfVersions,
		"changed-since-listing": testChangedSinceListing,
		"locks-in-update":       testLocksInUpdate,
		"version-lookup-error":  testVersionLookupError,
	} {
		t.Run(name, func(t *testing.T) {
			c := &requester{t, b, name}
			c.check(b.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &name}, nil))
			test(c)
		})
	}
}

func (c *requester) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *requester) wantCode(err error, code string) {
	c.Helper()
	e, ok := errors.AsType[s3err.S3Error](err)
	if !ok || e.BaseError().Code != code {
		c.Errorf("got %v, want %s", err, code)
	}
}

func (c *requester) put(key, body string, change ...func(*s3response.PutObjectInput)) (s3response.PutObjectOutput, error) {
	in := s3response.PutObjectInput{Bucket: &c.bucket, Key: &key, Body: strings.NewReader(body), ContentLength: new(int64(len(body)))}
	for _, f := range change {
		f(&in)
	}
	return c.b.PutObject(c.Context(), in)
}

func (c *requester) get(key string) string {
	c.Helper()
	out, err := c.b.GetObject(c.Context(), &s3.GetObjectInput{Bucket: &c.bucket, Key: &key})
	c.check(err)
	defer out.Body.Close()
	data, err := io.ReadAll(out.Body)
	c.check(err)
	return string(data)
}

// keys returns the keys of the bucket's current objects.
func (c *requester) keys() []string {
	c.Helper()
	out, err := c.b.ListObjectsV2(c.Context(), &s3.ListObjectsV2Input{Bucket: &c.bucket, MaxKeys: new(int32(1000))})
	c.check(err)
	var keys []string
	for _, o := range out.Contents {
		keys = append(keys, *o.Key)
	}
	return keys
}

// testIncompleteBody checks that an object does not appear if the client's connection breaks during the upload.
func testIncompleteBody(c *requester) {
	_, err := c.put("a", "hello", func(in *s3response.PutObjectInput) { in.ContentLength = new(int64(6)) })
	c.wantCode(err, "IncompleteBody")
	_, err = c.put("a", "hello", func(in *s3response.PutObjectInput) { in.ChecksumCRC32 = new("AAAAAA==") })
	c.wantCode(err, "BadDigest")
	if keys := c.keys(); keys != nil {
		c.Errorf("the bucket has %q", keys)
	}
}

// testCopyOntoItself checks that a copy of an object onto itself replaces its metadata, and updates its modification
// time.
func testCopyOntoItself(c *requester) {
	_, err := c.put("a b", "hello", func(in *s3response.PutObjectInput) { in.Metadata = map[string]string{"color": "red"} })
	c.check(err)
	before, err := c.b.head(subject{bucket: c.bucket, key: "a b"})
	c.check(err)
	in := s3response.CopyObjectInput{Bucket: &c.bucket, Key: new("a b"), CopySource: new(c.bucket + "/a%20b")}
	_, err = c.b.CopyObject(c.Context(), in)
	c.wantCode(err, "InvalidRequest")
	in.MetadataDirective, in.Metadata = types.MetadataDirectiveReplace, map[string]string{"color": "blue"}
	_, err = c.b.CopyObject(c.Context(), in)
	c.check(err)
	after, err := c.b.head(subject{bucket: c.bucket, key: "a b"})
	c.check(err)
	if after.Meta["color"] != "blue" || !after.Modified.After(before.Modified) || after.ETag != before.ETag || c.get("a b") != "hello" {
		c.Errorf("the object has %v, modified %v after %v", after.Meta, after.Modified, before.Modified)
	}
}

// testLifecyclePass checks that a lifecycle pass runs once per day, removes expired objects and uploads, and leaves
// everything else.
func testLifecyclePass(c *requester) {
	for _, key := range []string{"logs/1", "logs/2", "photo"} {
		_, err := c.put(key, key)
		c.check(err)
	}
	c.check(c.b.set(c.bucket, settingLifecycle, []byte(`<LifecycleConfiguration>
		<Rule><ID>1</ID><Status>Enabled</Status><Prefix>logs/</Prefix><Expiration><Days>1</Days></Expiration></Rule>
		<Rule><ID>2</ID><Status>Enabled</Status><Prefix/><AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>
		</LifecycleConfiguration>`)))
	up, err := c.b.CreateMultipartUpload(c.Context(), s3response.CreateMultipartUploadInput{Bucket: &c.bucket, Key: new("big")})
	c.check(err)

	// Lifecycle passes are due at midnight, so the test expresses pass times relative to the next midnight. Compute it
	// after the puts, in case the date changed while they ran.
	midnight := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 1)
	pass := func(after time.Duration, want ...string) {
		c.Helper()
		c.check(c.b.expire(context.Background(), midnight.Add(after), slog.New(slog.NewTextHandler(c.Output(), nil))))
		if keys := c.keys(); !slices.Equal(keys, want) {
			c.Errorf("after %v the bucket has %q, want %q", after, keys, want)
		}
	}
	pass(-24*time.Hour, "logs/1", "logs/2", "photo")
	pass(48*time.Hour, "photo")
	_, err = c.b.ListParts(c.Context(), &s3.ListPartsInput{Bucket: &c.bucket, Key: new("big"), UploadId: &up.UploadId, MaxParts: new(int32(1))})
	c.wantCode(err, "NoSuchUpload")
	_, err = c.put("logs/3", "x")
	c.check(err)
	pass(49*time.Hour, "logs/3", "photo") // logs/3 survives, because no pass is due until the next midnight
	pass(72*time.Hour, "photo")
}

// testChangedSinceListing checks that a lifecycle pass keeps an object that was replaced, locked or tagged after the
// pass listed it.
func testChangedSinceListing(c *requester) {
	_, err := c.put("a", "x")
	c.check(err)
	list := func() bucket.Object {
		page, err := c.b.store.ListVersions(c.Context(), c.bucket, bucket.ListOptions{Limit: 1})
		c.check(err)
		return page.Objects[0]
	}
	p := pass{store: c.b.store, bucket: c.bucket, now: time.Now()}
	old := list()
	_, err = c.put("a", "x")
	c.check(err)
	p.remove(c.Context(), []removal{{Object: old}, {Object: old, id: nullVersion}})
	locked := list()
	c.check(c.b.edit(subject{bucket: c.bucket, key: "a"}, func(o *bucket.Object) error {
		o.Extra = with(o.Extra, extraHold, []byte("1"))
		return nil
	}))
	p.remove(c.Context(), []removal{{Object: locked, id: nullVersion}})
	untagged := list()
	c.check(c.b.PutObjectTagging(c.Context(), c.bucket, "a", "", map[string]string{"keep": "yes"}))
	p.remove(c.Context(), []removal{{Object: untagged}})
	if p.removed != 0 || c.get("a") != "x" {
		c.Errorf("the pass has removed %d objects", p.removed)
	}
}

// testLifecycleOfVersions checks that a lifecycle pass adds delete markers, and removes noncurrent versions and
// orphaned markers.
func testLifecycleOfVersions(c *requester) {
	c.check(c.b.PutBucketVersioning(c.Context(), c.bucket, types.BucketVersioningStatusEnabled))
	for _, body := range []string{"1", "2", "3"} {
		_, err := c.put("a", body)
		c.check(err)
	}
	c.check(c.b.set(c.bucket, settingLifecycle, []byte(`<LifecycleConfiguration><Rule><ID>1</ID><Status>Enabled</Status><Prefix/>
		<Expiration><Days>3</Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>
		</Rule></LifecycleConfiguration>`)))
	now := time.Now().UTC() // UTC has no daylight saving time, so every day is 24 hours long
	for _, step := range []struct {
		days              int
		versions, markers int
	}{{0, 3, 0}, {2, 1, 0}, {4, 1, 1}, {8, 0, 1}, {9, 0, 0}} {
		c.check(c.b.expire(c.Context(), now.AddDate(0, 0, step.days), slog.New(slog.NewTextHandler(c.Output(), nil))))
		out, err := c.b.ListObjectVersions(c.Context(), &s3.ListObjectVersionsInput{Bucket: &c.bucket, MaxKeys: new(int32(10))})
		c.check(err)
		if len(out.Versions) != step.versions || len(out.DeleteMarkers) != step.markers {
			c.Errorf("after %d days there are %d versions and %d markers, want %d and %d", step.days, len(out.Versions), len(out.DeleteMarkers), step.versions, step.markers)
		}
	}
}

// testLocksInUpdate checks that the backend enforces object locks itself. versitygw checks locks only before it calls
// the backend, and it misses a legal hold once the retention period has expired.
func testLocksInUpdate(c *requester) {
	c.check(c.b.PutBucketVersioning(c.Context(), c.bucket, types.BucketVersioningStatusEnabled))
	c.check(c.b.PutObjectLockConfiguration(c.Context(), c.bucket, []byte(`{"Enabled":true}`)))
	retention := func(mode string, year int) []byte {
		return fmt.Appendf(nil, `{"Mode":%q,"RetainUntilDate":"%d-01-01T00:00:00Z"}`, mode, year)
	}
	out, err := c.put("a", "x")
	c.check(err)
	remove := func() error {
		_, err := c.b.DeleteObject(c.Context(), &s3.DeleteObjectInput{Bucket: &c.bucket, Key: new("a"), VersionId: &out.VersionID})
		return err
	}
	retain := func(mode string, year int) error {
		return c.b.PutObjectRetention(c.Context(), c.bucket, "a", "", retention(mode, year))
	}
	c.check(retain("COMPLIANCE", 2001))
	c.check(c.b.PutObjectLegalHold(c.Context(), c.bucket, "a", "", true))
	c.wantCode(remove(), "AccessDenied")
	c.check(c.b.PutObjectLegalHold(c.Context(), c.bucket, "a", "", false))
	c.check(retain("GOVERNANCE", 2200))
	c.wantCode(remove(), "AccessDenied")
	c.wantCode(retain("GOVERNANCE", 2199), "AccessDenied")
	c.check(retain("GOVERNANCE", 2201))
	if c.get("a") != "x" {
		c.Error("the locked version has changed")
	}
}

// testVersionLookupError checks that a failure to read the bucket is reported as an error, rather than mistaken for an
// unversioned object.
func testVersionLookupError(c *requester) {
	stopped := newBackend(c.b.store)
	stopped.Shutdown()
	id, err := stopped.versionID("not-cached", bucket.Object{})
	if id != nil || err == nil {
		c.Errorf("got %v, %v, want an error", id, err)
	}
}
