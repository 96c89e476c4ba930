package cli

import (
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/core/cephreply"
	"zeph/zephtest"
)

func TestBalancerChangesARunningCluster(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 5)
	c.Pool("demo")
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"pool create wide --pg-num 16", cmdline.ExitDone, ""},
		{"balancer optimize --execute --mark-up-in", cmdline.ExitUsage, "cannot be used with --mark-up-in"},
		{"balancer optimize --max-moves 0", cmdline.ExitUsage, "expected at least 1"},
		{"ceph balancer optimize plan wide", cephreply.EINVAL, "plans are not stored"},
		{"ceph balancer execute plan", cmdline.ExitDone, "applied "},
		{"balancer optimize -o json", cmdline.ExitDone, `"moves": []`},
		{"osd dump", cmdline.ExitDone, "pg_upmap_items "},
		{"osd df", cmdline.ExitDone, "DEVIATION"},
		{"osd upmap 1.0", cmdline.ExitUsage, "FROM and TO are missing"},
		{"osd upmap 1.0 1", cmdline.ExitUsage, "expected pairs of OSDs"},
		{"osd upmap 1.0 1 2 --rm", cmdline.ExitUsage, "--rm takes a PG and no OSDs"},
		{"ceph osd pg-upmap-items 1.0 osd.7 osd.8", cephreply.EINVAL, "CRUSH does not map the PG to osd.7"},
		{"ceph osd rm-pg-upmap-items 1.0", cmdline.ExitDone, "pg 1.0 has no upmap"},
		{"ceph osd rm-pg-upmap-primary 1.0", cmdline.ExitDone, "nothing has changed"},
		{"ceph balancer mode crush-compat", cephreply.EINVAL, "expected upmap"},
		{"ceph balancer on", cmdline.ExitDone, "the balancer is on"},
		{"ceph balancer status", cmdline.ExitDone, `"active": true`},
		{"balancer off", cmdline.ExitDone, ""},
		{"balancer status", cmdline.ExitDone, "state      off\n"},
		{"balancer mode upmap-read", cmdline.ExitDone, "mode is upmap-read"},
		{"ceph osd pool set wide pg_autoscale_mode warn", cmdline.ExitDone, ""},
		{"ceph osd pool get wide pg_autoscale_mode", cmdline.ExitDone, "pg_autoscale_mode: warn"},
		{"pool autoscale-status", cmdline.ExitDone, "wide  warn"},
	} {
		if code, said := runOn(t, c, strings.Fields(step.line)); code != step.code || !strings.Contains(said, step.want) {
			t.Errorf("zeph %s: exit code %d, want %d and %q in:\n%s", step.line, code, step.code, step.want, said)
		}
	}
}

func TestBalancerReadsARunningCluster(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 4)
	c.Pool("demo")
	for _, step := range [][2]string{
		{"balancer eval", "default"},
		{"balancer optimize --tolerance 100", "# done: no OSD is more than 100 % above its share"},
		{"balancer hold -o json", `"moves": []`},
		{"config set mon osd_pool_default_pg_num 64", ""},
		{"pool autoscale-status -o json", `"ideal_pg_num": 64`},
	} {
		if code, said := runOn(t, c, strings.Fields(step[0])); code != cmdline.ExitDone || !strings.Contains(said, step[1]) {
			t.Errorf("zeph %s: exit code %d, want %q in:\n%s", step[0], code, step[1], said)
		}
	}
}
