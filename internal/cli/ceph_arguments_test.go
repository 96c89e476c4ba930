package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/pkg/client"
	"zeph/pkg/status"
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
		want, not string // regular expressions that the output must and must not match
	}{
		{"ceph osd crush reweight osd.0 2", 0, "", ""},
		{"ceph osd crush create-or-move 0 7 root=default host=moved", 0, "", ""},
		{"ceph osd tree-from moved", 0, `2\.0+ +osd\.0`, `osd\.1`},
		{"ceph osd create", 0, "3", ""},
		{"ceph osd crush create-or-move osd.3 7 root=default host=fresh", 0, "with weight 7", ""},
		{"ceph osd df tree name moved -f json", 0, `"osd\.0"`, `osd\.1`},
		{"ceph osd df class nvme", 2, "no OSD has the device class", ""},
		{"ceph osd pool stats other -f json", 0, "other", "demo"},
		{"ceph osd pool stats other", 0, "^pool other id 2\n", "demo"},
		{"osd pool stats other -o json", 0, "not limited to other", ""},
		{"rados df -p other", 0, "other", "demo"},
		{"ceph log last 1 info audit", 0, "^[^\n]*crush add[^\n]*\n$", ""},
		{"ceph log last 100 error", 0, "", "info"},
		{"ceph pg ls-by-primary 3 -f json", 0, `pg_ready`, "pg_stats"},
		{"ceph pg dump_stuck unclean 300", 0, "^$", ""},
		{"ceph pg ls 2 -f json", 0, `"2\.0"`, `"1\.0"`},
		{"ceph mon dump 1", 22, "only the current monmap", ""},
		{"ceph mon metadata a -f json", 0, `^\{"addrs"`, ""},
		{"ceph osd utilization -f json", 22, "zeph osd df -o json", ""},
		{"ceph osd getmaxosd -f yaml", 0, "max_osd: 4", ""},
		{"ceph osd setcrushmap 7 -i map.txt", 22, "no version to compare", ""},
		{"ceph osd purge-new 3 --yes-i-really-mean-it", 22, "never booted", ""},
		{"ceph osd crush unlink moved", 22, "without a parent", ""},
		{"ceph auth export", 22, "individually", ""},
		{"ceph osd pool create app 8 4", 22, "pgp_num must equal pg_num", ""},
		{"ceph osd pool create app 8 8 --autoscale-mode on", 0, "", "no effect"},
		{"ceph osd pool get app pg_autoscale_mode", 0, "^pg_autoscale_mode: on\n$", ""},
		{"ceph osd pool create odd 8 --autoscale-mode maybe", 22, "expected off, warn or on", ""},
		{"ceph osd pool create odd 8 --size 99", 22, "zeph: pool create: pg_num 8 with size 99", "denied"},
		{"ceph osd pool create app 8 8 erasure", 22, "cannot change to type erasure", ""},
		{"ceph osd pool create app 0 0 replicated", 0, "nothing was changed", ""},
		{"ceph osd pool create rook 0 replicated replicated_rule --size 3", 0, "", ""},
		{"ceph osd pool get rook pg_num", 0, "^pg_num: 32\n$", ""},
		{"ceph osd pool ls", 0, "app", "odd"},
		{"ceph status --setuser ceph", 22, "--setuser", ""},
		{"ceph osd ls -p demo", 22, "--pool does not apply", ""},
		{"rados -p demo ls other", 1, "--pool does not apply", ""},
		{"rados -p demo bench 1 write -b 4K -O 4M", 1, "must be equal", ""},
		{"rados -p demo create x -t 2 --force-full", 1, "--force-full does not apply", ""},
		{"rados -p demo create x", 0, "", ""},
		{"rados -p demo cp x y --target-nspace ns", 0, "", ""},
		{"rados -p demo -N ns ls", 0, "^y\n$", ""},
		{"rados -p other create kept", 0, "", ""},
		{"rados purge demo", 1, "2 objects", ""},
		{"rados purge demo --yes-i-really-really-mean-it", 0, "removed 2 objects", ""},
		{"rados -p demo -N ns ls", 0, "^$", ""},
		{"rados -p other ls", 0, "^kept\n$", ""},
		{"rados cppool other demo", 0, "copied 1 object", ""},
		{"rados -p demo export -", 0, "objects/kept", ""},
		{"rados -p demo import --no-overwrite --dry-run -", 1, "the input is empty", ""},
		{"ceph osd info 0", 0, `^osd\.0 up `, `osd\.1`},
		{"ceph osd crush set-device-class ssd 0", 0, "", ""},
		{"ceph osd crush get-device-class 0", 0, "^ssd\n$", ""},
		{"osd crush ls moved", 0, "^osd.0\n$", ""},
		{"ceph osd stat extra -f json", 22, "expected: osd stat\n", "unknown command"},
		{"ceph osd find moved", 22, "expected: osd find OSD\n", "unknown command"},
		{"rados -p demo purge", 1, "expected: purge POOL\n", "unknown command"},
		{"ceph tell osd.* injectargs --osd-max-backfills=2 --osd-beacon-interval=2", 22, "a single --NAME=VALUE", ""},
		{"ceph config set osd.1 osd_max_backfills 7", 0, "", ""},
		{"ceph tell osd.* config get osd_max_backfills", 0, `osd\.1: \{\s+"osd_max_backfills": "7"`, ""},
		{"ceph tell osd.9 config get osd_max_backfills", 2, "does not exist", ""},
		{"ceph config set osd osd_scrub_min_interval 2h", 0, "", ""},
		{"ceph config get osd osd_scrub_min_interval", 0, "^7200\n$", ""},
		{"ceph config get osd osd_client_message_size_cap", 0, "^268435456\n$", ""},
		{"ceph config get osd osd_recovery_max_bytes", 0, "^0\n$", ""},
		{"ceph mon_status -f json", 0, `"name":"a",.*"rank":0,"state":"leader"`, ""},
		{"ceph osd set-group noout moved osd.1", 0, "", ""},
		{"ceph osd dump -f json", 0, `"crush_node_flags":\{"moved":\["noout"\]\}`, ""},
		{"ceph osd info 1", 0, " exists,noout,up ", ""},
		{"ceph osd dump 1 -f json", 0, "", "noout"},
	} {
		code, said := runWith(t, c, cl, strings.Fields(step.line))
		if code != step.code || !regexp.MustCompile(step.want).MatchString(said) || step.not != "" && regexp.MustCompile(step.not).MatchString(said) {
			t.Errorf("%s: exit code %d: %s", step.line, code, said)
		}
	}
}

// TestScrubMany checks which PGs are scrubbed by the commands that scrub a whole OSD or pool.
func TestScrubMany(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	c.Pool("other")
	cl := c.Client()
	var all status.PGList
	c.Command(&all, "pg ls", nil)
	led := len(slices.DeleteFunc(all.PGs, func(p status.PG) bool { return p.Primary != 0 }))
	for line, want := range map[string]int{"osd scrub 0 h0": led, "osd deep-scrub all": 16, "ceph osd pool repair other": 8} {
		if code, said := runWith(t, c, cl, strings.Fields(line)); code != 0 || !strings.Contains(said, fmt.Sprintf("instructed %d PG", want)) {
			t.Errorf("%s: exit code %d: %s; want %d PGs", line, code, said, want)
		}
	}
	c.Kill("osd.1")
	c.Kill("osd.2")
	c.Wait("inactive", func(s *status.Status) bool {
		return len(s.PGs.States) == 1 && strings.HasPrefix(s.PGs.States[0].State, "peered")
	})
	for line, want := range map[string]string{"pool scrub demo": "skipped 8 PGs", "osd scrub 1": "1: no OSD is up"} {
		if code, said := runWith(t, c, cl, strings.Fields(line)); code != 1 || !strings.Contains(said, want) {
			t.Errorf("%s: exit code %d: %s", line, code, said)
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
