package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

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
	run("omap set s3/keys alice secret --force")
	run("omap set s3/buckets logs {} --force")
	run(`omap set s3/buckets photos {"data_pool":"s3-data"} --force`)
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
	run("omap rm s3/keys alice --force")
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
	run("omap rm s3/buckets photos --force")
	s.fails(cmdline.ExitFailed, "belongs to an S3 gateway", "snap", "rollback", "-r", "s3", "-n", "photos", "monday", "--yes")

	// Only the snapshot shows that this was a gateway's pool.
	run("rm s3/runs --force")
	s.fails(cmdline.ExitFailed, "belongs to an S3 gateway", "snap", "rollback", "-r", "s3", "monday", "--yes")

	// Another program may keep its objects in the same pool.
	run("xattr set s3/notes/today k v")
	run("snap rollback -r s3/notes monday --yes")
	s.fails(cmdline.ExitFailed, "not found", "stat", "s3/notes/today")
}

// gatewayChanges has, for each object command that is not read-only, the arguments with which it would change a gateway's
// objects. A command that cannot do so has none, and a comment that says why.
var gatewayChanges = map[string][]string{
	"put":         {"s3/keys site/keys", "s3 site", "s3/keys site/keys --offset 1", "s3/index.0of16 site/keys -n photos"},
	"append":      {"s3/keys site/keys", "s3-data/0abc-1.cat.jpg site/keys -n photos"},
	"cas":         {"s3/kms site/keys --absent"},
	"truncate":    {"s3/keys 0"},
	"cp":          {"s3/keys s3/keys --snap monday", "-r s3 s3 --snap monday", "-r s3-data s3-data --snap monday"},
	"sync":        {"site s3 --delete", "site s3 -n photos --delete", "site s3-data -n photos --delete"},
	"xattr set":   {"s3/runs s3.format 2"},
	"xattr rm":    {"s3/runs s3.format"},
	"omap set":    {"s3/keys eve secret"},
	"omap rm":     {"s3/buckets logs"},
	"omap clear":  {"s3/keys"},
	"pool import": {"s3.tar s3", "s3.tar s3 --overwrite", "s3.tar s3 --object keys --overwrite"},
	"pool copy":   {"s3 s3 --snap monday --overwrite", "s3-data s3-data --snap monday --overwrite"},
	"rm": {
		"s3/buckets", "-r s3 --yes", "-r --prefix s3/k --yes", "-r s3 -n photos --yes", "-r s3-data --all-namespaces --yes",
	},

	"snap rollback": nil, // has no --force; see TestRollBackPoolOfBuckets
	"get":           nil, // writes only files
	"pool export":   nil, // likewise
	"notify":        nil, // stores nothing
	"trace":         nil, // likewise
	"gc":            nil, // removes only chunks that belong to no object
	"bench write":   nil, // uses names of its own, as do the next three

	"bench overwrite": nil, "bench read": nil, "bench mixed": nil,
}

func TestEveryCommandSparesTheGateway(t *testing.T) {
	t.Chdir(t.TempDir())
	s, run := s3Shell(t)
	if err := os.Mkdir("site", 0o755); err != nil {
		t.Fatal(err)
	}
	run("get s3/keys site/keys")
	run("omap set s3/index.0of16 ccat.jpg {} -n photos --force")
	run("snap create s3 monday")
	run("snap create s3-data monday")
	run("pool export s3 s3.tar")
	state := func() string {
		return run("stat s3/runs s3/keys s3/buckets") + run("stat s3/index.0of16 s3-data/0abc-1.cat.jpg -n photos") + run("ls s3")
	}
	before := state()
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
		path := strings.TrimPrefix(cmd.CommandPath(), "zeph ")
		isForObjects := cmd.Flags().ShorthandLookup("n") != nil && cmd.Flags().Lookup("namespace") != nil
		if !isForObjects || cmdline.EffectOf(cmd) == cmdline.Looks {
			return
		}
		lines, isListed := gatewayChanges[path]
		if hasForce := cmd.Flags().Lookup("force") != nil; !isListed || hasForce != (lines != nil) {
			t.Errorf("zeph %s: open its pool with poolToChange, wrap it in withForce, and add it to gatewayChanges", path)
		}
		for _, line := range lines {
			s.fails(cmdline.ExitFailed, "to go ahead anyway, add --force", strings.Fields(path+" "+line)...)
		}
	}
	walk(Command())
	s.fails(cmdline.ExitFailed, "add --force", "rados", "-p", "s3", "rm", "keys")
	if after := state(); after != before {
		t.Errorf("a rejected command has had an effect:\n%s\nwas\n%s", after, before)
	}

	// Other programs' objects, downloads and additions to a data pool need no flag.
	for _, line := range []string{
		"sync site s3 -n app --delete", "rm -r s3 -n app --yes", "sync site s3/www --delete", "rm -r s3/www --yes",
		"put s3/notes site/keys", "put demo/keys site/keys", "sync s3 copy", "pool copy demo s3-data",
		"rados -p s3 rm keys --force", "sync site s3 --delete --force",
	} {
		run(line)
	}
}

// TestOrdinaryPutAsksNothing uses a pool that accepts no request, so the error shows which one was sent first.
func TestOrdinaryPutAsksNothing(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		s := newShell(t)
		s.c.Command(nil, "pool create", client.Args{"name": "unfit", "pg_num": "2", "size": "5", "min_size": "4"})
		for line, asks := range map[string]bool{"put unfit/cat.jpg -": false, "put unfit/cat.jpg - -n photos": false, "put unfit/keys -": true} {
			_, said, code := s.run(nil, strings.Fields(line)...)
			if code == cmdline.ExitDone || strings.Contains(said, "cannot tell whether this would change") != asks {
				t.Errorf("zeph %s: exit code %d\n%s", line, code, said)
			}
		}
	})
}
