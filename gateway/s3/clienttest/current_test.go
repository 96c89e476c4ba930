package clienttest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"zeph/gateway/s3/s3test"
	"zeph/internal/test/testenv"
)

// TestCurrentClients runs recent releases of the AWS CLI, boto3 and the JavaScript SDK with their default settings.
// Unlike Debian's older clients, they send checksums with every upload: in a header over HTTP, and in a trailer of a
// chunked body over HTTPS.
func TestCurrentClients(t *testing.T) {
	python := os.Getenv("ZEPH_TEST_S3_PYTHON")
	if python == "" {
		testenv.Needs(t, errors.New("set ZEPH_TEST_S3_PYTHON to a Python with current versions of boto3 and awscli"))
	}
	node := testenv.Program(t, "node", "nodejs")
	if _, err := os.Stat("testdata/js/node_modules"); err != nil {
		testenv.Needs(t, errors.New("the JavaScript SDK is missing: npm ci --prefix gateway/s3/clienttest/testdata/js"))
	}
	for scheme, opts := range map[string][]s3test.Option{"http": nil, "https": {s3test.TLS()}} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			s := start(t, opts...)
			for name, command := range map[string][]string{
				"aws":        {"sh", "aws.sh"},
				"boto3":      {python, "boto.py"},
				"javascript": {node, "js/sdk.js"},
			} {
				t.Run(name, func(t *testing.T) {
					c := program(t, s, command[0], command[1:]...)
					c.Env = append(c.Env, "PATH="+filepath.Dir(python)+":/usr/bin:/bin")
					if output, err := c.CombinedOutput(); err != nil {
						t.Errorf("%v\n%s", err, output)
					}
				})
			}
		})
	}
}
