package api_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"zeph/gateway/s3/s3test"
)

// The gateway accepts any region name, because applications written for other S3 servers may be configured with an
// arbitrary region.
func TestRegions(t *testing.T) {
	s := s3test.Start(t, s3test.OSDs(1))
	for _, region := range []string{"us-east-1", "eu-central-1", "mars-1"} {
		c, err := minio.New(s.Addr, &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, ""), Region: region})
		if err != nil {
			t.Fatal(err)
		}
		permitted(t, region+": create", c.MakeBucket(t.Context(), "in-"+region, minio.MakeBucketOptions{Region: region}))
		_, err = c.PutObject(t.Context(), "in-"+region, "a b", strings.NewReader(region), int64(len(region)), minio.PutObjectOptions{})
		permitted(t, region+": put", err)
		url, err := c.PresignedGetObject(t.Context(), "in-"+region, "a b", 1e11, nil)
		permitted(t, region+": presign", err)
		answer, err := http.Get(url.String())
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if string(body) != region || answer.Header.Get("Server") != "Zeph" {
			t.Errorf("%s: got %q, %v, %v", region, body, answer.Header, err)
		}
	}
}
