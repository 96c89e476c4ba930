package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// cephConf is a ceph.conf that runs Ceph in one directory, without authentication and with its data in memory. It also
// makes Ceph report stuck PGs and commit changes without the usual delays.
const cephConf = `[global]
fsid = %s
mon_host = %s
public_addr = 127.0.0.1
cluster_addr = 127.0.0.1
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = %[3]s
crash_dir = %[3]s
admin_socket = %[3]s/$name.asok
mon_data = %[3]s/$name
mgr_data = %[3]s/$name
osd_data = %[3]s/$name
keyring = /dev/null
log_file =
mon_cluster_log_file =
osd_objectstore = memstore
osd_pool_default_pg_autoscale_mode = off
mon_data_avail_warn = 1
mon_data_avail_crit = 0
mon_allow_pool_delete = true
mon_allow_pool_size_one = true
mon_warn_on_insecure_global_id_reclaim_allowed = false
mon_osd_down_out_interval = 3600
mon_pg_stuck_threshold = 1
mgr_stats_period = 1
paxos_propose_interval = 0.05
[client]
admin_socket =
`

// cephCluster implements comparedCluster for Ceph. Its daemons are child processes.
type cephCluster struct {
	t       *testing.T
	dir     string
	daemons map[string]*exec.Cmd
}

func startCephCluster(t *testing.T) *cephCluster {
	for _, program := range []string{"ceph-mon", "ceph-mgr", "ceph-osd"} {
		testenv.Program(t, program, program)
	}
	c := &cephCluster{t, t.TempDir(), make(map[string]*exec.Cmd)}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	const uuid = "5b0cbf4e-2f6d-4c57-9f0a-3d1e8c7a6b2" // one digit short; each use appends the last digit
	fsid, addr := uuid+"f", fmt.Sprintf("[v2:%v]", l.Addr())
	_ = l.Close()
	if err := os.WriteFile(filepath.Join(c.dir, "ceph.conf"), fmt.Appendf(nil, cephConf, fsid, addr, c.dir), 0o600); err != nil {
		t.Fatal(err)
	}
	c.must("monmaptool --create --fsid " + fsid + " --addv a " + addr + " monmap")
	c.must("ceph-mon --mkfs -i a --monmap monmap")
	c.start("mon", "a")
	// Disable device health monitoring, which would create an extra pool.
	c.must("ceph config set mgr mgr/devicehealth/enable_monitoring false --force")
	c.must("ceph osd set-require-min-compat-client luminous")
	c.must("ceph osd pool create demo 8 8")
	c.start("mgr", "x")
	for _, id := range []string{"0", "1", "2"} {
		c.must("mkdir osd." + id)
		c.must("ceph osd new " + uuid + id + " " + id)
		c.must("ceph-osd --mkfs -i " + id + " --osd-uuid " + uuid + id)
		c.start("osd", id, "--crush-location", "root=default host=h"+id)
	}
	return c
}

func (c *cephCluster) command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), "CEPH_CONF=ceph.conf", "CEPH_ARGS=", "PYTHONUNBUFFERED=1")
	return cmd
}

func (c *cephCluster) must(line string) {
	if out, err := c.command(c.t.Context(), strings.Fields(line)...).CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

func (c *cephCluster) start(kind, id string, more ...string) {
	cmd := c.command(c.t.Context(), append([]string{"ceph-" + kind, "-f", "-i", id}, more...)...)
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.daemons[kind+"."+id] = cmd
	c.t.Cleanup(func() { _ = cmd.Wait() }) // canceling the test's context kills the daemon
}

func (c *cephCluster) kill(osd string) { _ = c.daemons["osd."+osd].Process.Kill() }

// waitFor requires the condition to hold in several consecutive polls, because the mgr's statistics lag behind the
// OSDs.
func (c *cephCluster) waitFor(up int, state *regexp.Regexp) {
	type pgs struct {
		Name string `json:"state_name"`
	}
	deadline, again := time.After(5*time.Minute), time.Tick(time.Second)
	for matches := 0; matches < 8; {
		var out bytes.Buffer
		var s struct {
			OSDMap struct {
				Up int `json:"num_up_osds"`
			}
			PGMap struct {
				States []pgs `json:"pgs_by_state"`
			}
		}
		c.run(c.t.Context(), strings.Fields("ceph status -f json"), &out, io.Discard)
		matches++
		if json.Unmarshal(out.Bytes(), &s) != nil || s.OSDMap.Up != up || len(s.PGMap.States) == 0 ||
			slices.ContainsFunc(s.PGMap.States, func(p pgs) bool { return !state.MatchString(p.Name) }) {
			matches = 0
		}
		select {
		case <-deadline:
			c.t.Fatalf("Ceph's PGs do not match %v: %s", state, &out)
		case <-again:
		}
	}
}

func (c *cephCluster) run(ctx context.Context, words []string, stdout, stderr io.Writer) int {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	// Drop --yes, which only Zeph needs.
	cmd := c.command(ctx, slices.DeleteFunc(words, func(word string) bool { return word == "--yes" })...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	_ = cmd.Run() // the exit code is -1 if the command did not start or finish
	return cmd.ProcessState.ExitCode()
}
