package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"zeph/internal/backup/s3backup"
)

// Gateway says how to run zeph-s3.
type Gateway struct {
	Flags         []string // select the cluster and the client
	MasterKeyFile string   // overrides the environment's master key; may be empty
}

// findGateway prefers the zeph-s3 next to this binary, which is most likely of the same release.
func findGateway() (string, error) {
	if self, err := os.Executable(); err == nil {
		if path, err := exec.LookPath(filepath.Join(filepath.Dir(self), "zeph-s3")); err == nil {
			return path, nil
		}
	}
	path, err := exec.LookPath("zeph-s3")
	if err != nil {
		return "", errors.New("S3 buckets need zeph-s3 of this release; install it next to zeph, or on the PATH")
	}
	return path, nil
}

// runGateway runs a subcommand of "zeph-s3 backup", and decodes its output unless reply is nil. files is the path of an
// S3 pool's files without a suffix, or empty if the subcommand needs none.
func (c *Cluster) runGateway(ctx context.Context, reply any, verb, files string, flags ...string) error {
	path, err := findGateway()
	if err != nil {
		return err
	}
	args := slices.Concat([]string{"backup", verb}, flags, c.Gateway.Flags)
	if files != "" {
		args = append(args, "--", files)
	}
	cmd := exec.CommandContext(ctx, path, args...)
	// A gateway's settings must not select another pool or client here.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		isKey := strings.HasPrefix(v, "ZEPH_S3_MASTER_KEY") && c.Gateway.MasterKeyFile == ""
		isSetting := strings.HasPrefix(v, "ZEPH_S3_") && !isKey
		return isSetting || strings.HasPrefix(v, "NOTIFY_SOCKET=")
	})
	if c.Gateway.MasterKeyFile != "" {
		cmd.Env = append(cmd.Env, "ZEPH_S3_MASTER_KEY_FILE="+c.Gateway.MasterKeyFile)
	}
	var out bytes.Buffer
	cmd.Stdout = &out
	stderr, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	var cause string
	lines := bufio.NewScanner(stderr)
	for lines.Buffer(nil, 1<<20); lines.Scan(); {
		if text, ok := strings.CutPrefix(lines.Text(), "zeph-s3: "); ok && cause == "" {
			cause = text
		} else {
			c.Report.Note("%s", lines.Text())
		}
	}
	if err := lines.Err(); err != nil {
		c.Report.Note("the rest of the messages of %s are not shown: %v", path, err)
		_, _ = io.Copy(io.Discard, stderr) // or else it would wait forever to write them
	}
	switch err := cmd.Wait(); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil && strings.HasPrefix(cause, "unknown "):
		return fmt.Errorf("%s is from an older release; upgrade it (%s)", path, cause)
	case err != nil && strings.HasSuffix(cause, syscall.ENOSPC.Error()):
		return fmt.Errorf("%s%w", strings.TrimSuffix(cause, syscall.ENOSPC.Error()), syscall.ENOSPC)
	case err != nil && reportsRunning(out.Bytes()):
		return runningError(cause)
	case err != nil && cause != "":
		return errors.New(cause)
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case cause != "":
		c.Report.Note("%s", cause)
	}
	if reply == nil {
		return nil
	}
	return json.Unmarshal(out.Bytes(), reply)
}

// reportsRunning reports whether zeph-s3 has failed with s3backup.ErrRunning, given its output.
func reportsRunning(out []byte) bool {
	var failure s3backup.Failure
	return json.Unmarshal(out, &failure) == nil && failure.Running
}

// runningError is s3backup.ErrRunning with the message that zeph-s3 has printed.
type runningError string

func (e runningError) Error() string { return string(e) }
func (e runningError) Unwrap() error { return s3backup.ErrRunning }
