package clienttest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"zeph/internal/test/testenv"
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
			output, err := program(t, s, python, "run.py", test.name+".txt").CombinedOutput()
			if err != nil {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}

// program returns a command that runs an interpreter in a new temporary directory, configured to use the server s. The
// given files, which are relative to testdata, are passed as arguments.
func program(t *testing.T, s server, interpreter string, files ...string) *exec.Cmd {
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	config := fmt.Sprintf("[default]\naccess_key = %s\nsecret_key = %s\nhost_base = %s\nhost_bucket = %[3]s\nuse_https = False\n", s.accessKey, s.secretKey, s.addr())
	if err := os.WriteFile(filepath.Join(dir, ".s3cfg"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), interpreter)
	for _, file := range files {
		c.Args = append(c.Args, filepath.Join(testdata, file))
	}
	c.Dir, c.Env = dir, s.environ(dir)
	return c
}
