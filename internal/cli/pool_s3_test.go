package cli

import (
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
	"zeph/pkg/client"
)

// s3Shell returns a shell with the pools that a gateway leaves: s3 with two buckets, of which photos uses the data pool
// s3-data. Both pools have the snapshot "empty" from before that.
func s3Shell(t *testing.T) (s *shell, run func(line string) string) {
	s = newShell(t)
	run = func(line string) string { t.Helper(); return s.ok(nil, strings.Fields(line)...) }
	for _, pool := range []string{"s3", "s3-data"} {
		s.c.Pool(pool)
		run("snap create " + pool + " empty --yes")
	}
	run("xattr set s3/runs s3.format 1")
	run("omap set s3/keys alice secret")
	run("omap set s3/buckets logs {}")
	run(`omap set s3/buckets photos {"data_pool":"s3-data"}`)
	run("xattr set s3-data/0abc-1.cat.jpg -n photos s3.key cat.jpg")
	return s, run
}

func TestRemovePoolOfBuckets(t *testing.T) {
	t.Parallel()
	s, run := s3Shell(t)
	for line, want := range map[string]string{
		"pool rm s3 s3 --yes":                                  "pool s3 holds 2 S3 buckets (logs; photos)",
		"pool rm s3-data s3-data --yes":                        "pool s3-data is the data pool of 1 S3 bucket (photos) in pool s3",
		"pool rm s3-data":                                      "(photos) in pool s3, so removing it needs --force",
		"ceph osd pool rm s3 s3 --yes-i-really-really-mean-it": "zeph pool rm s3 s3 --yes --force",
	} {
		s.fails(cmdline.ExitFailed, want, strings.Fields(line)...)
	}
	run("pool rm demo demo --yes")
	run("pool rm s3-data s3-data --yes --force")
	run("ceph osd pool rm s3 s3 --yes-i-really-really-mean-it --force")
	if got := run("ls"); strings.Contains(got, "s3") {
		t.Errorf("the pools are %s", got)
	}
}

// TestRemovePoolWithoutCatalog makes the gateway's own pool unavailable. That must neither expose its data pool, nor
// keep other pools from being removed.
func TestRemovePoolWithoutCatalog(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s, run := s3Shell(t)
		run("xattr set demo/0abc-1.lookalike -n photos other value")
		s.c.Command(nil, "pool set", client.Args{"name": "s3", "key": "size", "value": "4"})
		s.c.Command(nil, "pool set", client.Args{"name": "s3", "key": "min_size", "value": "4"})
		s.c.Command(nil, "pool create", client.Args{"name": "unfit", "pg_num": "2", "size": "5", "min_size": "4"})

		s.fails(cmdline.ExitFailed, "pool s3-data holds data of 1 S3 bucket (photos)", "pool", "rm", "s3-data", "s3-data", "--yes")
		if _, said, code := s.run(nil, "pool", "rm", "s3", "s3", "--yes"); code == cmdline.ExitDone || !strings.Contains(said, "cannot tell whether") {
			t.Errorf("removing the unavailable pool: exit code %d\n%s", code, said)
		}
		run("pool rm demo demo --yes")
		run("pool rm unfit unfit --yes")
		run("pool rm s3 s3 --yes --force")
	})
}

func TestRollBackPoolOfBuckets(t *testing.T) {
	t.Parallel()
	s, run := s3Shell(t)
	run("snap create s3 monday")
	run("omap rm s3/keys alice")
	for line, want := range map[string]string{
		"-r s3 monday --yes":            "zeph-s3 restore --pool s3 --snap monday",
		"-r s3 monday --dry-run":        "zeph-s3 restore --pool s3 --snap monday",
		"-r s3 -n photos monday --yes":  "zeph-s3 restore --pool s3 --snap monday",
		"-r --prefix s3/k monday --yes": "zeph-s3 restore --pool s3 --snap monday",
		"s3/keys monday":                "zeph-s3 restore --pool s3 --snap monday",
		"-r s3-data empty --yes":        "zeph-s3 restore --snap empty",
	} {
		s.fails(cmdline.ExitFailed, want, strings.Fields("snap rollback "+line)...)
	}
	if got := run("omap ls s3/keys") + run("ls s3-data -n photos"); got != "0abc-1.cat.jpg\n" {
		t.Errorf("a rejected rollback has had an effect: %s", got)
	}

	// A namespace that is not a bucket belongs to another program. One that only the snapshot lists as a bucket does not.
	run("xattr set s3/state k v -n app")
	run("snap rollback -r s3 -n app monday --yes")
	s.fails(cmdline.ExitFailed, "not found", "stat", "s3/state", "-n", "app")
	run("omap rm s3/buckets photos")
	s.fails(cmdline.ExitFailed, "belongs to an S3 gateway", "snap", "rollback", "-r", "s3", "-n", "photos", "monday", "--yes")

	// Only the snapshot shows that this was a gateway's pool.
	run("rm s3/runs")
	s.fails(cmdline.ExitFailed, "belongs to an S3 gateway", "snap", "rollback", "-r", "s3", "monday", "--yes")

	// Another program may keep its objects in the same pool.
	run("xattr set s3/notes/today k v")
	run("snap rollback -r s3/notes monday --yes")
	s.fails(cmdline.ExitFailed, "not found", "stat", "s3/notes/today")
}
