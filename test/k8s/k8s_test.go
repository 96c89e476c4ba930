//go:build k8s

// Package k8s tests the Helm chart on a real Kubernetes cluster, which cluster.sh starts. Run it with make k8s-test.
//
// A Go client and an S3 client that never retries write throughout, and every acknowledged write is read back after
// its step and again at the end. Requests may fail only when pods are killed or all restarted at once, during a
// reinstall, and while a node or two monitor volumes are lost. Only the install, scaling, upgrade and reinstall steps
// have also been run with Helm 3. docs/operate/kubernetes.md lists what is not tested.
//
// Each subtest can run alone, as in make k8s-test ARGS=-test.run=TestChart/LostNode.
package k8s

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"zeph/pkg/client"
)

// suite is the release that the steps share. Each step starts and ends with three OSDs and HEALTH_OK.
type suite struct {
	release
	notes  string
	bucket bucket
	loads  []*load
	zones  map[string]string // the CRUSH zone of each node that has one
}

const nodeD = "node-d.example.org"

// values are the Helm values for every release. They cap each OSD's capacity because the volumes share one disk, and
// shorten the shutdown wait to keep the test fast.
const values = "--set image.tag=old,osd.capacity=4Gi,stopWaitSeconds=20"

func TestChart(t *testing.T) {
	setUp(t)
	defer func() {
		if t.Failed() {
			describe(t)
		}
	}()
	s := &suite{release: release{name: "zeph", prefix: "zeph", values: values + ",s3.buckets={load}"}}
	s.start(t)
	for _, step := range []struct {
		name   string
		run    func(*testing.T)
		outage bool // requests may fail
	}{
		{"Installed", s.installed, false},
		{"Confined", s.confined, false},
		{"ScaleUp", s.scaleUp, false},
		{"ScaleDownRefused", s.scaleDownRefused, false},
		{"ScaleDownCalledOff", s.scaleDownCalledOff, false},
		{"TooFewNodes", s.tooFewNodes, false},
		{"PendingOSD", s.pendingOSD, false},
		{"UnreadyOnce", s.unreadyOnce, false},
		{"RollingUpgrade", s.rollingUpgrade, false},
		{"NewAddresses", s.newAddresses, false},
		{"KilledPods", s.killedPods, true},
		{"LostVolumes", s.lostVolumes, false},
		{"LostNode", s.lostNode, true},
		{"NodeDrain", s.nodeDrain, false},
		{"Zones", s.failureDomainZone, false},
		{"RestartAll", s.restartAll, true},
		{"Reinstall", s.reinstall, true},
		{"LostMonitors", s.lostMonitors, true},
		{"SingleNode", singleNode, false},
		{"Rendered", rendered, false},
	} {
		passed := t.Run(step.name, func(t *testing.T) {
			step.run(t)
			s.settle(t, 3)
			s.checkLocations(t)
			for _, l := range s.loads {
				l.verify(t, step.outage)
			}
		})
		if !passed {
			return
		}
	}
	for _, l := range s.loads {
		l.verified = 0 // read everything again
		l.verify(t, false)
	}
}

// start installs the release, and starts the clients.
func (s *suite) start(t *testing.T) {
	rejected(t, "needs 3 zones", "helm install zeph %s --set failureDomain=zone", chart)
	rejected(t, "set failureDomain=pod", "helm install zeph %s --set mon.replicas=5", chart)
	rejected(t, "set osd.onePerNode=false", "helm install zeph %s --set osd.replicas=5", chart)
	// One node has no zone, and one zone has the name of the CRUSH root.
	s.zones = map[string]string{"node-a": "east", "node-b": "west", "node-c": "zone_default"}
	for node, zone := range s.zones {
		run(t, "kubectl label node %s topology.kubernetes.io/zone=%s", node, strings.TrimPrefix(zone, "zone_"))
	}

	rejected(t, "replica", "helm install zeph %s --set osd.replica=4", chart)
	if left := run(t, "kubectl get all,secrets,pvc -o name"); left != "" {
		t.Fatalf("bad values installed %s", left)
	}

	s.notes = s.install(t)
	s.connect(t)
	if health := s.zeph(t, "health"); !strings.HasPrefix(health, "HEALTH_OK") {
		t.Fatalf("after helm install: %s", health)
	}
	s.settle(t, 3)
	s.zeph(t, "pool create load")
	_, err := s.admin.Map(t.Context(), client.MapOptions{Fresh: true})
	check(t, err)
	pool, err := s.admin.Pool(t.Context(), "load")
	check(t, err)
	root := s.secret(t, "s3-root")
	s.bucket = bucket{
		"http://zeph-s3.store.svc:9000/load", string(root["AWS_ACCESS_KEY_ID"]), string(root["AWS_SECRET_ACCESS_KEY"]),
	}
	s.loads = []*load{startLoad(t, "client", poolStore{pool}), startLoad(t, "S3", s.bucket)}
}

// checkLocations checks that each OSD has its own node, and that the CRUSH map has its node and zone.
func (s *suite) checkLocations(t *testing.T) {
	t.Helper()
	m, pods, nodes := s.osdmap(t), s.pods(t, "osd"), map[string]bool{}
	for id := range len(pods) {
		node := pods[fmt.Sprint("zeph-osd-", id)].Spec.NodeName
		want := "host=" + node + " root=default"
		if zone := s.zones[node]; zone != "" {
			want = "host=" + node + " zone=" + zone + " root=default"
		}
		if got := location(m, id); got != want || nodes[node] {
			t.Errorf("osd.%d is at %s, want %s and no other OSD there", id, got, want)
		}
		nodes[node] = true
	}
	for _, b := range m.Crush().Buckets {
		if len(b.Items) == 0 {
			t.Errorf("the bucket %s is empty", b.Name)
		}
	}
}

// followNotes runs the example commands that helm install prints for storing an object.
func followNotes(t *testing.T, notes string) {
	t.Helper()
	commands := regexp.MustCompile(`(?m)^  .* exec -i .*$`).FindAllString(notes, -1)
	out, err := try("", "bash", "-ec", strings.Join(commands, "\n"))
	check(t, err)
	if !strings.Contains(out, "HEALTH_OK") || !strings.HasSuffix(out, "\nhello\n") {
		t.Errorf("the commands of the notes print:\n%s", out)
	}
}

func (s *suite) installed(t *testing.T) {
	followNotes(t, s.notes)
	nodes := map[string]bool{}
	for _, p := range s.pods(t, "mon") {
		nodes[p.Spec.NodeName] = true
	}
	if len(nodes) != 3 {
		t.Errorf("the monitors share nodes: %v", nodes)
	}
	for name, p := range s.pods(t, allComponents) {
		if n := p.Status.ContainerStatuses[0].RestartCount; n > 0 {
			t.Errorf("%s restarted %d times", name, n)
		}
	}
	run(t, "kubectl exec deploy/zeph-s3 -- zeph-s3 key add --name client.s3 --user alice")
	eventually(t, func() error { // zeph top needs the monitors' reports port
		if top := s.zeph(t, "top --once"); !strings.Contains(top, "client.s3") {
			return fmt.Errorf("zeph top does not show the gateways:\n%s", top)
		}
		return nil
	})
	for path, want := range map[string]string{"/": "<html", "/api/frame": "HEALTH_OK", "/metrics": "\nzeph_up 1\n"} {
		eventually(t, func() error {
			response, err := http.Get("http://zeph-web.store.svc:9283" + path)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			if !strings.Contains(string(body), want) {
				return fmt.Errorf("%s: %s, %v: %.300s", path, response.Status, err, body)
			}
			return nil
		})
	}
}

// confined checks the security properties that the namespace's restricted Pod Security level does not enforce.
func (s *suite) confined(t *testing.T) {
	if c, err := s.open(t, "zeph.yaml"); err == nil {
		_, err := c.MonCommand(t.Context(), "status", nil)
		c.Close()
		if !client.WantsKey(err) {
			t.Errorf("a client without a key got %v", err)
		}
	} else if !client.WantsKey(err) {
		t.Error(err)
	}
	rejected(t, "read-only file system", "kubectl exec deploy/zeph-toolbox -- zeph mon backup /data/backup")
	for request, want := range map[string]string{"get nodes": "yes", "list nodes": "no", "get secrets": "no"} {
		got, _ := try("", line("kubectl auth can-i %s --as system:serviceaccount:store:zeph-osd", request)...)
		if strings.TrimSpace(got) != want {
			t.Errorf("may an OSD pod %s? %s", request, got)
		}
	}
	if left := run(t, "kubectl get roles,rolebindings,jobs -o name"); left != "" {
		t.Errorf("the hooks left %s", left)
	}
}

// singleNode installs a second release in the same namespace, with the longest name that Helm allows.
func singleNode(t *testing.T) {
	r := &release{
		name:   "1.with-a-name-that-is-far-too-long-for-a-stateful-set",
		values: values + `,failureDomain=pod,s3.replicas=1,nodeSelector.kubernetes\.io/hostname=node-a`,
	}
	notes := r.install(t)
	r.prefix = regexp.MustCompile(`deploy/(\S+)-toolbox`).FindStringSubmatch(notes)[1]
	if !strings.Contains(notes, "if its disk is lost") {
		t.Errorf("the notes do not warn of the single node:\n%s", notes)
	}
	followNotes(t, notes)
	r.connect(t)
	r.upgrade(t, "osd.replicas=5")
	r.settle(t, 5)
	for id := range 5 {
		if got, want := location(r.osdmap(t), id), fmt.Sprintf("host=%s-osd-%d root=default", r.prefix, id); got != want {
			t.Errorf("osd.%d is at %s, want %s", id, got, want)
		}
	}
	run(t, "helm rollback %s 1 --wait", r.name) // drains two OSDs at once
	r.settle(t, 3)
	if got := r.zeph(t, "cat demo/greeting"); got != "hello" {
		t.Errorf("the object contains %q", got)
	}
	run(t, "helm uninstall %s", r.name)
}

// rendered installs the output of helm template with kubectl, which creates all objects at once, including the hooks.
func rendered(t *testing.T) {
	r := &release{prefix: "zeph-plain"}
	const smallest = "failureDomain=pod,mon.replicas=1,s3.enabled=false,web.enabled=false"
	apply(t, run(t, "helm template plain %s %s,%s", chart, values, smallest))
	run(t, "kubectl wait --for condition=Complete job/zeph-plain-finish --timeout %v", patience)
	r.connect(t)
	r.settle(t, 3)
}
