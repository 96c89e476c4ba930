package s3test_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"zeph/gateway/s3/s3test"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// BenchmarkStart measures how long Start takes.
func BenchmarkStart(b *testing.B) {
	for b.Loop() {
		s3test.Start(b)
	}
}

// An S3 client keeps working while an OSD is down.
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

// With all OSDs down, requests get a 503 response because the OSDs are unreachable, and succeed again afterwards.
func TestOutage(t *testing.T) {
	t.Parallel()
	s := s3test.Start(t, s3test.OSDs(1))
	c, err := minio.New(s.Addr, &minio.Options{
		Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, ""), Region: s.Region, MaxRetries: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.MakeBucket(t.Context(), "photos", minio.MakeBucketOptions{}); err != nil {
		t.Fatal(err)
	}
	put := func(size int) error {
		_, err := c.PutObject(t.Context(), "photos", "a", bytes.NewReader(make([]byte, size)), int64(size), minio.PutObjectOptions{})
		return err
	}
	if err := put(1); err != nil {
		t.Fatal(err)
	}
	s.Cluster.Kill("osd.0")
	var requests sync.WaitGroup
	for _, size := range []int{1, 32 << 10} {
		requests.Go(func() {
			if err := put(size); minio.ToErrorResponse(err).StatusCode != http.StatusServiceUnavailable {
				t.Errorf("a put of %d bytes returned %v", size, err)
			}
		})
	}
	requests.Wait()
	s.Cluster.Restart("osd.0")
	s.Cluster.WaitHealthy()
	if err := put(1); err != nil {
		t.Errorf("after the outage: %v", err)
	}
}

// A listing's continuation token remains valid after the pool's PGs have split, and no objects are lost.
func TestListAcrossSplit(t *testing.T) {
	t.Parallel()
	s := s3test.Start(t)
	c, err := minio.NewCore(s.Addr, &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, "")})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.MakeBucket(t.Context(), "photos", minio.MakeBucketOptions{}); err != nil {
		t.Fatal(err)
	}
	var want, got []string
	for i := range 30 {
		key := fmt.Sprintf("photo%02d", i)
		if _, err := c.Client.PutObject(t.Context(), "photos", key, strings.NewReader(key), int64(len(key)), minio.PutObjectOptions{}); err != nil {
			t.Fatal(err)
		}
		want = append(want, key)
	}
	page := minio.ListBucketV2Result{IsTruncated: true}
	for pgs := 16; page.IsTruncated; pgs *= 2 {
		if page, err = c.ListObjectsV2("photos", "", "", page.NextContinuationToken, "", 12); err != nil {
			t.Fatal(err)
		}
		if page.IsTruncated {
			s.Cluster.Command(nil, "pool set", client.Args{"name": s3test.Pool, "pg_num": fmt.Sprint(pgs)})
			s.Cluster.Wait("the split", func(s *status.Status) bool { return s.PGs.Total == pgs })
		}
		for _, o := range page.Contents {
			body, _, _, err := c.GetObject(t.Context(), "photos", o.Key, minio.GetObjectOptions{})
			if err != nil {
				t.Fatal(err)
			}
			content, _ := io.ReadAll(body)
			body.Close()
			got = append(got, string(content))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("listed and read %q", got)
	}
}
