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

// server is the S3 server under test.
type server struct{ url, accessKey, secretKey, region string }

// start returns the server given by the -server flag, or starts a new one if the flag is not set.
func start(t testing.TB, opts ...s3test.Option) server {
	if *serverURL != "" {
		return server{*serverURL, os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), cmp.Or(os.Getenv("AWS_REGION"), "us-east-1")}
	}
	s := s3test.Start(t, opts...)
	return server{s.URL, s.AccessKey, s.SecretKey, s.Region}
}

// addr returns the server's host and port.
func (s server) addr() string { return strings.TrimPrefix(s.url, "http://") }
