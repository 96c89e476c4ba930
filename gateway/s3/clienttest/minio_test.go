package clienttest

import (
	"bytes"
	"crypto/sha256"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
	"github.com/minio/minio-go/v7/pkg/tags"
)

// TestMinio uses minio-go the way applications written for MinIO do.
func TestMinio(t *testing.T) {
	s := start(t)
	ctx := t.Context()
	c, err := minio.New(s.addr(), &minio.Options{Creds: credentials.NewStaticV4(s.accessKey, s.secretKey, ""), Region: s.region})
	check(t, err)
	const bucket = "minio-box"
	check(t, c.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}))
	check(t, c.MakeBucket(ctx, bucket, minio.MakeBucketOptions{})) // succeeds in us-east-1, as on AWS
	t.Run("large", func(t *testing.T) { testLarge(t, c, bucket) })
	t.Run("conditions", func(t *testing.T) { testConditions(t, c, bucket) })
	t.Run("listing", func(t *testing.T) { testListing(t, c, bucket) })
	t.Run("versions", func(t *testing.T) { testVersions(t, c, bucket) })
	t.Run("chunks", func(t *testing.T) { testChunks(t, s, bucket) })
	t.Run("settings", func(t *testing.T) { testSettings(t, c, bucket) })
	check(t, c.RemoveBucketWithOptions(ctx, bucket, minio.RemoveBucketOptions{}))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the bytes of an object.
func read(t *testing.T, c *minio.Client, bucket, key string, o minio.GetObjectOptions) []byte {
	t.Helper()
	object, err := c.GetObject(t.Context(), bucket, key, o)
	check(t, err)
	defer object.Close()
	data, err := io.ReadAll(object)
	check(t, err)
	return data
}

// testLarge uploads a stream of unknown length as a multipart upload that the client verifies, and then composes
// objects on the server.
func testLarge(t *testing.T, c *minio.Client, bucket string) {
	ctx := t.Context()
	data := make([]byte, 11<<20+1)
	rand.NewChaCha8([32]byte{}).Read(data)
	info, err := c.PutObject(ctx, bucket, "film", io.MultiReader(bytes.NewReader(data)), -1, minio.PutObjectOptions{PartSize: 5 << 20, ContentType: "video/mp4"})
	check(t, err)
	if info.Size != int64(len(data)) {
		t.Errorf("stored %d bytes of %d", info.Size, len(data))
	}
	if sha256.Sum256(read(t, c, bucket, "film", minio.GetObjectOptions{})) != sha256.Sum256(data) {
		t.Error("the film has changed")
	}
	var o minio.GetObjectOptions
	check(t, o.SetRange(5<<20-10, 5<<20+10)) // spans the boundary between two parts
	if !bytes.Equal(read(t, c, bucket, "film", o), data[5<<20-10:5<<20+11]) {
		t.Error("the range between two parts has other bytes")
	}
	source := minio.CopySrcOptions{Bucket: bucket, Object: "film"}
	_, err = c.ComposeObject(ctx, minio.CopyDestOptions{Bucket: bucket, Object: "two films"}, source, source)
	check(t, err)
	if got := read(t, c, bucket, "two films", minio.GetObjectOptions{}); !bytes.Equal(got, append(bytes.Clone(data), data...)) {
		t.Errorf("two films have %d bytes, or others", len(got))
	}
	for _, name := range []string{"film", "two films"} {
		check(t, c.RemoveObject(ctx, bucket, name, minio.RemoveObjectOptions{}))
	}
}

// testConditions checks conditional writes and reads.
func testConditions(t *testing.T, c *minio.Client, bucket string) {
	put := func(text string, set func(*minio.PutObjectOptions)) (string, string) {
		var o minio.PutObjectOptions
		set(&o)
		info, err := c.PutObject(t.Context(), bucket, "counter", bytes.NewReader([]byte(text)), int64(len(text)), o)
		return info.ETag, minio.ToErrorResponse(err).Code
	}
	absent := func(o *minio.PutObjectOptions) { o.SetMatchETagExcept("*") }
	first, code := put("1", absent)
	if code != "" {
		t.Fatalf("a write of an absent object: %s", code)
	}
	if _, code := put("1", absent); code != minio.PreconditionFailed {
		t.Errorf("a second such write: %q", code)
	}
	if _, code := put("2", func(o *minio.PutObjectOptions) { o.SetMatchETag(first) }); code != "" {
		t.Errorf("a write that replaces the first: %s", code)
	}
	if _, code := put("3", func(o *minio.PutObjectOptions) { o.SetMatchETag(first) }); code != minio.PreconditionFailed {
		t.Errorf("a write that comes too late: %q", code)
	}
	if got := read(t, c, bucket, "counter", minio.GetObjectOptions{}); string(got) != "2" {
		t.Errorf("the counter is %s", got)
	}
	check(t, c.RemoveObject(t.Context(), bucket, "counter", minio.RemoveObjectOptions{}))
}

// testListing lists objects by directory, and removes many at once.
func testListing(t *testing.T, c *minio.Client, bucket string) {
	ctx := t.Context()
	names := []string{"a b+c", "a/1", "a/2", "a/2/x", "ä&ö<%2F>"}
	for _, name := range names {
		_, err := c.PutObject(ctx, bucket, name, bytes.NewReader(nil), 0, minio.PutObjectOptions{})
		check(t, err)
	}
	list := func(o minio.ListObjectsOptions) (found []string) {
		for object := range c.ListObjectsIter(ctx, bucket, o) {
			check(t, object.Err)
			found = append(found, object.Key)
		}
		return found
	}
	for _, o := range []minio.ListObjectsOptions{{Recursive: true}, {Recursive: true, MaxKeys: 2}, {Recursive: true, UseV1: true, MaxKeys: 2}} {
		equal(t, list(o), names)
	}
	equal(t, list(minio.ListObjectsOptions{}), []string{"a b+c", "ä&ö<%2F>", "a/"})
	equal(t, list(minio.ListObjectsOptions{Prefix: "a/"}), []string{"a/1", "a/2", "a/2/"})
	objects := make(chan minio.ObjectInfo, len(names))
	for _, name := range names {
		objects <- minio.ObjectInfo{Key: name}
	}
	close(objects)
	for failure := range c.RemoveObjects(ctx, bucket, objects, minio.RemoveObjectsOptions{}) {
		t.Errorf("remove %s: %v", failure.ObjectName, failure.Err)
	}
	equal(t, list(minio.ListObjectsOptions{Recursive: true}), nil)
}

func equal(t *testing.T, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// testVersions deletes an object from a versioned bucket, and then reads the old version by its ID.
func testVersions(t *testing.T, c *minio.Client, bucket string) {
	ctx := t.Context()
	check(t, c.EnableVersioning(ctx, bucket))
	info, err := c.PutObject(ctx, bucket, "report", bytes.NewReader([]byte("draft")), 5, minio.PutObjectOptions{UserMetadata: map[string]string{"Author": "Ann"}})
	check(t, err)
	check(t, c.RemoveObject(ctx, bucket, "report", minio.RemoveObjectOptions{}))
	if _, err := c.StatObject(ctx, bucket, "report", minio.StatObjectOptions{}); minio.ToErrorResponse(err).Code != minio.NoSuchKey {
		t.Errorf("the removed object: %v", err)
	}
	if got := read(t, c, bucket, "report", minio.GetObjectOptions{VersionID: info.VersionID}); string(got) != "draft" {
		t.Errorf("its version has the bytes %q", got)
	}
	stat, err := c.StatObject(ctx, bucket, "report", minio.StatObjectOptions{VersionID: info.VersionID})
	if err != nil || stat.UserMetadata["Author"] != "Ann" {
		t.Errorf("its version has the metadata %v, %v", stat.UserMetadata, err)
	}
	for version := range c.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{WithVersions: true, Recursive: true}) {
		check(t, version.Err)
		check(t, c.RemoveObject(ctx, bucket, version.Key, minio.RemoveObjectOptions{VersionID: version.VersionID}))
	}
}

// testSettings exercises presigned URLs, tags and lifecycle rules.
func testSettings(t *testing.T, c *minio.Client, bucket string) {
	ctx := t.Context()
	upload, err := c.PresignedPutObject(ctx, bucket, "from a browser", time.Minute)
	check(t, err)
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, upload.String(), bytes.NewReader([]byte("hi")))
	check(t, err)
	answer, err := http.DefaultClient.Do(request)
	check(t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Errorf("PUT of an URL that was signed before: %s", answer.Status)
	}
	set, err := tags.NewTags(map[string]string{"project": "a b"}, true)
	check(t, err)
	check(t, c.PutObjectTagging(ctx, bucket, "from a browser", set, minio.PutObjectTaggingOptions{}))
	if got, err := c.GetObjectTagging(ctx, bucket, "from a browser", minio.GetObjectTaggingOptions{}); err != nil || got.ToMap()["project"] != "a b" {
		t.Errorf("the tags are %v, %v", got, err)
	}
	rules := lifecycle.NewConfiguration()
	rules.Rules = []lifecycle.Rule{{ID: "old", Status: "Enabled", RuleFilter: lifecycle.Filter{Prefix: "tmp/"}, Expiration: lifecycle.Expiration{Days: 3}}}
	check(t, c.SetBucketLifecycle(ctx, bucket, rules))
	if got, err := c.GetBucketLifecycle(ctx, bucket); err != nil || got.Rules[0].Expiration.Days != 3 {
		t.Errorf("the lifecycle is %v, %v", got, err)
	}
	for version := range c.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{WithVersions: true, Recursive: true}) {
		check(t, version.Err)
		check(t, c.RemoveObject(ctx, bucket, version.Key, minio.RemoveObjectOptions{VersionID: version.VersionID}))
	}
}

// testChunks sends a body with chunked transfer encoding and no Content-Length, as minio-go does for empty objects. The
// server does not read the whole body, so it must close the connection.
func testChunks(t *testing.T, s server, bucket string) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, s.url+"/"+bucket+"/empty", io.MultiReader(strings.NewReader("x")))
	check(t, err)
	answer, err := http.DefaultClient.Do(request)
	check(t, err)
	answer.Body.Close()
	if !answer.Close {
		t.Errorf("%s, and the connection stays open", answer.Status)
	}
}
