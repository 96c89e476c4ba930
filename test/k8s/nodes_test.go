//go:build k8s

package k8s

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// This file has the steps in which pods have no node to run on.

// tooFewNodes asks for five OSDs on four nodes, and follows the advice.
func (s *suite) tooFewNodes(t *testing.T) {
	const upgrade = "helm upgrade zeph " + chart + " --reuse-values --set "
	const first = "osd.onePerNode=false,osd.replicas=3"
	rejected(t, first, upgrade+"osd.replicas=5")
	rejected(t, first, upgrade+"osd.replicas=5,osd.onePerNode=false")
	run(t, "kubectl cordon %s", s.freeNode(t))
	rejected(t, "only 3 of 4 are usable", upgrade+"osd.replicas=4")
	run(t, "kubectl uncordon %s", s.freeNode(t))

	s.upgrade(t, first)
	run(t, upgrade+"osd.replicas=5")
	if !s.osdmap(t).Exists(4) {
		t.Error("helm upgrade returned before osd.4 had joined")
	}
	s.settle(t, 5)
	rejected(t, "need 5 nodes", upgrade+"osd.onePerNode=true")
	s.upgrade(t, "osd.replicas=3")
	s.upgrade(t, "osd.onePerNode=true")
}

// freeNode returns the node that has none of the three OSDs.
func (s *suite) freeNode(t *testing.T) string {
	used := make(map[string]bool)
	for _, p := range s.pods(t, "osd") {
		used[p.Spec.NodeName] = true
	}
	for _, node := range []string{"node-a", "node-b", "node-c"} {
		if !used[node] {
			return node
		}
	}
	return nodeD
}

// pendingOSD scales up while no volume can be bound, which the templates cannot foresee, and then goes back.
func (s *suite) pendingOSD(t *testing.T) {
	run(t, "kubectl wait --for delete pvc/data-zeph-osd-3 --timeout %v", patience) // from an earlier step
	apply(t, `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-zeph-osd-3, labels: {zeph/cluster: zeph}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Ti}}}
`)
	rejected(t, "osd.3 has not joined", "helm upgrade zeph %s --reuse-values --set osd.replicas=4 --timeout 90s", chart)
	s.scaleDown(t)
}

// unreadyOnce upgrades a release whose OSD has no node.
func (s *suite) unreadyOnce(t *testing.T) {
	const upgrade = "helm upgrade zeph " + chart + " --reuse-values"
	nodes := s.freeNode(t) + " " + s.pods(t, "osd")["zeph-osd-2"].Spec.NodeName
	run(t, "kubectl cordon %s", nodes)
	run(t, "kubectl delete pod zeph-osd-2")

	if notes := run(t, upgrade+" --set allowUnready=true"); !strings.Contains(notes, "did not check") {
		t.Errorf("the notes do not mention the check:\n%s", notes)
	}
	rejected(t, "add --set allowUnready=2", upgrade)
	run(t, upgrade+" --set allowUnready=2")

	run(t, "kubectl uncordon %s", nodes)
	s.settle(t, 3)
	s.upgrade(t, "allowUnready=false")
}

// lostNode follows the manual after the node of osd.2 has failed with that OSD's volume.
func (s *suite) lostNode(t *testing.T) {
	node := s.pods(t, "osd")["zeph-osd-2"].Spec.NodeName
	old, _ := s.osdmap(t).OSD(2)
	powerOn := powerOff(t, node)
	rejected(t, "timed out", "kubectl delete pod zeph-osd-2 --timeout 45s") // longer than its grace period

	run(t, "kubectl delete node %s", node)
	_, err := try("", "bash", "-ec", manualBlock(t, "kubectl delete pvc"))
	check(t, err)
	eventually(t, func() error {
		for name, p := range s.pods(t, allComponents) {
			if p.Spec.NodeName == node {
				return fmt.Errorf("%s is still on the lost node", name)
			}
		}
		return nil
	})
	s.settle(t, 3)
	if now, _ := s.osdmap(t).OSD(2); now.Store == old.Store {
		t.Error("osd.2 has its old store")
	}

	powerOn()
	run(t, "kubectl wait node/%s --for create --timeout %v", node, patience)
	run(t, "kubectl wait node/%s --for condition=Ready --timeout %v", node, patience)
	if zone := strings.TrimPrefix(s.zones[node], "zone_"); zone != "" {
		run(t, "kubectl label node %s topology.kubernetes.io/zone=%s", node, zone)
	}
}

// powerOff kills a node's kubelet and containers, and returns a function that starts the kubelet again.
func powerOff(t *testing.T, node string) (powerOn func()) {
	pidFile := "/run/kubelet-" + node + ".pid"
	text, err := os.ReadFile(pidFile)
	check(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	check(t, err)
	commandLine, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	check(t, err)
	check(t, syscall.Kill(pid, syscall.SIGKILL))

	ctr := func(args ...string) (string, error) {
		return try("", append([]string{"ctr", "-a", "/run/" + node + "/containerd.sock", "-n", "k8s.io"}, args...)...)
	}
	eventually(t, func() error {
		tasks, err := ctr("task", "ls", "-q")
		for id := range strings.FieldsSeq(tasks) {
			_, failure := ctr("task", "kill", "-s", "KILL", id)
			err = errors.Join(err, failure, fmt.Errorf("the container %s is still there", id))
		}
		return err
	})
	return func() {
		words := strings.Split(strings.TrimSuffix(string(commandLine), "\x00"), "\x00")
		kubelet := exec.Command(words[0], words[1:]...)
		check(t, kubelet.Start()) // isolate.sh stops it
		check(t, os.WriteFile(pidFile, []byte(strconv.Itoa(kubelet.Process.Pid)), 0o644))
	}
}
