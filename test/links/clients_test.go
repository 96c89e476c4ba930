package links

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// The other ways to store and fetch data work behind the link as the CLI's put and get do.
func TestClients(t *testing.T) {
	needLinks(t)
	for name, test := range map[string]func(*lab){
		"sync":           (*lab).useSync,
		"python-threads": func(l *lab) { l.usePython("threads") },
		"python-aio":     func(l *lab) { l.usePython("aio") },
		"python-libzmq":  func(l *lab) { l.usePython("libzmq") },
		"s3-gateway":     func(l *lab) { l.useGateway(l.far) },
		"s3-client":      func(l *lab) { l.useGateway(l.site) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newLab(t, "replicated"))
		})
	}
}

func (l *lab) useSync() {
	round := 0
	l.compare("put", func() { round++ }, func() { l.far.run("./zeph sync ./in data/%d", round) })
	l.compareGet(func() { l.far.run("./zeph sync data/%d ./out", round) })
}

// python returns a command that runs Python with this tree's package.
func (l *lab) python() string {
	python := testenv.Python(l.t, "zmq, cryptography, yaml, cbor2, xxhash",
		"python3-zmq python3-cryptography python3-yaml python3-cbor2 python3-xxhash")
	dir := l.source("../../python/zeph")
	return fmt.Sprintf("env PYTHONPATH='%s' %s", filepath.Dir(dir), python)
}

// source returns the absolute path of sources that a child process reads.
func (l *lab) source(path string) string {
	programs.Reads(path)
	path, err := filepath.Abs(path)
	check(l.t, err)
	return path
}

func (l *lab) usePython(way string) {
	script := fmt.Sprintf("%s '%s'", l.python(), l.source("testdata/transfer.py"))
	l.compare("put", func() {}, func() { l.far.run("%s put %s %d", script, way, *atOnce) })
	l.compareGet(func() { l.far.run("%s get %s %d", script, way, *atOnce) })
}

// signedCurl sends S3 requests to a gateway from startGateway.
const signedCurl = "curl -q -sS --noproxy '*' --fail --aws-sigv4 aws:amz:us-east-1:s3 --user test-user:test-secret" +
	" -H x-amz-content-sha256:UNSIGNED-PAYLOAD"

// startGateway runs an S3 gateway that creates a bucket, and returns its URL. The site is private, so any port is free.
func (l *lab) startGateway(at *site, port int, bucket, flags string) string {
	testenv.Program(l.t, "curl", "curl")
	binary := *gateway
	if binary == "" {
		binary = l.dir + "/zeph-s3"
		build := exec.Command("go", "build", "-buildvcs=false", "-o", binary, "./cmd/zeph-s3")
		build.Dir = l.source("../../gateway/s3")
		if out, err := build.CombinedOutput(); err != nil {
			l.t.Fatalf("build the gateway: %v\n%s", err, out)
		}
	}
	addr := fmt.Sprintf("%s:%d", at.addr, port)
	start(l.t, at.command("'%s' run --listen %s --pool data --buckets %s --access-key test-user --secret-key test-secret %s",
		binary, addr, bucket, flags))
	l.await("the gateway", func() bool { return l.far.command("%s http://%s/%s", signedCurl, addr, bucket).Run() == nil })
	return "http://" + addr
}

// useGateway runs an S3 gateway at the given site, and its client at the far one.
func (l *lab) useGateway(at *site) {
	curl := fmt.Sprintf("%s --fail-early --parallel --parallel-immediate --parallel-max %d", signedCurl, *atOnce)
	bucket, names := l.startGateway(at, 9000, "files", "")+"/files", fmt.Sprintf("[0-%d]", *files-1)
	l.compare("put", func() {}, func() { l.far.run("%s -T 'in/%s' %s/", curl, names, bucket) })
	l.compareGet(func() { l.far.run("%s --create-dirs -o 'out/#1' '%s/%s'", curl, bucket, names) })
}
