//go:build linux

package manual

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/testenv"
)

// s3Section is the section of docs/operate/backup.md that TestBackupOfS3 runs.
const s3Section = "S3 buckets"

// s3Prelude defines shell functions. "as USER" runs the AWS CLI, and "intact" checks the versions in the backup.
const s3Prelude = `
export ZEPH_S3_MASTER_KEY_FILE=$PWD/master.key AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=us-east-1
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null AWS_MAX_ATTEMPTS=1
cluster() {
	zeph lab up --dir lab --auth cephx --mons 1 --osds 3 --no-pool --no-page
	zeph pool create s3 --pg-num 4
	zeph osd erasure-code-profile set ec21 k=2 m=1
	zeph pool create s3-data erasure ec21 --pg-num 4
}
start() {
	rm -f endpoint
	zeph-s3 run --listen 127.0.0.1:0 --data-pool s3-data >endpoint 2>>gateway.log &
	echo $! >gateway.pid
	until grep -q http endpoint; do kill -0 $!; sleep 0.2; done
}
stop() {
	kill "$(cat gateway.pid)"
	await sh -c '! grep -qs "^State:.[^Z]" /proc/$(cat gateway.pid)/status'
	rm gateway.pid
}
as() {
	user=$1; shift
	AWS_ACCESS_KEY_ID=$user AWS_SECRET_ACCESS_KEY=secret-of-$user aws --endpoint-url "$(cut -c4- endpoint)" "$@"
}
add_user() { echo "secret-of-$1" | zeph-s3 key add --user "$1" --existing "$1" >/dev/null; }
intact() {
	as alice s3api get-object --bucket docs --key report --version-id "$(cat version)" got
	cmp got first
	as alice s3 cp --quiet s3://docs/report got
	cmp got second
	test "$(as alice s3 ls s3://docs | wc -l)" = 1
}
`

// TestBackupOfS3 runs the sh blocks of the section on S3 buckets. It rolls back a bucket with an erasure-coded data
// pool, and then restores it into a new cluster.
func TestBackupOfS3(t *testing.T) {
	testenv.Long(t, "runs clusters of real processes")
	testenv.Program(t, "aws", "awscli")
	t.Parallel()
	bin := t.TempDir()
	build := exec.Command("go", "build", "-C", filepath.Join(root, "gateway/s3"), "-buildvcs=false", "-o", bin, "./cmd/zeph-s3")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build zeph-s3: %v: %s", err, out)
	}
	checks := []string{`
		start`, `
		as alice s3api delete-object --bucket docs --key report --version-id "$(cat version)"
		as alice s3 cp --quiet first s3://docs/later
		zeph-s3 key rm bob
		says 'a gateway is running' zeph-s3 restore --snap nightly --yes
		stop
		says 'zeph-s3 restore' zeph snap rollback -r s3 nightly --dry-run
		zeph rm s3-data/"$(cat data)" -n docs
		says 'data of 1 version is missing' zeph-s3 restore --snap nightly --yes`, `
		says '2 versions in 1 bucket: 0 missing' zeph-s3 restore --keep-keys all
		test "$(zeph ls s3-data -n docs | grep -c later)" = 0
		start
		intact
		says InvalidAccessKeyId as bob s3 ls
		stop
		zeph lab down --rm
		cluster`, `
		test "$(zeph-s3 key ls | grep -c bob)" = 0
		says 'add --keep-keys' zeph-s3 restore
		zeph-s3 key rm alice
		add_user alice
		start
		intact
		stop`,
	}
	_, section, _ := strings.Cut(documents(t)["docs/operate/backup.md"], "## "+s3Section)
	blocks := matches(shellBlock, sectionStart.Split(section, 2)[0])
	if len(blocks) != len(checks) {
		t.Fatalf("the section has %d sh blocks, and the test has %d checks", len(blocks), len(checks))
	}
	shell := operatorShell(t)
	run := func(script string) { t.Helper(); shell("PATH='" + bin + "':$PATH" + s3Prelude + script) }
	t.Cleanup(func() { run(`if test -f gateway.pid; then stop || true; fi; zeph lab down --rm`) })
	run(`mkdir backup
		head -c 32 /dev/urandom | base64 >master.key
		head -c 100000 /dev/urandom >first
		head -c 9000000 /dev/urandom >second
		cluster
		add_user alice
		add_user bob
		start
		as alice s3 mb s3://docs
		as alice s3api put-bucket-versioning --bucket docs --versioning-configuration Status=Enabled
		as alice s3api put-object --bucket docs --key report --body first --query VersionId --output text >version
		zeph ls s3-data -n docs >data
		as alice s3 cp --quiet --sse AES256 second s3://docs/report
		stop`)
	for i, block := range blocks {
		run(block)
		run(checks[i])
	}
}
