package s3test_test

import (
	"bytes"
	"io"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"zeph/gateway/s3/s3test"
	_ "zeph/internal/testenv"
)

// A program keeps working while an OSD is down.
func TestStart(t *testing.T) {
	s := s3test.Start(t)
	c, err := minio.New(s.Addr, &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, "")})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.MakeBucket(t.Context(), "photos", minio.MakeBucketOptions{}); err != nil {
		t.Fatal(err)
	}
	content := bytes.Repeat([]byte("zeph"), 64<<10)
	put := func(key string) {
		t.Helper()
		if _, err := c.PutObject(t.Context(), "photos", key, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	put("before")
	s.Cluster.Kill("osd.1")
	put("after")
	for _, key := range []string{"before", "after"} {
		o, err := c.GetObject(t.Context(), "photos", key, minio.GetObjectOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(o); err != nil || !bytes.Equal(got, content) {
			t.Errorf("%s: got %d bytes, %v", key, len(got), err)
		}
	}
}
