//go:build k8s

package k8s

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// pgsOn returns the number of PGs that an OSD serves.
func (s *suite) pgsOn(t *testing.T, id osdmap.OSDID) (n int) {
	list, err := ask[status.PGList](t, &s.release, "pg ls")
	check(t, err)
	for _, pg := range list.PGs {
		if slices.Contains(pg.Acting, id) {
			n++
		}
	}
	return n
}

func (s *suite) checkGrown(t *testing.T) {
	t.Helper()
	s.settle(t, 4)
	s.checkLocations(t) // with four OSDs, this covers all nodes
	if s.pgsOn(t, 3) == 0 {
		t.Error("the new OSD has no data")
	}
}

func (s *suite) scaleDown(t *testing.T) {
	t.Helper()
	s.upgrade(t, "osd.replicas=3")
	if s.osdmap(t).Exists(3) {
		t.Error("osd.3 is still in the map")
	}
	run(t, "kubectl wait --for delete pvc/data-zeph-osd-3 --timeout %v", patience)
}

func (s *suite) scaleUp(t *testing.T) {
	run(t, "kubectl scale statefulset zeph-osd --replicas 4")
	s.checkGrown(t)
	s.scaleDown(t)
}

func (s *suite) scaleDownRefused(t *testing.T) {
	s.upgrade(t, "osd.replicas=4")
	s.checkGrown(t)
	before := s.pods(t, "mon,osd")

	const undrained = "OSDs must be drained"
	rejected(t, undrained, "kubectl scale statefulset zeph-osd --replicas 3")
	rejected(t, undrained, "kubectl scale statefulset zeph-osd --replicas 0")
	rejected(t, undrained, `kubectl patch statefulset zeph-osd -p {"spec":{"replicas":3}}`)
	// Helm 4 reports a field conflict before the policy is consulted, so expect only the StatefulSet's name.
	rejected(t, "zeph-osd", "helm upgrade zeph %s --reuse-values --no-hooks --set osd.replicas=3", chart)
	rejected(t, "monitors cannot change", "kubectl scale statefulset zeph-mon --replicas 1")
	rejected(t, "monitors cannot change", "helm upgrade zeph %s --reuse-values --set mon.replicas=5", chart)
	s.zeph(t, "pool create wide --size 4 --pg-num 4")
	rejected(t, "that pool wide needs", "helm upgrade zeph %s --reuse-values --set osd.replicas=3", chart)
	s.zeph(t, "pool rm wide wide --yes")

	if w, _ := softstate.CrushWeight(s.osdmap(t).Crush(), 3); w == 0 || !reflect.DeepEqual(before, s.pods(t, "mon,osd")) {
		t.Errorf("a rejected change had an effect; osd.3 has the weight %v", w)
	}
	s.scaleDown(t)
}

// scaleDownCalledOff lets Helm time out in the middle of a drain, and then cancels the scale-down.
func (s *suite) scaleDownCalledOff(t *testing.T) {
	s.upgrade(t, "osd.replicas=4")
	s.checkGrown(t)
	weight, _ := softstate.CrushWeight(s.osdmap(t).Crush(), 3)
	s.zeph(t, "flag set norebalance")
	s.zeph(t, "flag set norecover")
	eventually(t, func() error {
		rejected(t, "hooks failed", "helm upgrade zeph %s --reuse-values --set osd.replicas=3 --timeout 10s", chart)
		if w, _ := softstate.CrushWeight(s.osdmap(t).Crush(), 3); w != 0 {
			return errors.New("the drain has not started")
		}
		return nil
	})
	if !s.osdmap(t).IsUp(3) {
		t.Error("osd.3 stopped before it was drained")
	}
	s.upgrade(t, "osd.replicas=4")
	if w, _ := softstate.CrushWeight(s.osdmap(t).Crush(), 3); w != weight {
		t.Errorf("osd.3 has the weight %v, want %v", w, weight)
	}
	s.zeph(t, "flag unset norebalance")
	s.zeph(t, "flag unset norecover")
	s.checkGrown(t)
	s.scaleDown(t)
}

// uploadUntilStopped starts an upload to one gateway, and keeps it in flight until that gateway has been asked to stop.
// The object has the name of the pod.
func (s *suite) uploadUntilStopped(t *testing.T, name, address string, data []byte) <-chan error {
	words := line("kubectl logs --follow %s", name)
	follow := exec.CommandContext(t.Context(), words[0], words[1:]...)
	logs, err := follow.StdoutPipe()
	check(t, err)
	check(t, follow.Start())
	t.Cleanup(func() { _ = follow.Wait() }) // it may have been killed

	gateway := s.bucket
	gateway.url = "http://" + address + ":9000/load"
	body, upload := io.Pipe()
	uploaded := make(chan error, 1)
	go func() {
		_, err := gateway.do(t.Context(), http.MethodPut, name, body, len(data))
		uploaded <- err
	}()
	_, err = upload.Write(data[:1<<20])
	check(t, err)
	go func() {
		lines := bufio.NewScanner(logs)
		for lines.Scan() {
			if strings.Contains(lines.Text(), "stop signal") {
				_, err := upload.Write(data[1<<20:])
				upload.CloseWithError(err)
				return
			}
		}
		upload.CloseWithError(errors.Join(errors.New("the log ended without a stop signal"), lines.Err()))
	}()
	return uploaded
}

func (s *suite) rollingUpgrade(t *testing.T) {
	keys, old := s.secret(t, "mon"), s.pods(t, allComponents)

	data, uploads := content(0), map[string]<-chan error{}
	for name, p := range s.pods(t, "s3") {
		uploads[name] = s.uploadUntilStopped(t, name, p.Status.PodIP, data)
	}
	if len(uploads) != 2 {
		t.Fatalf("there are %d gateways, want 2", len(uploads))
	}
	run(t, "helm upgrade zeph %s --reuse-values --set image.tag=new", chart)
	run(t, "kubectl rollout status deploy/zeph-s3 --timeout %v", patience)
	for name, uploaded := range uploads {
		check(t, <-uploaded)
		if got, err := s.bucket.get(t.Context(), name); !bytes.Equal(got, data) {
			t.Errorf("the slow upload to %s has %d wrong bytes (error: %v)", name, len(got), err)
		}
	}

	run(t, "kubectl rollout status statefulset zeph-mon zeph-osd --timeout %v", patience)
	s.settle(t, 3)
	for name, p := range s.pods(t, allComponents) {
		if p.Metadata.UID == old[name].Metadata.UID {
			t.Errorf("%s was not replaced", name)
		}
	}
	if !reflect.DeepEqual(keys, s.secret(t, "mon")) {
		t.Error("the upgrade changed the keys")
	}
}

// replace deletes pods, and waits until they are back with other addresses.
func (s *suite) replace(t *testing.T, flags string, names ...string) {
	t.Helper()
	old := s.pods(t, allComponents)
	run(t, "kubectl delete pod %s %s", flags, strings.Join(names, " "))
	eventually(t, func() error {
		now := s.pods(t, allComponents)
		for _, name := range names {
			p, exists := now[name]
			if hasOrdinal := strings.Contains(name, "-mon-") || strings.Contains(name, "-osd-"); (hasOrdinal || exists) &&
				(p.Status.PodIP == "" || p.Status.PodIP == old[name].Status.PodIP) {
				return fmt.Errorf("%s has no new address", name)
			}
		}
		return nil
	})
	s.settle(t, 3)
}

// newAddresses replaces each monitor in turn, so that every monitor ends up at a different pod address than when its
// clients started.
func (s *suite) newAddresses(t *testing.T) {
	for _, name := range []string{"zeph-mon-0", "zeph-mon-1", "zeph-mon-2", "zeph-osd-1"} {
		s.replace(t, "", name)
	}
}

// killedPods stops the monitor leader and an OSD without a graceful shutdown.
func (s *suite) killedPods(t *testing.T) {
	mons, err := ask[status.MonList](t, &s.release, "mon ls")
	check(t, err)
	names := []string{"zeph-mon-" + mons.Leader, "zeph-osd-0"}
	for _, name := range names {
		id := run(t, "kubectl get pod %s -o jsonpath={.status.containerStatuses[0].containerID}", name)
		id = strings.TrimPrefix(id, "containerd://")
		socket := fmt.Sprintf("/run/%s/containerd.sock", s.pods(t, "mon,osd")[name].Spec.NodeName)
		_, err := try("", "ctr", "-a", socket, "-n", "k8s.io", "task", "kill", "-s", "KILL", id)
		check(t, err)
	}
	s.replace(t, "", names...)
}

func (s *suite) lostVolumes(t *testing.T) {
	stores := func() (string, osdmap.UUID) {
		mons, err := ask[status.MonList](t, &s.release, "mon ls")
		check(t, err)
		i := slices.IndexFunc(mons.Mons, func(m status.Mon) bool { return m.Name == "1" && m.Voter })
		if i < 0 {
			return "", osdmap.UUID{}
		}
		osd, _ := s.osdmap(t).OSD(2)
		return mons.Mons[i].Store, osd.Store
	}
	oldMon, oldOSD := stores()
	run(t, "kubectl delete pvc data-zeph-mon-1 data-zeph-osd-2 --wait=false")
	s.replace(t, "", "zeph-mon-1", "zeph-osd-2")
	eventually(t, func() error {
		if mon, osd := stores(); mon == "" || mon == oldMon || osd == oldOSD {
			return fmt.Errorf("mon.1 has the store %q and osd.2 has %v; both should be new", mon, osd)
		}
		return nil
	})
}

// nodeDrain checks the disruption budgets, and that an OSD follows its volume to another node.
func (s *suite) nodeDrain(t *testing.T) {
	evict := func(name string) error {
		_, err := try(fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, name),
			"kubectl", "create", "-f", "-", "--raw", "/api/v1/namespaces/store/pods/"+name+"/eviction")
		return err
	}
	nodes := "node-a node-b node-c " + nodeD
	run(t, "kubectl cordon %s", nodes) // keeps the evicted pods from returning
	for _, component := range []string{"mon", "osd"} {
		eventually(t, func() error { return evict("zeph-" + component + "-0") })
		if err := evict("zeph-" + component + "-1"); err == nil || !strings.Contains(err.Error(), "disruption budget") {
			t.Errorf("evicting a second %s: %v", component, err)
		}
	}
	run(t, "kubectl uncordon %s", nodes)
	s.settle(t, 3)

	node := s.pods(t, "osd")["zeph-osd-0"].Spec.NodeName
	host := s.osdmap(t).Crush().Parents()[0][0]
	run(t, "kubectl drain %s --delete-emptydir-data --timeout %v", node, patience)
	s.settle(t, 3)
	run(t, "kubectl uncordon %s", node)
	if now := s.osdmap(t).Crush().Parents()[0][0]; now != host {
		t.Errorf("osd.0 moved from bucket %d to %d, which moves data", host, now)
	}
}

// failureDomainZone relabels a node, and switches the failure domain to zones and back.
func (s *suite) failureDomainZone(t *testing.T) {
	run(t, "kubectl label node node-c --overwrite topology.kubernetes.io/zone=1")
	s.zones["node-c"] = "zone_1"
	for _, domain := range []string{"zone", "host"} {
		s.upgrade(t, "failureDomain="+domain)
		s.settle(t, 3)
		s.checkLocations(t)
		if want := "chooseleaf firstn 0 type " + domain; !bytes.Contains(s.osdmap(t).Crush().Text(), []byte(want)) {
			t.Errorf("no rule has the step %q", want)
		}
	}
}

// restartAll deletes all pods at once: first gracefully, and then without time to shut down.
func (s *suite) restartAll(t *testing.T) {
	for _, flags := range []string{"", "--grace-period 1"} {
		s.replace(t, flags, slices.Collect(maps.Keys(s.pods(t, allComponents)))...)
	}
}

func (s *suite) reinstall(t *testing.T) {
	s.upgrade(t, "osd.replicas=4")
	s.checkGrown(t)
	s.uninstall(t)
	rejected(t, "install with osd.replicas=4", "helm install zeph %s %s", chart, s.values)
	run(t, "helm uninstall zeph")

	backup, root := run(t, "kubectl get secret zeph-mon -o yaml"), s.secret(t, "s3-root")
	run(t, "kubectl delete secret -l zeph/cluster=zeph")
	_, err := try("", line("helm install zeph %s %s,osd.replicas=4", chart, s.values)...)
	wantError(t, err, "restore the Secret", "helm uninstall zeph -n "+namespace)
	run(t, "helm uninstall zeph")
	_, err = try(backup, line("kubectl create -f -")...)
	check(t, err)

	run(t, "helm install zeph %s %s,osd.replicas=4", chart, s.values)
	if !reflect.DeepEqual(root, s.secret(t, "s3-root")) {
		t.Error("the S3 root credentials have changed")
	}
	s.checkGrown(t)
	s.scaleDown(t)
}

// lostMonitors follows the manual's procedure for two lost monitor volumes.
func (s *suite) lostMonitors(t *testing.T) {
	run(t, "kubectl delete pvc data-zeph-mon-0 data-zeph-mon-1 --wait=false")
	run(t, "kubectl delete pod zeph-mon-0 zeph-mon-1 --grace-period 1")
	s.uninstall(t)
	run(t, "kubectl delete pvc data-zeph-mon-0 data-zeph-mon-1 --ignore-not-found")
	apply(t, strings.Replace(manualBlock(t, "kind: Pod"), "zeph:latest", "zeph:old", 1))
	run(t, "kubectl wait pod/recover --for jsonpath={.status.phase}=Succeeded --timeout %v", patience)
	run(t, "kubectl delete pod recover")
	s.install(t)
}
