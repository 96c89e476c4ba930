package main

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"os/exec"
	"syscall"
	"time"

	"zeph/bench/internal/observe"
)

// s3Steps run s5cmd on an S3 server. It syncs no file, so a download ends with one sync of the file system.
var s3Steps = []step{
	{"", func(ctx context.Context, b *bench) error {
		poller := observe.Poller{Every: 100 * time.Millisecond, Timeout: time.Minute}
		return poller.Until(ctx, "a new bucket", func(ctx context.Context) (bool, error) {
			err := s5cmd("mb s3://tree")(ctx, b)
			return err == nil, err
		})
	}},
	{"put", s5cmd("cp tree/ s3://tree/a/")},
	{"list", lines(named("s5cmd"), "ls s3://tree/a/*")},
	{"get", durably(s5cmd("cp s3://tree/a/* got/"))}, checkDownload,
	{"copy", s5cmd("cp s3://tree/a/* s3://tree/b/")},
	{"remove", s5cmd("rm s3://tree/b/*")},
	{"", s5cmd("rm s3://tree/a/*")},
	{"sync up", s5cmd("sync tree/ s3://tree/a/")},
	{"sync, unchanged", s5cmd("sync tree/ s3://tree/a/")},
	{"sync down", durably(s5cmd("sync s3://tree/a/* got/"))}, checkDownload,
	{"", s5cmd("rm s3://tree/a/*")},
	{"", s5cmd("rb s3://tree")},
}

func s5cmd(args string) func(context.Context, *bench) error {
	return command(named("s5cmd"), "--log error --numworkers 64 "+args)
}

func durably(do func(context.Context, *bench) error) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		defer syscall.Sync()
		return do(ctx, b)
	}
}

// useS3 directs s5cmd to a server, until the function that it returns is called.
func (b *bench) useS3(endpoint, accessKey, secretKey string) (stop func()) {
	before := b.env
	b.env = append(before[:len(before):len(before)], "S3_ENDPOINT_URL="+endpoint, "AWS_ACCESS_KEY_ID="+accessKey,
		"AWS_SECRET_ACCESS_KEY="+secretKey, "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true")
	return func() { b.env = before }
}

func useGateway(_ context.Context, b *bench) (stop func(), err error) {
	s3 := b.lab.S3()
	if s3 == nil || s3.SecretKey == "" {
		return nil, errors.New("the lab has no gateway with its own keys: unset ZEPH_S3_ACCESS_KEY")
	}
	return b.useS3(s3.Endpoint, s3.AccessKey, s3.SecretKey), nil
}

// startMinIO starts one MinIO process with one drive, so it keeps a single copy and encrypts nothing.
func startMinIO(ctx context.Context, b *bench) (stop func(), err error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	address, secret := free.Addr().String(), rand.Text()
	if err := free.Close(); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, "minio", "server", b.path("minio"), "--address", address, "--quiet")
	cmd.Env = append(os.Environ(), "HOME="+b.dir, "MINIO_ROOT_USER=bench", "MINIO_ROOT_PASSWORD="+secret,
		"MINIO_UPDATE=off", "MINIO_BROWSER=off")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // like Zeph's daemons, because Linux may divide the CPUs between sessions
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	b.servers = []int{cmd.Process.Pid}
	restore := b.useS3("http://"+address, "bench", secret)
	return func() {
		restore()
		b.servers = nil
		_ = cmd.Process.Kill() // it may have exited
		_ = cmd.Wait()
	}, nil
}
