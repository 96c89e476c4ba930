package deploy

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"zeph/internal/test/testenv"
)

// These tests only render the Helm chart. test/k8s runs it on Kubernetes.
const chart = "helm/zeph"

// helm runs Helm without a cluster, and returns its output. The error includes what Helm printed.
func helm(t *testing.T, args ...string) (string, error) {
	t.Helper()
	if _, err := exec.LookPath("helm"); err != nil {
		testenv.Needs(t, fmt.Errorf("%w; conda-forge has it as kubernetes-helm", err))
	}
	testenv.Long(t, "needs Helm")
	cmd := exec.Command("helm", append(args, "--kube-version", "1.30.0")...)
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = append(os.Environ(), "KUBECONFIG="+os.DevNull), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%w\n%s%s", err, out, &stderr)
	}
	return string(out), err
}

type container struct {
	Name            string
	Resources       struct{ Limits map[string]any }
	SecurityContext struct {
		ReadOnly bool `yaml:"readOnlyRootFilesystem"`
	} `yaml:"securityContext"`
}

// object has the fields of a Kubernetes object that the tests look at.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Spec     struct {
		Groups   any // of a PrometheusRule
		Template struct {
			Spec struct {
				Containers     []container
				InitContainers []container `yaml:"initContainers"`
			}
		}
	}
}

func render(t *testing.T, release, set string) (objects []object) {
	t.Helper()
	out, err := helm(t, "template", release, chart, "--set", set)
	if err != nil {
		t.Fatal(err)
	}
	for text := range strings.SplitSeq(out, "\n---\n") {
		var o object
		if err := yaml.Unmarshal([]byte(text), &o); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		objects = append(objects, o)
	}
	return objects
}

func TestChartLints(t *testing.T) {
	t.Parallel()
	const set = "prometheus.enabled=true,failureDomain=zone,backup.enabled=true"
	if _, err := helm(t, "lint", "--strict", chart, "--set", set); err != nil {
		t.Error(err)
	}
}

// A chart cannot read files outside its directory, and a Go module cannot contain symlinks, so the chart has a copy of
// the alerts.
func TestChartAlertsAreCurrent(t *testing.T) {
	want, err := os.ReadFile("prometheus/rules.yml")
	if got, _ := os.ReadFile(chart + "/rules.yml"); err != nil || string(got) != string(want) {
		t.Errorf("the copy is stale (error: %v); run: cp deploy/prometheus/rules.yml deploy/%s/", err, chart)
	}
}

func TestChartObjects(t *testing.T) {
	t.Parallel()
	var rules struct{ Groups any }
	text, err := os.ReadFile("prometheus/rules.yml")
	if err != nil || yaml.Unmarshal(text, &rules) != nil {
		t.Fatalf("cannot read the alerts: %v", err)
	}
	kinds := map[string]int{}
	for _, o := range render(t, "zeph", "prometheus.enabled=true,backup.enabled=true") {
		kinds[o.Kind]++
		if o.Kind == "PrometheusRule" && !reflect.DeepEqual(o.Spec.Groups, rules.Groups) {
			t.Errorf("the chart's alerts differ from rules.yml: %v", o.Spec.Groups)
		}
		for _, c := range append(o.Spec.Template.Spec.Containers, o.Spec.Template.Spec.InitContainers...) {
			if !c.SecurityContext.ReadOnly || len(c.Resources.Limits) != 2 {
				t.Errorf("%s has the container %+v", o.Metadata.Name, c)
			}
		}
	}
	for kind, want := range map[string]int{"StatefulSet": 2, "PodDisruptionBudget": 3, "PrometheusRule": 1, "Secret": 0} {
		if kinds[kind] != want {
			t.Errorf("there are %d objects of the kind %s, want %d", kinds[kind], kind, want)
		}
	}
}

// Unusual release names must produce valid object names that do not collide. The test also checks that the chart
// creates no cluster-scoped objects with these values.
func TestChartNames(t *testing.T) {
	t.Parallel()
	valid, seen := regexp.MustCompile(`^[a-z][a-z0-9-]{0,50}[a-z0-9]$`), map[string]bool{}
	long := strings.Repeat("x", 52)
	for _, release := range []string{"zeph", "1.a", "1-a", long + "1", long + "2", long[:39]} {
		const set = "failureDomain=pod,scaleGuard=false,podSecurityContext.runAsUser=null,backup.enabled=true"
		for _, o := range render(t, release, set) {
			key := o.Kind + "/" + o.Metadata.Name
			if !valid.MatchString(o.Metadata.Name) || seen[key] || strings.HasPrefix(o.Kind, "Cluster") {
				t.Errorf("the release %s has %s", release, key)
			}
			seen[key] = true
		}
	}
}

func TestChartRejectsBadValues(t *testing.T) {
	t.Parallel()
	for set, want := range map[string]string{
		"enabled=false":                                 "parent chart",
		"s3.buckets={10.0.0.1}":                         "IP address",
		"backup.restoring=true":                         "needs backup.enabled",
		"backup.keep=0":                                 "keep",
		"backup.args={--keep=3}":                        "set backup.keep",
		"backup.args={--keep}":                          "set backup.keep",
		"backup.activeDeadlineSeconds=0":                "activeDeadlineSeconds",
		"backup.schedule=nightly":                       "schedule",
		"osds=5":                                        "osds",
		"osd.replica=5":                                 "replica",
		"osd.replicas=2":                                "replicas",
		"mon.replicas=2":                                "replicas",
		"failureDomain=rack":                            "failureDomain",
		"osd.storage.size=10GB":                         "size",
		"s3.buckets={Photos}":                           "buckets",
		"podSecurityContext.runAsUser=0":                "runAsUser",
		"osd.storage.size=100Mi":                        "at least 1Gi",
		"osd.capacity=10Gi":                             "for the journal",
		"osd.resources.requests.memory=2G":              "exceeds the limit",
		"mon.resources.limits.cpu=10m":                  "exceeds the limit",
		"toolbox.resources.limits.memory=32Mi":          "at least 128Mi",
		"failureDomain=zone,mon.replicas=1":             "single monitor",
		"prometheus.enabled=true,web.enabled=false":     "needs web.enabled",
		"s3.env[0].name=ZEPH_S3_POOL,s3.env[0].value=x": "cannot set ZEPH_S3_POOL",
	} {
		if _, err := helm(t, "template", "zeph", chart, "--set", set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("--set %s: got %v, want an error with %q", set, err, want)
		}
	}
}

func TestChartBackupDeadline(t *testing.T) {
	t.Parallel()
	for set, want := range map[string]string{"": "86400", ",backup.activeDeadlineSeconds=2000000": "2000000"} {
		out, err := helm(t, "template", "zeph", chart, "-s", "templates/backup.yaml", "--set", "backup.enabled=true"+set)
		if err != nil || !strings.Contains(out, "\n      activeDeadlineSeconds: "+want+"\n") {
			t.Errorf("--set %q: the job does not have the deadline %s (error: %v)", set, want, err)
		}
	}
}

func TestChartAsOptionalDependency(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	const text = `{apiVersion: v2, name: app, version: 1.0.0, dependencies: [{name: zeph, version: "*", condition: zeph.enabled}]}`
	err := errors.Join(
		os.CopyFS(filepath.Join(parent, "charts/zeph"), os.DirFS(chart)),
		os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(text), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	for _, enabled := range []bool{false, true} {
		out, err := helm(t, "template", "app", parent, "--set", fmt.Sprint("zeph.enabled=", enabled))
		if err != nil || strings.Contains(out, "kind: StatefulSet") != enabled {
			t.Errorf("zeph.enabled=%v renders %d bytes (error: %v)", enabled, len(out), err)
		}
	}
}

// TestManualsHelmLines checks as much of kubernetes.md's blocks as Helm can without a cluster: it accepts their flags,
// their values take effect, and the chart has the objects that they name.
func TestManualsHelmLines(t *testing.T) {
	page, err := os.ReadFile("../docs/operate/kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	effects := map[string]string{
		"image.repository=registry.example.com/zeph,image.tag=v1": "registry.example.com/zeph:v1",
		"osd.replicas=5":         "replicas: 5",
		"image.tag=v2":           "zeph:v2",
		"backup.enabled=true":    "kind: CronJob",
		"backup.restoring=true":  "suspend: true",
		"backup.restoring=false": "suspend: false",
	}
	command := regexp.MustCompile(`(?m)^ *helm (\w+ (?:--install )?(\S+) (\S+) .*--set (\S+).*)$`)
	lines := command.FindAllStringSubmatch(string(page), -1)
	all := regexp.MustCompile(`(?m)^ *helm (install|upgrade) `).FindAll(page, -1)
	if len(lines) != len(effects) || len(lines) != len(all) {
		t.Errorf("the page's helm lines are not the %d that this test knows: %q", len(effects), lines)
	}
	for _, m := range lines {
		set := m[4]
		if strings.HasPrefix(set, "backup.restoring") {
			set += ",backup.enabled=true" // from the saved values
		}
		out, err := helm(t, "template", m[2], filepath.Join("..", m[3]), "--set", set)
		if want := effects[m[4]]; err != nil || want == "" || !strings.Contains(out, want) {
			t.Errorf("%s: does not render %q: %v", m[0], want, err)
		}
		if out, err := exec.Command("helm", append(strings.Fields(m[1]), "--help")...).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", m[0], err, out)
		}
	}

	names := make(map[string]bool)
	for _, o := range render(t, "zeph", "backup.enabled=true") {
		names[o.Metadata.Name] = true
	}
	for _, m := range regexp.MustCompile(`(?:deploy/|job/|data-|pod )(zeph-[a-z][a-z0-9]*)`).FindAllSubmatch(page, -1) {
		if !names[string(m[1])] {
			t.Errorf("the page names %s, which the chart does not have", m[0])
		}
	}
}
