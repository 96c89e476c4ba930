package v1

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The tests in this file back the section "From 0.12 or older" of docs/operate/upgrade.md.

// tooOld is part of every error about a release that is no longer supported.
const tooOld = "older than 0.13"

// disguised returns binaries of the previous release that call themselves 0.12, and send no protocol number, as that
// release did. This compiles only the packages that depend on the messenger, instead of another release.
func disguised(t *testing.T) (p programs, gateway string) {
	const version = "-ldflags=-X zeph/internal/run/daemon.release=0.12.0"
	source := previous.source(t)
	overlay := "-overlay=" + v012.artifact(t, "overlay.json", func(file string) error { return withoutProtocol(source, file) })
	p = programs(v012.artifact(t, "bin", func(dir string) error {
		p := programs(dir)
		return errors.Join(os.Mkdir(dir, 0o755), build(source, p.zeph(), version, overlay, "./cmd/zeph"),
			os.Link(p.zeph(), p.daemons().Mon), os.Link(p.zeph(), p.daemons().OSD))
	}))
	return p, v012.artifact(t, "zeph-s3", func(file string) error {
		return build(filepath.Join(source, "gateway/s3"), file, version, overlay, "./cmd/zeph-s3")
	})
}

// withoutProtocol writes a file for go build -overlay that makes a release's binaries send 0 as their protocol number.
func withoutProtocol(source, overlay string) error {
	replace := make(map[string]string)
	for _, name := range []string{"internal/net/messenger/hello.go", "internal/run/osddaemon/run.go"} {
		original, edited := filepath.Join(source, name), overlay+"."+filepath.Base(name)
		text, err := os.ReadFile(original)
		if err != nil {
			return err
		}
		text = bytes.ReplaceAll(text, []byte("wire.Protocol"), []byte("0 * wire.Protocol"))
		if err := os.WriteFile(edited, text, 0o644); err != nil {
			return err
		}
		replace[original] = edited
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	return errors.Join(err, os.WriteFile(overlay, text, 0o644))
}

// oldCluster is a cluster that was created with a release that is too old, and has the object demo/x.
type oldCluster struct {
	*cluster
	old, now programs
	gateway  string // of the old release
}

func startTooOld(t *testing.T, mons string) oldCluster {
	begin(t)
	old, gateway := disguised(t)
	c := startReleased(t, old, "--mons", mons, "--osds", "3", "--auth", "cephx", "--no-page")
	c.run(old.zeph(), "put", "demo/x", "too_old_test.go")
	return oldCluster{c, old, current.programs(t), gateway}
}

// restart stops daemons, and starts them from the binaries of a release. It does not wait for the cluster.
func (c oldCluster) restart(p programs, names ...string) {
	c.t.Helper()
	c.use(p)
	for _, name := range names {
		must(c.t, c.Stop(c.t.Context(), name))
		must(c.t, c.Start(c.t.Context(), name))
	}
}

// checkData reads demo/x with a release's zeph.
func (c oldCluster) checkData(p programs) {
	c.t.Helper()
	if !bytes.Equal(c.run(p.zeph(), "cat", "demo/x"), readFile(c.t, "too_old_test.go")) {
		c.t.Error("demo/x has the wrong data")
	}
}

// TestTooOldWithMonitorsFirst upgrades the monitors one by one. The first one must not disturb the cluster. Once they
// have a quorum, the OSDs must exit with the reason, and return with their data when they are upgraded too.
func TestTooOldWithMonitorsFirst(t *testing.T) {
	c, osds := startTooOld(t, "3"), []string{"osd.0", "osd.1", "osd.2"}
	c.restart(c.now, "mon.a")
	c.waitForLog("mon.a", tooOld)
	c.restart(c.old, "osd.0")
	c.checkData(c.old)

	c.restart(c.now, "mon.b")
	for _, name := range osds {
		c.waitForLog(name, "rejected its request to be marked up")
		c.waitForLog(name, tooOld)
	}
	c.fails(c.command(c.old.zeph(), "status"), tooOld)
	if log := c.run(c.now.zeph(), "log"); !bytes.Contains(log, []byte("is down: osd.1 runs zeph-osd 0.12.0")) {
		t.Errorf("the cluster log does not say why osd.1 is down:\n%s", log)
	}

	c.restart(c.now, "mon.c")
	for _, name := range osds {
		c.waitFor(name+" has exited, and can be started", func() bool { return c.Start(t.Context(), name) == nil })
	}
	c.waitHealthy(0)
	c.checkData(c.now)
}

// TestTooOldWithOSDFirst starts a current OSD and current clients in an old cluster. Then it takes the way through the
// previous release.
func TestTooOldWithOSDFirst(t *testing.T) {
	needPython(t, "zmq, cryptography, yaml")
	c := startTooOld(t, "1")
	must(t, c.Stop(t.Context(), "osd.0"))
	data := filepath.Join(c.Dir(), "osd.0")
	c.fails(c.command(c.now.daemons().OSD, "run", "--data", data, "--cluster", c.ClusterFile()), tooOld, "0.13 first")
	c.fails(c.command(c.now.zeph(), "status"), tooOld, "0.13 first")
	c.waitFor("Python says that the monitor is too old", func() bool {
		script := c.command(python, "-B", "-c", "import zeph; zeph.connect(timeout=2).pool('demo').get('x')")
		script.Dir = filepath.Join(root, "python")
		out, err := script.CombinedOutput()
		return err != nil && strings.Contains(string(out), tooOld)
	})

	c.use(previous.programs(t))
	must(t, c.Start(t.Context(), "osd.0"))
	c.restart(previous.programs(t), "osd.1", "osd.2", "mon.a")
	c.waitHealthy(0)
	for _, name := range []string{"osd.0", "mon.a", "osd.1", "osd.2"} {
		c.replace(name, c.now)
	}
	c.checkData(c.now)
}

// TestTooOldGatewayIsForgotten stops and upgrades all daemons, but not the gateway, as Compose does if its profile is
// left out.
func TestTooOldGatewayIsForgotten(t *testing.T) {
	needPython(t, "boto3")
	c := startTooOld(t, "1")
	c.run(c.old.zeph(), "pool", "create", "s3", "--pg-num", "4")
	key := c.addAccessKey(c.old, c.gateway)
	url, _ := c.startGateway(c.gateway)
	check := key.fill(t, url)

	c.killAll()
	c.use(c.now)
	for _, name := range []string{"mon.a", "osd.0", "osd.1", "osd.2"} {
		must(t, c.Start(t.Context(), name))
	}
	c.waitHealthy(0)
	c.checkData(c.now)
	if out, err := key.command(url, "wipe").CombinedOutput(); err == nil {
		t.Errorf("the old gateway has removed a bucket: %s", out)
	}
	c.waitForLog("osd.", "runs zeph-s3 0.12.0")
	c.fails(c.command(c.gateway, "run", "--name", "client.s3", "--listen", "127.0.0.1:0"), tooOld, "COMPOSE_PROFILES")
	url, _ = c.startGateway(current.gateway(t))
	check("through the current gateway", url, "resume")
}
