package clienttest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"zeph/internal/test/testenv"
)

// TestS3fs runs ordinary file commands on a bucket that s3fs-fuse has mounted.
func TestS3fs(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "mounts a file system")
	s := start(t)
	c, err := minio.New(s.addr(), &minio.Options{Creds: credentials.NewStaticV4(s.accessKey, s.secretKey, "")})
	if err == nil {
		err = c.MakeBucket(t.Context(), "s3fs-box", minio.MakeBucketOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	script := program(t, s, python, "run.py", "s3fs.txt")
	// The second mount has its own caches, so it shows what the gateway has stored.
	for _, name := range []string{"mnt", "other"} {
		mountS3fs(t, s, "s3fs-box", filepath.Join(script.Dir, name))
	}
	if output, err := script.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}

// uncached turns off the caches of s3fs and of the kernel, which would otherwise show the size that a file had up to a
// second before another mount changed it.
const uncached = "max_stat_cache_size=0,attr_timeout=0,entry_timeout=0"

// mountS3fs mounts a bucket on a new directory until the test ends.
func mountS3fs(t *testing.T, s server, bucket, dir string) {
	s3fs, home := testenv.Program(t, "s3fs", "s3fs"), t.TempDir()
	keys := filepath.Join(home, "keys")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(keys, []byte(s.accessKey+":"+s.secretKey), 0o600)); err != nil {
		t.Fatal(err)
	}
	options := "use_path_request_style,url=" + s.url + ",passwd_file=" + keys + ",tmpdir=" + home +
		",singlepart_copy_limit=10," + uncached
	mount := exec.Command(s3fs, bucket, dir, "-o", options) // it returns once the file system is mounted
	mount.Env = s.environ(home)
	if out, err := mount.CombinedOutput(); err != nil {
		t.Skipf("needs root and FUSE: s3fs: %v: %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "--lazy", dir).CombinedOutput(); err != nil {
			t.Errorf("umount: %v: %s", err, out)
		}
	})
}
