package clienttest

import (
	"cmp"
	"flag"
	"os"
	"strings"
	"testing"

	"zeph/gateway/s3/s3test"
)

var serverURL = flag.String("server", "", "test the S3 server at this URL, with the keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")

// server is an S3 server that is tested.
type server struct{ url, accessKey, secretKey, region string }

// start returns the server named by the flag, or starts one.
func start(t testing.TB, opts ...s3test.Option) server {
	if *serverURL != "" {
		return server{*serverURL, os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), cmp.Or(os.Getenv("AWS_REGION"), "us-east-1")}
	}
	s := s3test.Start(t, opts...)
	return server{s.URL, s.AccessKey, s.SecretKey, s.Region}
}

// addr returns the server's host and port.
func (s server) addr() string { return strings.TrimPrefix(s.url, "http://") }
