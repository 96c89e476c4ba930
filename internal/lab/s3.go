package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"zeph/internal/text/shell"
)

// s3Kind is the kind of the S3 gateway process.
const s3Kind Kind = "s3"

const (
	s3Program = "zeph-s3" // a separate binary, because it has many dependencies
	s3Pool    = "s3"      // where zeph-s3 keeps the buckets
	// s3Bucket is the bucket created at first startup, unless NoPool is set or an environment variable lists the
	// buckets to create.
	s3Bucket = "demo"
	s3Port   = "9000" // conventional port of development S3 servers; the lab picks another if it is taken
	s3PGs    = 32     // number of placement groups in s3Pool
)

// s3Server is the S3 gateway process.
type s3Server struct {
	Daemon
	// Given names the environment variables that supplied the keys, such as "$MINIO_ROOT_USER". It is nil if the lab
	// generated the keys.
	Given *s3Keys `json:"given,omitempty"`

	KMSKeys []string `json:"kms_keys,omitempty"` // the keys that Options.S3KMSKeys has created so far
	ACLs    bool     `json:"acls,omitempty"`     // Options.S3ACLs of the latest Up; applies when the gateway is restarted

	NeedsBucket bool `json:"needs_bucket,omitempty"` // s3Bucket is still to be created, because no start has succeeded
}

// S3 describes the lab's S3 gateway.
type S3 struct {
	Endpoint  string `json:"endpoint"`             // such as http://127.0.0.1:9000
	AccessKey string `json:"access_key,omitempty"` // empty if the keys came from the environment or are unreadable
	SecretKey string `json:"secret_key,omitempty"`
	Command   string `json:"command"` // an AWS CLI command line that lists the buckets

	keysFile string // holds the generated keys
}

// String returns the endpoint and the keys in human-readable form.
func (s *S3) String() string {
	if s.AccessKey == "" {
		return s.Endpoint
	}
	return s.Endpoint + "   access key " + s.AccessKey + "   secret key " + s.SecretKey
}

// Describe returns the endpoint with the keys, and a command that lists the buckets. Without showSecrets, both name the
// file that holds the secret key instead.
func (s *S3) Describe(showSecrets bool) (text, command string) {
	if showSecrets || s.SecretKey == "" {
		return s.String(), s.Command
	}
	return s.Endpoint + "   access key " + s.AccessKey + "   secret key in " + s.keysFile, s.commandWith(s.fileVariable())
}

func (s *S3) fileVariable() string { return "AWS_SHARED_CREDENTIALS_FILE=" + shell.Quote(s.keysFile) }

// commandWith returns the command that lists the buckets, with the variable assignments that supply its keys.
func (s *S3) commandWith(keys string) string {
	return fmt.Sprintf("%s aws --endpoint-url %s s3 ls", keys, s.Endpoint)
}

// S3 returns the lab's S3 gateway, or nil if none is running.
func (l *Lab) S3() *S3 {
	s, err := l.load()
	if err != nil || s.S3 == nil || s.S3.hasExited() {
		return nil
	}
	return s.S3.describe()
}

// HasS3ACLs reports whether the lab's S3 gateway was started with Options.S3ACLs.
func (l *Lab) HasS3ACLs() bool {
	s, err := l.load()
	return err == nil && s.S3 != nil && s.S3.ACLs
}

// HasKMSKeys reports whether the lab's S3 gateway has been started with all the named keys; see Options.S3KMSKeys.
func (l *Lab) HasKMSKeys(names []string) bool {
	s, err := l.load()
	return !slices.ContainsFunc(names, func(name string) bool {
		return err != nil || s.S3 == nil || !slices.Contains(s.S3.KMSKeys, name)
	})
}

func (d *s3Server) describe() *S3 {
	s3 := &S3{Endpoint: d.url(), keysFile: s3KeysFile(d.Folder)}
	if out, _ := os.ReadFile(d.stdout()); bytes.HasPrefix(out, []byte("s3 https:")) {
		// The gateway serves TLS because its environment variables supplied a certificate.
		s3.Endpoint = strings.Replace(s3.Endpoint, "http:", "https:", 1)
	}
	keys := s3.fileVariable()
	if d.Given != nil {
		keys = d.Given.environment()
	} else if own, err := readS3Keys(d.Folder); err == nil {
		keys, s3.AccessKey, s3.SecretKey = own.environment(), own.AccessKey, own.SecretKey
	}
	s3.Command = s3.commandWith(keys)
	return s3
}

// FindS3 returns the path of the zeph-s3 binary, looking next to the running executable and then in PATH.
func FindS3() (string, error) {
	if path := besideSelf(s3Program); path != "" {
		return path, nil
	}
	path, err := exec.LookPath(s3Program)
	if err != nil {
		return "", fmt.Errorf("%s, the S3 gateway, is neither next to this binary nor in PATH: releases include it, and make s3 builds it from source", s3Program)
	}
	return path, nil
}

// startS3 starts the S3 gateway on an address chosen by bindBeside, with the additional environment variables in env.
func (l *Lab) startS3(s *state, at string, acls bool, env ...string) error {
	program, err := FindS3()
	if err != nil {
		return err
	}
	d := s.S3
	if d.Given = givenS3Keys(); d.Given == nil {
		keys, err := ownS3Keys(d.Folder)
		if err != nil {
			return err
		}
		env = append(env, "ZEPH_S3_ACCESS_KEY="+keys.AccessKey, "ZEPH_S3_SECRET_KEY="+keys.SecretKey)
	}
	// The monitors of a lab without keys provide no master key, and the gateway would reject encrypted uploads.
	if !s.Keys && variableOf("ZEPH_S3_MASTER_KEY") == "" {
		file, err := ownMasterKey(d.Folder)
		if err != nil {
			return err
		}
		env = append(env, "ZEPH_S3_MASTER_KEY_FILE="+file)
	}
	if variableOf("ZEPH_S3_CORS_ORIGIN", "MINIO_API_CORS_ALLOW_ORIGIN") == "" {
		// Allow any origin, because web apps under development are served from other ports.
		env = append(env, "ZEPH_S3_CORS_ORIGIN=*")
	}
	d.ACLs = acls
	if acls {
		env = append(env, "ZEPH_S3_ACLS=true")
	}
	if os.Getenv("TMPDIR") == "" { // the gateway spools uploads there, and a container may have no writable /tmp
		env = append(env, "TMPDIR="+d.Folder)
	}
	socks, err := d.bindBeside(at, s3Port)
	if err != nil {
		return err
	}
	defer socks.close()
	cmd := exec.Command(program, "run", "--cluster", l.ClusterFile(), "--pool", s3Pool, "--listen", "fd://3")
	cmd.Env = append(s.environ(), env...)
	return d.startBeside(cmd, socks)
}

// waitForCluster returns the environment that keeps a gateway trying until the cluster serves. A lab in the foreground
// needs that, because there is no later Up that would start the gateway again.
func waitForCluster() []string {
	if variableOf("ZEPH_S3_START_WAIT") != "" {
		return nil
	}
	return []string{"ZEPH_S3_START_WAIT=8760h"}
}

// wantsS3 reports whether to start an S3 gateway, because the caller asked for one or the lab had one before.
func (u *startup) wantsS3() bool { return u.opts.S3 || u.s.S3 != nil }

// createS3Pool creates the gateway's pool if it is missing. Otherwise zeph-s3 would create the pool itself, with
// settings that assume at least three hosts. If the lab has had a gateway, the pool was renamed or removed, which
// zeph-s3 reports.
func (u *startup) createS3Pool(ctx context.Context, conn commander) error {
	if !u.opts.S3 || u.s.S3 != nil {
		return nil
	}
	hosts, _ := locations(u.s.daemonsOf(OSD))
	size := min(3, len(hosts))
	return u.makePool(ctx, conn, &Pool{Name: s3Pool, Size: size, MinSize: size/2 + 1, PGs: s3PGs})
}

// printS3 starts the S3 gateway if wantsS3 is true, and prints its address. A failure to start is returned as an error
// only if the caller explicitly asked for the gateway. If the gateway is being started only because the lab had one
// before, the lab comes up without it.
func (u *startup) printS3(ctx context.Context, conn commander) error {
	if !u.wantsS3() {
		return nil
	}
	first := u.s.S3 == nil
	s3, err := u.runS3(ctx, conn)
	if errors.Is(err, errStillStarting) {
		text, _ := u.s.S3.describe().Describe(u.opts.ShowSecrets)
		u.print("%-11s %s", "s3", text)
		u.print("%-11s serves as soon as the cluster does; its log: %s", "", u.s.S3.Log())
		return nil
	}
	// If the cluster has a health warning, that problem may be why the gateway failed to start. Do not return an error
	// in that case, so that the daemons stay up and the user can fix the problem.
	if err != nil && u.opts.S3 && !u.warned {
		return fmt.Errorf("s3: %w", err)
	}
	if err != nil {
		u.print("%-11s not started: %v", "s3", err)
		return nil
	}
	text, command := s3.Describe(u.opts.ShowSecrets)
	u.print("%-11s %s", "s3", text)
	u.print("%-11s %s", "", command)
	if first && u.opts.S3At == "" && !strings.HasSuffix(s3.Endpoint, ":"+s3Port) {
		u.print("%-11s not on port %s, which is in use", "", s3Port)
	}
	return nil
}

// runS3 starts the gateway and waits until it is ready. A failure is recorded, so that the next Up tries again.
func (u *startup) runS3(ctx context.Context, conn commander) (*S3, error) {
	// First stop the previous gateway process, which is still running if only the daemons were killed.
	if err := terminate(ctx, withProcess(u.s.s3()), time.Second); err != nil {
		return nil, err
	}
	if u.s.S3 == nil {
		u.s.S3 = &s3Server{Daemon: *u.l.newBeside(s3Kind), ACLs: u.opts.S3ACLs, NeedsBucket: !u.opts.NoPool}
	}
	var env []string
	if u.s.S3.NeedsBucket && variableOf("ZEPH_S3_BUCKETS", "MINIO_DEFAULT_BUCKETS") == "" {
		env = append(env, "ZEPH_S3_BUCKETS="+s3Bucket)
	}
	if u.opts.Foreground {
		env = append(env, waitForCluster()...)
	}
	if len(u.opts.S3KMSKeys) > 0 {
		env = append(env, "ZEPH_S3_KMS_KEY="+strings.Join(u.opts.S3KMSKeys, ","))
	}
	if err := u.l.startS3(u.s, u.opts.S3At, u.opts.S3ACLs, env...); err != nil {
		u.s.S3.setExited(Dead)
		return nil, err
	}
	if err := u.awaitBeside(ctx, conn, &u.s.S3.Daemon); err != nil {
		return nil, err
	}
	u.s.S3.NeedsBucket = false
	u.s.S3.KMSKeys = slices.Compact(slices.Sorted(slices.Values(append(u.s.S3.KMSKeys, u.opts.S3KMSKeys...))))
	return u.s.S3.describe(), nil
}
