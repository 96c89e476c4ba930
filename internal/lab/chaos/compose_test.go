package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// TestCompose injects the faults that TestScripts does not into containers under client load. Afterwards, another
// process undoes the faults that are still active.
func TestCompose(t *testing.T) {
	testenv.Long(t, "starts containers")
	needsCompose(t)
	buildImage(t)
	t.Setenv("ZEPH_CAPACITY", "1G")
	t.Cleanup(func() { openTarget = targets.Open })
	openTarget = func(name string, o targets.Options) (targets.Target, error) {
		target, err := targets.Open(name, o)
		if err != nil {
			return nil, err
		}
		return abandonedTarget{target, target.(targets.Containers), o, t}, nil
	}
	runScenario(t, scenario.Compose, `
cluster: {mons: 3, osds: 4, pg_num: 8}
workload: {writers: 3, readers: 2, objects: 12, think: 20ms}
steps:
  - {at: 2s, do: cut, osd: 1, way: out, until: osd.1 not up}
  - {after: 2s, do: wait}
  - {when: all pgs clean, within: 2m, do: refuse, osd: 2, until: osd.2 not up}
  - {after: 2s, do: wait}
  - {when: all pgs clean, within: 2m, do: stick, osd: 3, until: osd.3 not up}
  - {after: 2s, do: wait}
  - {when: all pgs clean, within: 2m, do: add, count: 2}
  - {when: osd.5 up, within: 2m, do: wait}
seconds: 10
heal: 180
`)
}

// abandonedTarget is a target that leaves its faults active when it is taken down, for another process to undo.
type abandonedTarget struct {
	targets.Target
	targets.Containers
	opts targets.Options
	t    *testing.T
}

func (l abandonedTarget) AddTogether(ctx context.Context, host string, count int) ([]string, error) {
	return l.Target.(interface {
		AddTogether(context.Context, string, int) ([]string, error)
	}).AddTogether(ctx, host, count)
}

func (l abandonedTarget) Down(context.Context) error {
	ctx := l.t.Context() // the caller's deadline is meant for the teardown alone, which is only the last step here
	must := func(err error) {
		l.t.Helper()
		if err != nil {
			l.t.Error(err)
		}
	}
	for _, f := range []fault.Fault{{Verb: "fill", Side: []string{"osd.3"}, Share: 10_00}, {Verb: "delay", Side: []string{"osd.3"}, Delay: time.Millisecond}, {Verb: "cut", Side: []string{"osd.0"}}, {Verb: "pause", Side: []string{"mon.b"}}, {Verb: "kill", Side: []string{"osd.2"}}, {Verb: "stick", Side: []string{"osd.1"}}} {
		must(l.Inject(ctx, f))
	}
	other, err := targets.Open(scenario.Compose, l.opts)
	must(err)
	must(other.Mend(ctx))
	daemons, err := other.Daemons(ctx)
	must(err)
	if len(daemons) != 3+4+2 || daemons[7].Name != "osd.4" || daemons[0].Name != "mon.a" {
		l.t.Errorf("daemons: %+v", daemons)
	}
	for _, d := range daemons {
		if d.State != deployment.Running {
			l.t.Errorf("%s is %s", d.Name, d.State)
		}
	}
	var now struct {
		Project string
		Resized []any
	}
	text, err := os.ReadFile(filepath.Join(l.opts.Folder, "cluster", "compose.json"))
	must(errors.Join(err, json.Unmarshal(text, &now)))
	if listed, err := other.List().List(); len(now.Resized)+len(listed) > 0 || err != nil {
		l.t.Errorf("not taken back: %+v, %v, %v", now, listed, err)
	}
	must(other.Down(ctx))
	if left, err := exec.Command("docker", "ps", "-aq", "--filter", "label=com.docker.compose.project="+now.Project).Output(); len(left) > 0 || err != nil {
		l.t.Errorf("left: %s, %v", left, err)
	}
	if rules, _ := exec.Command("iptables", "-S", "DOCKER-USER").Output(); strings.Contains(string(rules), now.Project) {
		l.t.Errorf("left:\n%s", rules)
	}
	return nil
}

// needsCompose skips the test if this machine cannot inject faults into containers. In CI, it fails the test instead.
func needsCompose(t *testing.T) {
	t.Helper()
	target, err := targets.Open(scenario.Compose, targets.Options{Folder: t.TempDir()})
	for _, verb := range []string{"cut", "stick", "rot"} {
		if err == nil {
			err = target.Can(verb)
		}
	}
	testenv.Needs(t, err)
}

// buildImage builds an image with the current binaries, unless ZEPH_VERSION names one to test.
func buildImage(t *testing.T) {
	t.Helper()
	if os.Getenv("ZEPH_VERSION") != "" {
		return
	}
	t.Setenv("ZEPH_VERSION", fmt.Sprint("zephtest", os.Getpid()))
	t.Setenv("ZEPH_BUILD_TARGET", "local")
	if err := programs.BuildImage("../../.."); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { exec.Command("docker", "image", "rm", "-f", "zeph:"+os.Getenv("ZEPH_VERSION")).Run() })
}
