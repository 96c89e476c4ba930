package cli

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"zeph/pkg/cli/app"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// TestCephArgumentsAreNotDropped runs ceph and rados command lines whose arguments must be applied, rejected or warned
// about.
func TestCephArgumentsAreNotDropped(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	c.Pool("other")
	cl := c.Client()
	for _, step := range []struct {
		line      string
		code      int
		want, not string // regular expressions
	}{
		{"ceph osd crush reweight osd.0 2", 0, "", ""},
		{"ceph osd crush create-or-move 0 7 root=default host=moved", 0, "", ""},
		{"ceph osd tree-from moved", 0, `2\.0+ +osd\.0`, `osd\.1`},
		{"ceph osd create", 0, "3", ""},
		{"ceph osd crush create-or-move osd.3 7 root=default host=fresh", 0, "with weight 7", ""},
		{"ceph osd df tree name moved -f json", 0, `"osd\.0"`, `osd\.1`},
		{"ceph osd df class nvme", 1, "is not an OSD, a bucket or a device class", ""},
		{"ceph osd pool stats other -f json", 0, "other", "demo"},
		{"ceph osd pool stats other", 0, "not limited to other", ""},
		{"rados df -p other", 0, "other", "demo"},
		{"ceph log last 1 info audit", 0, "^[^\n]*crush add[^\n]*\n$", ""},
		{"ceph log last 100 error", 0, "", "info"},
		{"ceph pg ls-by-primary 3 -f json", 0, `"pgs": \[\]`, ""},
		{"ceph pg dump_stuck unclean 300", 2, `state "300"`, ""},
		{"ceph mon dump 1", 2, "only the current monmap", ""},
		{"ceph mon metadata a -f json", 2, "cannot be limited to a", ""},
		{"ceph osd setcrushmap 7 -i map.txt", 2, "no version to compare", ""},
		{"ceph osd purge-new 3 --yes-i-really-mean-it", 2, "never booted", ""},
		{"ceph osd crush unlink moved", 2, "without a parent", ""},
		{"ceph auth export", 2, "individually", ""},
		{"ceph osd pool create app 8 4", 2, "pgp_num must equal pg_num", ""},
		{"ceph osd pool create app 8 8 --autoscale-mode on", 0, "--autoscale-mode has no effect", ""},
		{"ceph status --setuser ceph", 2, "--setuser", ""},
		{"ceph osd ls -p demo", 2, "--pool does not apply", ""},
		{"rados -p demo ls other", 2, "--pool does not apply", ""},
		{"rados -p demo bench 1 write -b 4K -O 4M", 2, "must be equal", ""},
		{"rados -p demo create x -t 2 --force-full", 2, "--force-full does not apply", ""},
		{"rados -p demo create x", 0, "", ""},
		{"rados -p demo cp x y --target-nspace ns", 0, "", ""},
		{"rados -p demo -N ns ls", 0, "^y\n$", ""},
		{"rados cppool demo other", 2, "zeph cp -r", "get -r"},
		{"rados -p demo export file", 2, "zeph cp -r", "get -r"},
		{"ceph osd info 0", 2, "zeph osd dump", `osd in\b`},
		{"ceph osd crush get-device-class 0", 2, "zeph crush tree", "set-device-class"},
	} {
		code, said := runWith(t, c, cl, strings.Fields(step.line))
		if code != step.code || !regexp.MustCompile(step.want).MatchString(said) || step.not != "" && regexp.MustCompile(step.not).MatchString(said) {
			t.Errorf("%s: exit code %d: %s", step.line, code, said)
		}
	}
}

// TestCephEnvironment checks which cluster, client and keyring a command line selects.
func TestCephEnvironment(t *testing.T) {
	t.Setenv("CEPH_CONF", "conf")
	t.Setenv("CEPH_KEYRING", "ring")
	for _, tt := range [][3]string{ // CEPH_ARGS, command line, expected selection
		{"", "ceph status", "conf client.admin ring"},
		{"--id app -k other", "ceph osd out 3", "conf client.app other"},
		{"--name client.app -c args", "ceph status --id me", "args client.me ring"},
		{"--id app", "ceph audit ls --last 3", "conf client.app ring"},
		{"-p demo", "rados -c line --cluster ceph ls", "line client.admin ring"},
		{"--id app", "status", " client.admin "},
		{"", "ceph status --id app --keyfile key", "conf client.app ring+key"},
		{"--keyfile key", "ceph audit ls --last 3", "conf client.admin ring+key"},
		{"--key secret", "ceph status", "nothing"},
		{"-m 127.0.0.1", "ceph status", "nothing"},
	} {
		t.Setenv("CEPH_ARGS", tt[0])
		got := "nothing"
		record := func(a *app.App) error {
			got = strings.Join([]string{a.Cluster, a.ClientName(), a.Options().Keyring}, " ")
			if file := a.Options().KeyFile; file != "" {
				got += "+" + file
			}
			return errors.New("no cluster")
		}
		runApp(t.Context(), &app.App{Stdout: io.Discard, Stderr: io.Discard,
			Connect: func(_ context.Context, a *app.App) (app.Commander, error) { return nil, record(a) },
			Open:    func(_ context.Context, a *app.App) (*client.Client, error) { return nil, record(a) },
		}, strings.Fields(tt[1]))
		if got != tt[2] {
			t.Errorf("CEPH_ARGS=%q %s: %q, want %q", tt[0], tt[1], got, tt[2])
		}
	}
}
