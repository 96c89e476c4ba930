package deploy

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// copyChart returns a copy of the chart in which edit has changed the files that match a pattern.
func copyChart(t *testing.T, pattern string, edit func([]byte) []byte) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "zeph")
	if err := os.CopyFS(dir, os.DirFS(chart)); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, pattern)) // the pattern is valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, edit(text), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// With --reuse-values, the values of the release's previous chart take the place of values.yaml.
func TestChartWithValuesOfRelease05(t *testing.T) {
	t.Parallel()
	old := copyChart(t, "values.yaml", func(text []byte) []byte {
		section := regexp.MustCompile(`(?m)^backup:\n(  .*\n)+`)
		if !section.Match(text) {
			t.Fatal("values.yaml has no backup section")
		}
		return section.ReplaceAll(text, nil)
	})
	for _, set := range []string{"image.tag=v2", "backup.enabled=true"} {
		got, err := helm(t, "template", "zeph", old, "--set", set)
		if want, _ := helm(t, "template", "zeph", chart, "--set", set); err != nil || got != want {
			t.Errorf("--set %s renders other objects than with the current defaults (error: %v)", set, err)
		}
	}
}

func TestChartWhileRestoring(t *testing.T) {
	t.Parallel()
	out, err := helm(t, "template", "zeph", chart, "--set", "backup.enabled=true,backup.restoring=true",
		"--set", "backup.existingClaim=nfs,s3.env[0].name=ZEPH_S3_MASTER_KEY,s3.env[0].value=key")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{
		"replicas: 0": 1, "suspend: true": 1, "--pool=s3": 0,
		`claimName: "nfs"`: 2, "\nkind: PersistentVolumeClaim": 0, "ZEPH_S3_MASTER_KEY": 2,
	} {
		if got := strings.Count(out, text); got != want {
			t.Errorf("%q occurs %d times, want %d", text, got, want)
		}
	}
}

// TestChartAgainstCluster replaces the templates' lookup calls, which find nothing under helm template, with values
// that describe a cluster with four nodes.
func TestChartAgainstCluster(t *testing.T) {
	t.Parallel()
	lookup := regexp.MustCompile(`\(lookup "\S+" "(\w+)" \S+ ([^ )]+)\)`)
	dir := copyChart(t, "templates/*", func(text []byte) []byte {
		return lookup.ReplaceAll(text, []byte(`(get $$.Values.global (print "$1/" $2) | default dict)`))
	})
	const (
		alone   = `{affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: []}}}`
		sharing = `{}`
		tainted = `{taints: [{key: gpu, value: a, effect: NoSchedule}]}`

		checks, skips = "all-ready", `zeph/allow-unready: "%d"`
		twoSteps      = "first upgrade with only --set osd.onePerNode=false,osd.replicas=3"
		tolerate      = "tolerations[0].key=gpu,tolerations[0].value="
	)
	for name, c := range map[string]struct {
		osds    int    // the replicas of the running StatefulSet; 3 if zero
		podSpec string // its pods' spec; alone if empty
		waiver  int    // the allowUnready that it records
		nodeD   string // the spec of the only node without an OSD
		set     string
		want    string // in the output or the error
		absent  string
	}{
		"fits":             {set: "osd.replicas=4", want: "ZEPH_JOINED"},
		"too many":         {set: "osd.replicas=5", want: twoSteps},
		"both at once":     {set: "osd.replicas=5,osd.onePerNode=false", want: twoSteps},
		"pods at once":     {set: "osd.replicas=5,failureDomain=pod", want: twoSteps},
		"already sharing":  {podSpec: sharing, set: "osd.replicas=5,osd.onePerNode=false", want: "replicas: 5"},
		"stop sharing":     {osds: 5, podSpec: sharing, set: "osd.replicas=5", want: "need 5 nodes"},
		"on demand":        {set: "osd.replicas=5,waitForHealth=false", want: "replicas: 5"},
		"lost node":        {osds: 5, set: "osd.replicas=5", want: "replicas: 5"},
		"selected":         {set: "osd.nodeSelector.disk=ssd", want: "only 1 of 4"},
		"no zones":         {set: "failureDomain=zone", want: "needs 3 zones"},
		"tainted":          {nodeD: tainted, set: "osd.replicas=4", want: "only 3 of 4"},
		"tolerated":        {nodeD: tainted, set: "osd.replicas=4," + tolerate + "a", want: "replicas: 4"},
		"other toleration": {nodeD: tainted, set: "osd.replicas=4," + tolerate + "b", want: "only 3 of 4"},

		"waived":        {set: "allowUnready=true", want: fmt.Sprintf(skips, 1), absent: checks},
		"waiver reused": {waiver: 1, set: "allowUnready=true", want: `ZEPH_WAIVER, value: "2"`},
		"older waiver":  {waiver: 3, set: "allowUnready=2", want: `ZEPH_WAIVER, value: "4"`},
		"waived again":  {waiver: 1, set: "allowUnready=2", want: fmt.Sprintf(skips, 2), absent: checks},
		"waiver reset":  {waiver: 2, set: "allowUnready=false", want: checks, absent: "zeph/allow-unready"},
	} {
		values := filepath.Join(t.TempDir(), "values.yaml")
		text := fmt.Sprintf(`global:
  Node/:
    items:
      - {metadata: {name: a, labels: {disk: ssd}}, spec: {taints: [{key: cordoned, effect: NoSchedule}]}}
      - {metadata: {name: b}}
      - {metadata: {name: c}}
      - {metadata: {name: d}, spec: %s}
  Pod/: {items: [{metadata: {name: zeph-osd-0}, spec: {nodeName: a}}]}
  StatefulSet/zeph-mon: {spec: {replicas: 3, template: {spec: %s}}}
  StatefulSet/zeph-osd:
    metadata: {annotations: {zeph/allow-unready: "%d"}}
    spec: {replicas: %d, template: {spec: %s}}
`, cmp.Or(c.nodeD, "{}"), alone, c.waiver, cmp.Or(c.osds, 3), cmp.Or(c.podSpec, alone))
		if err := os.WriteFile(values, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		out, err := helm(t, "template", "zeph", dir, "--is-upgrade", "-f", values, "--set", c.set)
		if err != nil {
			out = err.Error()
		}
		unwanted := c.absent != "" && strings.Contains(out, c.absent)
		if unwanted || !strings.Contains(out, c.want) {
			t.Errorf("%s: want %q without %q, got %.400s", name, c.want, c.absent, out)
		}
	}
}
