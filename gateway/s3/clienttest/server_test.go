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
type server struct{ url, accessKey, secretKey, region, certFile string }

// start returns the server given by the -server flag, or starts a new one if the flag is not set.
func start(t testing.TB, opts ...s3test.Option) server {
	if *serverURL != "" {
		return server{*serverURL, os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), cmp.Or(os.Getenv("AWS_REGION"), "us-east-1"), os.Getenv("AWS_CA_BUNDLE")}
	}
	s := s3test.Start(t, opts...)
	return server{s.URL, s.AccessKey, s.SecretKey, s.Region, s.CertFile}
}

// addr returns the server's host and port.
func (s server) addr() string { return strings.TrimPrefix(s.url, "http://") }

// environ returns a minimal environment that points clients at the server, with the given home directory.
func (s server) environ(home string) []string {
	env := []string{
		"PATH=/usr/bin:/bin", "HOME=" + home, "LC_ALL=C.UTF-8", "TZ=UTC", "PYTHONDONTWRITEBYTECODE=1", "URL=" + s.url,
		"AWS_ENDPOINT_URL=" + s.url, "AWS_ACCESS_KEY_ID=" + s.accessKey, "AWS_SECRET_ACCESS_KEY=" + s.secretKey,
		"AWS_REGION=" + s.region, "AWS_DEFAULT_REGION=" + s.region, "AWS_EC2_METADATA_DISABLED=true",
		"RCLONE_CONFIG=/dev/null", "RCLONE_CONFIG_ZEPH_TYPE=s3", "RCLONE_CONFIG_ZEPH_PROVIDER=Other",
		"RCLONE_CONFIG_ZEPH_ENDPOINT=" + s.url, "RCLONE_CONFIG_ZEPH_ENV_AUTH=true",
	}
	if s.certFile != "" {
		for _, name := range []string{"AWS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE", "CURL_CA_BUNDLE"} {
			env = append(env, name+"="+s.certFile)
		}
	}
	return env
}
