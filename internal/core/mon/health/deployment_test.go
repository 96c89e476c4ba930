package health

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
)

// Advice names the commands of the deployment at hand, and no others.
func TestAdviceOfDeployments(t *testing.T) {
	tools := regexp.MustCompile(`docker compose|kubectl|helm|systemctl|kill -CONT|zeph lab`)
	for name, want := range map[string][]string{
		"": {"on host h2: systemctl start zeph-osd@3", "kill -CONT", "zeph lab osd start 3"},
		softstate.Compose: {
			"docker compose up -d --no-deps --no-recreate h2-osd-3",
			"docker compose unpause h2-osd-3", "docker compose start osd-extra",
			"docker compose up -d --no-deps --no-recreate mon-b",
			"--force-recreate h2-osd-3", "--force-recreate mon-b", "docker network connect NETWORK 3f9c1a7be204",
		},
		softstate.Kubernetes: {"kubectl describe pod", "component=osd", "component=mon", "helm upgrade"},
	} {
		v := &softstate.View{Self: softstate.Self{Name: "a", Deployment: name}}
		own, extra := &status.Going{OSD: 3, Host: "h2"}, &status.Going{OSD: 6, Host: "3f9c1a7be204"}
		steps := slices.Concat(
			[]advice{startOSDAdvice(v, own), silentOSDAdvice(v, own), silentOSDAdvice(v, extra), addOSDsAdvice(v)},
			missingMonAdvice(v, "b"), partitionedOSDAdvice(v, own), partitionedOSDAdvice(v, extra))
		c := (&check{Next: steps}).report()
		checkCommands(t, &c)
		all := strings.Join(c.Next, "\n")
		if !strings.Contains(all, "if mon.b is running, heal the network partition") {
			t.Errorf("deployment %q: the advice does not allow for a partitioned monitor:\n%s", name, all)
		}
		for _, text := range want {
			if !strings.Contains(all, text) {
				t.Errorf("deployment %q: no %q in\n%s", name, text, all)
			}
		}
		for _, tool := range tools.FindAllString(all, -1) {
			if !strings.Contains(strings.Join(want, "\n"), tool) {
				t.Errorf("deployment %q: the advice names %s:\n%s", name, tool, all)
			}
		}
	}
}
