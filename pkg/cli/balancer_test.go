package cli

import (
	"strings"
	"testing"

	"zeph/pkg/cli/cmdline"
	"zeph/zephtest"
)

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
