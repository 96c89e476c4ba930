package clienttest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"zeph/internal/testenv"
)

// python is the path of Debian's Python interpreter, for which the AWS CLI, s3cmd and boto3 are installed.
const python = "/usr/bin/python3"

// TestPrograms tests the gateway with the S3 clients available as Debian packages.
func TestPrograms(t *testing.T) {
	testenv.Long(t, "needs other S3 clients")
	s := start(t)
	for _, test := range []struct{ name, module, debian string }{
		{"aws", "awscli", "awscli"},
		{"rclone", "subprocess", "python3"},
		{"s3cmd", "S3", "s3cmd"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			if testenv.Python(t, test.module, test.debian); test.name == "rclone" {
				testenv.Program(t, "rclone", "rclone")
			}
			output, err := program(t, s, "run.py", test.name+".txt").CombinedOutput()
			if err != nil {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}

// program returns a command that runs a script from testdata in a new directory, with a minimal environment that points
// the script at the server s.
func program(t *testing.T, s server, name string, args ...string) *exec.Cmd {
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	config := fmt.Sprintf("[default]\naccess_key = %s\nsecret_key = %s\nhost_base = %s\nhost_bucket = %[3]s\nuse_https = False\n", s.accessKey, s.secretKey, s.addr())
	if err := os.WriteFile(filepath.Join(folder, ".s3cfg"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), python, filepath.Join(testdata, name))
	for _, arg := range args {
		c.Args = append(c.Args, filepath.Join(testdata, arg))
	}
	c.Dir = folder
	c.Env = []string{
		"PATH=/usr/bin:/bin", "HOME=" + folder, "LC_ALL=C.UTF-8", "TZ=UTC", "PYTHONDONTWRITEBYTECODE=1",
		"URL=" + s.url, "AWS_ACCESS_KEY_ID=" + s.accessKey, "AWS_SECRET_ACCESS_KEY=" + s.secretKey, "AWS_DEFAULT_REGION=" + s.region,
		"RCLONE_CONFIG=/dev/null", "RCLONE_CONFIG_ZEPH_TYPE=s3", "RCLONE_CONFIG_ZEPH_PROVIDER=Other",
		"RCLONE_CONFIG_ZEPH_ENDPOINT=" + s.url, "RCLONE_CONFIG_ZEPH_ENV_AUTH=true",
	}
	return c
}
