//go:build k8s

package k8s

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// drill is a release that is backed up and restored with the manual's own commands.
type drill struct {
	release
	dir        string // the operator's working directory
	generation string
	user       string // the keyring of client.app
	alice      bucket // with the credentials of an S3 user
}

const drillObjects = 5

// TestBackupDrill backs up a cluster, and restores it after its volumes are lost. It leaves the namespace empty.
func TestBackupDrill(t *testing.T) {
	setUp(t)
	d := &drill{dir: t.TempDir(), release: release{
		name: "zeph", prefix: "zeph",
		values: values + ",failureDomain=pod,mon.replicas=1,s3.replicas=1,web.enabled=false,s3.buckets={photos}",
	}}
	defer func() {
		if t.Failed() {
			describe(t)
		}
		d.uninstall(t)
		run(t, "kubectl delete pvc,secret --all")
	}()
	d.backUp(t)
	t.Run("WithTheSecrets", d.withTheSecrets)
	t.Run("AfterGatewaysHaveRun", d.afterGatewaysHaveRun)
}

// shell runs a script in the operator's directory.
func (d *drill) shell(script string) error {
	_, err := try("", "bash", "-ec", "cd \"$0\"\n"+script, d.dir)
	return err
}

// backUp installs the chart of release 0.5, whose values have no backup section, stores data, and turns on backups.
func (d *drill) backUp(t *testing.T) {
	deploy, err := filepath.Abs("../../deploy")
	check(t, err)
	check(t, os.Symlink(deploy, filepath.Join(d.dir, "deploy")))
	const release05 = "7682e7e9df773a713d0d4eb8b40fcdfc4c99b944"
	check(t, d.shell("git -C deploy/.. archive --prefix=old/ "+release05+":deploy/helm/zeph | tar -x"))
	run(t, "helm install zeph %s/old %s", d.dir, d.values)

	d.zeph(t, "pool create demo --pg-num 4")
	check(t, d.shell("echo hello | kubectl exec -i deploy/zeph-toolbox -- zeph put demo/greeting -"))
	check(t, d.shell("kubectl exec deploy/zeph-toolbox -- zeph auth get-or-create client.app mon 'allow r'"))
	d.user = d.userKey(t)
	key := run(t, "kubectl exec deploy/zeph-s3 -- zeph-s3 key add --name client.s3 --user alice")
	value := func(name string) string { return regexp.MustCompile(name + `\s+(\S+)`).FindStringSubmatch(key)[1] }
	d.alice = bucket{"http://zeph-s3.store.svc:9000/alice", value("access key"), value("secret key")}
	eventually(t, func() error { return d.alice.put(t.Context(), "", nil) })
	for n := range drillObjects {
		check(t, d.alice.put(t.Context(), strconv.Itoa(n), content(n)))
	}

	const enable = "backup.enabled=true"
	const small = enable + ",backup.storage.size=1Gi" // the test's volumes are smaller than the default
	check(t, d.shell(strings.Replace(manualBlock(t, enable), enable, small, 1)))
	d.generation = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d{6}Z`).FindString(d.list(t))
	const rootKey = "AWS_SECRET_ACCESS_KEY"
	if !bytes.Equal(d.secret(t, "s3-root")[rootKey], d.secret(t, "mon")[rootKey]) {
		t.Error("the upgrade has not copied the S3 root credentials")
	}
}

func (d *drill) list(t *testing.T) string {
	return run(t, "kubectl exec deploy/zeph-backup -- zeph backup ls /backup")
}

func (d *drill) userKey(t *testing.T) string {
	var user struct{ Key string }
	check(t, json.Unmarshal([]byte(d.zeph(t, "auth get client.app -o json")), &user))
	return user.Key
}

// lose destroys everything except the backups.
func (d *drill) lose(t *testing.T) {
	d.uninstall(t)
	run(t, "kubectl delete pvc,secret -l zeph/cluster=zeph")
}

func (d *drill) restore(t *testing.T) error {
	return d.shell(strings.Replace(manualBlock(t, "backup.restoring=true"), "GENERATION", d.generation, 1))
}

func (d *drill) checkRestored(t *testing.T) {
	d.connect(t)
	d.settle(t, 3)
	if got := d.zeph(t, "cat demo/greeting"); got != "hello" {
		t.Errorf("the object contains %q", got)
	}
	if key := d.userKey(t); key == "" || key != d.user {
		t.Error("client.app has another key")
	}
	eventually(t, func() error { return d.alice.put(t.Context(), "new", []byte("new")) })
	for n := range drillObjects {
		if got, err := d.alice.get(t.Context(), strconv.Itoa(n)); !bytes.Equal(got, content(n)) {
			t.Errorf("the S3 object %d has %d wrong bytes (error: %v)", n, len(got), err)
		}
	}
	if run(t, "kubectl get cronjob zeph-backup -o jsonpath={.spec.suspend}") != "false" {
		t.Error("the CronJob is still suspended")
	}
}

func (d *drill) withTheSecrets(t *testing.T) {
	d.lose(t)
	check(t, d.shell("kubectl create -f secrets.yaml"))
	root := d.secret(t, "s3-root")
	check(t, d.restore(t))
	d.checkRestored(t)
	if !reflect.DeepEqual(root, d.secret(t, "s3-root")) {
		t.Error("the S3 root credentials have changed")
	}
}

// afterGatewaysHaveRun restores into a normal install with new keys, which has already backed itself up.
func (d *drill) afterGatewaysHaveRun(t *testing.T) {
	d.lose(t)
	run(t, "helm install zeph %s -f %s/values.yaml --wait", chart, d.dir)
	run(t, "kubectl create job empty --from cronjob/zeph-backup")
	run(t, "kubectl wait job/empty --for condition=Complete --timeout %v", patience)

	wantError(t, d.restore(t), "pool s3")
	if pools := d.zeph(t, "pool ls"); strings.Contains(pools, "demo") || len(d.pods(t, "s3")) > 0 {
		t.Fatalf("the rejected restore has changed the pools, or gateways are running:\n%s", pools)
	}
	d.zeph(t, "pool rm s3 s3 --yes --force")
	check(t, d.restore(t))
	d.checkRestored(t)
}
