//go:build k8s

package k8s

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	chart     = "../../deploy/helm/zeph"
	namespace = "store"
	patience  = 6 * time.Minute // for any one step, on a loaded machine
)

// try runs a command, and returns its output. The error includes stderr.
func try(stdin string, words ...string) (string, error) {
	cmd := exec.Command(words[0], words[1:]...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", strings.Join(words, " "), err, out, &stderr)
	}
	return string(out), err
}

// line splits a kubectl or helm command line into arguments, and adds the namespace. It does not support quoting.
func line(format string, args ...any) []string {
	words := slices.Insert(strings.Fields(fmt.Sprintf(format, args...)), 1, "--namespace", namespace)
	if words[0] == "helm" && slices.Contains([]string{"install", "upgrade", "rollback"}, words[3]) {
		words = slices.Insert(words, 4, "--timeout", patience.String())
	}
	return words
}

// run runs a kubectl or helm command line that must succeed.
func run(t *testing.T, format string, args ...any) string {
	t.Helper()
	out, err := try("", line(format, args...)...)
	check(t, err)
	return strings.TrimSpace(out)
}

// rejected runs a kubectl or helm command line that must fail with the given text.
func rejected(t *testing.T, want, format string, args ...any) {
	t.Helper()
	_, err := try("", line(format, args...)...)
	wantError(t, err, want)
}

// wantError checks that err contains all of the given texts.
func wantError(t *testing.T, err error, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Fatalf("got %v, want an error with %q", err, text)
		}
	}
}

func apply(t *testing.T, manifest string) {
	t.Helper()
	_, err := try(manifest, line("kubectl apply -f -")...)
	check(t, err)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually repeats f until it succeeds.
func eventually(t *testing.T, f func() error) {
	t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(time.Second) {
		err := f()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// setUp creates the namespace, and stands in for a storage provider, unless an earlier test has. Every node can mount
// the volumes, as with network storage.
func setUp(t *testing.T) {
	if os.Getenv("K8S_STATE") == "" {
		t.Fatal("this test needs its own Kubernetes: run make k8s-test")
	}
	if run(t, "kubectl get namespace %s --ignore-not-found", namespace) != "" {
		return
	}
	run(t, "kubectl create namespace %s", namespace)
	run(t, "kubectl label namespace %s pod-security.kubernetes.io/enforce=restricted", namespace)
	run(t, "kubectl config set-context --current --namespace %s", namespace) // for the manual's commands
	manifest := `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: test, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
`
	for i := range 80 {
		dir := filepath.Join(os.Getenv("K8S_STATE"), "volumes", strconv.Itoa(i))
		check(t, os.MkdirAll(dir, 0o755))
		manifest += fmt.Sprintf(`---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-%d}
spec:
  storageClassName: test
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: %q}
  nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]]}}
`, i, dir)
	}
	apply(t, manifest)
}

// release is an installation of the chart.
type release struct {
	name, prefix string
	values       string // the arguments of helm install that set values
	admin        *client.Client
}

// install installs the release, and returns what Helm prints.
func (r *release) install(t *testing.T) string {
	t.Helper()
	return run(t, "helm install %s %s %s", r.name, chart, r.values)
}

// upgrade changes values, and waits for all pods.
func (r *release) upgrade(t *testing.T, set string) {
	t.Helper()
	run(t, "helm upgrade %s %s --reuse-values --wait --set %s", r.name, chart, set)
}

// uninstall removes the release, and waits until its pods are gone.
func (r *release) uninstall(t *testing.T) {
	t.Helper()
	run(t, "helm uninstall %s", r.name)
	eventually(t, func() error {
		if n := len(r.pods(t, allComponents+",backup,backup-job")); n > 0 {
			return fmt.Errorf("%d pods are left", n)
		}
		return nil
	})
}

// secret returns the files in one of the release's Secrets.
func (r *release) secret(t *testing.T, role string) map[string][]byte {
	t.Helper()
	var s struct{ Data map[string][]byte }
	check(t, json.Unmarshal([]byte(run(t, "kubectl get secret %s-%s -o json", r.prefix, role)), &s))
	return s.Data
}

// open connects with the given files from the administrator's Secret.
func (r *release) open(t *testing.T, files ...string) (*client.Client, error) {
	dir, all := t.TempDir(), r.secret(t, "admin")
	for _, name := range files {
		check(t, os.WriteFile(filepath.Join(dir, name), all[name], 0o600))
	}
	return client.Open(t.Context(), func(o *client.OpenOptions) { o.ClusterFile = filepath.Join(dir, "zeph.yaml") })
}

// connect sets r.admin until the end of the test.
func (r *release) connect(t *testing.T) {
	c, err := r.open(t, "zeph.yaml", "zeph.client.admin.keyring")
	check(t, err)
	t.Cleanup(func() { c.Close() })
	r.admin = c
}

// zeph runs a command in the toolbox.
func (r *release) zeph(t *testing.T, args string) string {
	t.Helper()
	return run(t, "kubectl exec deploy/%s-toolbox -- zeph %s", r.prefix, args)
}

func ask[T any](t *testing.T, r *release, command string) (reply T, err error) {
	answer, err := r.admin.MonCommand(t.Context(), command, nil)
	if err == nil {
		err = json.Unmarshal(answer.JSON, &reply)
	}
	return reply, err
}

func (r *release) osdmap(t *testing.T) *osdmap.Map {
	t.Helper()
	m, err := r.admin.Map(t.Context(), client.MapOptions{Fresh: true})
	check(t, err)
	return m
}

// pod holds what the tests need to know about a pod.
type pod struct {
	Metadata struct{ Name, UID, DeletionTimestamp string }
	Spec     struct{ NodeName string }
	Status   struct {
		PodIP             string
		ContainerStatuses []struct {
			Ready        bool
			RestartCount int
			Image        string
		}
	}
}

// pods returns the pods of the given comma-separated components, keyed by name.
func (r *release) pods(t *testing.T, components string) map[string]pod {
	t.Helper()
	out, err := try("", append(line("kubectl get pods -o json -l"),
		fmt.Sprintf("zeph/cluster=%s,app.kubernetes.io/component in (%s)", r.prefix, components))...)
	check(t, err)
	var list struct{ Items []pod }
	check(t, json.Unmarshal([]byte(out), &list))
	pods := make(map[string]pod)
	for _, p := range list.Items {
		pods[p.Metadata.Name] = p
	}
	return pods
}

const allComponents = "mon,osd,s3,web,toolbox"

// settle waits until all pods are ready, and the cluster is healthy and clean with the given number of OSDs.
func (r *release) settle(t *testing.T, osds int) {
	t.Helper()
	eventually(t, func() error {
		for name, p := range r.pods(t, allComponents) {
			if c := p.Status.ContainerStatuses; len(c) == 0 || !c[0].Ready || p.Metadata.DeletionTimestamp != "" {
				return fmt.Errorf("pod %s is not ready", name)
			}
		}
		s, err := ask[status.Status](t, r, "status")
		if err != nil {
			return err
		}
		if s.Health.Status != "HEALTH_OK" || s.OSDs.Total != osds || s.OSDs.Up != osds || s.OSDs.In != osds {
			return fmt.Errorf("%+v, %+v", s.Health, s.OSDs)
		}
		list, err := ask[status.PGList](t, r, "pg ls")
		for _, pg := range list.PGs {
			if !status.HasState(pg.State, "clean") || status.HasState(pg.State, "remapped") {
				return fmt.Errorf("pg %s is %s", pg.PG, pg.State)
			}
		}
		return err
	})
}

// location returns the buckets above an OSD, innermost first.
func location(m *osdmap.Map, id int) string {
	var names []string
	parents := m.Crush().Parents()
	for up := parents[crush.ItemID(id)]; len(up) > 0; up = parents[up[0]] {
		b, _ := m.Crush().Bucket(up[0])
		names = append(names, m.Crush().TypeName(b.Type)+"="+b.Name)
	}
	return strings.Join(names, " ")
}

// manualBlock returns the block of the Kubernetes page that contains part.
func manualBlock(t *testing.T, part string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operate/kubernetes.md")
	check(t, err)
	for _, m := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(m[1], part) {
			return m[1]
		}
	}
	t.Fatalf("the page has no block with %q", part)
	return ""
}

// describe logs the state of the namespace, for a test that has failed.
func describe(t *testing.T) {
	for _, command := range []string{
		"kubectl get pods,pvc,jobs -o wide",
		"kubectl get events --field-selector type=Warning",
		"kubectl logs -l app.kubernetes.io/name=zeph --all-containers --prefix --ignore-errors --tail 10",
	} {
		out, err := try("", line("%s", command)...)
		t.Logf("%s (error: %v)\n%s", command, err, out)
	}
}
