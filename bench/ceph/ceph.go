package main

import (
	"context"
	crand "crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"zeph/bench/ceph/workload"
	"zeph/bench/internal/process"
)

const (
	cephName  = "ceph"
	cephStart = 5 * time.Minute // startup timeout; startup normally takes half a minute on an idle machine
)

// ceph is a Ceph cluster whose daemons (the monitors, a manager and the OSDs) run as child processes.
type ceph struct {
	root      cephRoot
	directory string
	pool      string
	mons      int         // number of monitors
	size      int         // number of OSDs
	daemons   []*exec.Cmd // running daemons: the monitors, the manager, and then the OSDs
	hard      hardDisks
}

// cephConf is the ceph.conf template. It overrides Ceph's defaults only as needed to run on one machine, to report PG
// states promptly, and to recover without pauses on a disk that claims to be rotational. Ceph's default is to
// authenticate without encrypting, so both kinds of sessions need settings.
const cephConf = `[global]
fsid = %[1]s
mon_host = %[2]s
public_addr = 127.0.0.1
cluster_addr = 127.0.0.1
auth_cluster_required = %[4]s
auth_service_required = %[4]s
auth_client_required = %[4]s
ms_cluster_mode = %[5]s
ms_service_mode = %[5]s
ms_client_mode = %[5]s
keyring = %[3]s/keyring
run_dir = %[3]s
admin_socket = %[3]s/$name.asok
log_file = %[3]s/$name.log
crash_dir = %[3]s
mon_data = %[3]s/mon.$id
mgr_data = %[3]s/mgr
osd_data = %[3]s/osd.$id
osd_crush_chooseleaf_type = 0
osd_pool_default_pg_autoscale_mode = off
bluestore_block_size = 10737418240
mon_data_avail_warn = 1
mon_data_avail_crit = 0
mon_allow_pool_delete = true
mgr_stats_period = 1
osd_recovery_sleep_hdd = 0
osd_recovery_sleep_hybrid = 0
[client]
log_file =
admin_socket =
`

// keyring returns the keys of all daemons and of the client.
func keyring(osds int) (text []byte) {
	add := func(name, monCaps string) {
		// A key consists of its type (AES), creation time and length, in little-endian, and the secret.
		key := append([]byte{0: 1, 10: 16, 11: 0}, crand.Text()[:16]...)
		text = fmt.Appendf(text, "[%s]\nkey = %s\ncaps mon = %q\ncaps osd = %[4]q\ncaps mgr = %[4]q\n",
			name, base64.StdEncoding.EncodeToString(key), monCaps, "allow *")
	}
	add("mon.", "allow *")
	add("client.admin", "allow *")
	add("mgr.x", "allow profile mgr")
	for id := range osds {
		add(fmt.Sprint("osd.", id), "allow profile osd")
	}
	return text
}

// startCeph starts a Ceph cluster. Unless o.erasure is set, it creates a pool like the one that startZeph creates.
func startCeph(ctx context.Context, root cephRoot, o options, encrypted bool) (*ceph, error) {
	c, err := newCeph(root, o.osds())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, cephStart)
	defer cancel()
	if err := c.start(ctx, o, encrypted); err != nil {
		return nil, errors.Join(err, c.end())
	}
	return c, nil
}

// newCeph creates the directory of a cluster, which end removes.
func newCeph(root cephRoot, osds int) (*ceph, error) {
	directory, err := os.MkdirTemp("", "bench-real-ceph-")
	if err != nil {
		return nil, err
	}
	return &ceph{root: root, directory: directory, pool: "bench", mons: 1, size: osds}, nil
}

func (c *ceph) start(ctx context.Context, o options, encrypted bool) error {
	if err := c.root.buildClient(ctx, filepath.Join(c.directory, "client")); err != nil {
		return err
	}
	if o.hardDisks {
		if err := c.hard.open(c.size); err != nil {
			return err
		}
	}
	conf := ""
	if o.changes != nil {
		c.mons, conf = changeMons, changesConf
	}
	if err := c.startDaemons(ctx, o.cephDisk, encrypted, conf); err != nil || o.erasure {
		return err
	}
	if o.changes != nil {
		if err := c.placeOSDs(ctx); err != nil {
			return err
		}
	}
	pgs := strconv.Itoa(poolPGs)
	err := c.run(ctx, nil, "ceph", "osd", "pool", "create", c.pool, pgs, pgs, "replicated", "--size", "3")
	if err != nil {
		return err
	}
	return c.waitClean(ctx, poolPGs)
}

// startDaemons starts a cluster without pools. disk is diskFlash, diskReported or diskModeled, and extraConf is
// appended to ceph.conf.
func (c *ceph) startDaemons(ctx context.Context, disk string, encrypted bool, extraConf string) error {
	var mons []string
	for len(mons) < c.mons {
		port, err := freePort()
		if err != nil {
			return err
		}
		if addr := fmt.Sprintf("[v2:127.0.0.1:%d]", port); !slices.Contains(mons, addr) {
			mons = append(mons, addr)
		}
	}
	fsid, auth, mode := newUUID(), "none", "crc"
	if encrypted {
		auth, mode = "cephx", "secure"
	}
	conf := fmt.Appendf(nil, cephConf, fsid, strings.Join(mons, ","), c.path(""), auth, mode)
	switch disk {
	case diskFlash:
		conf = append(conf, flashConf...)
	case diskModeled:
		conf = append(conf, hardDiskConf...)
	}
	conf = append(conf, extraConf...)
	if err := errors.Join(os.WriteFile(filepath.Join(c.directory, "ceph.conf"), conf, 0o644),
		os.WriteFile(filepath.Join(c.directory, "keyring"), keyring(c.size), 0o600)); err != nil {
		return err
	}
	if err := errors.Join(c.startMonitors(ctx, fsid, mons), c.daemon("ceph-mgr", "x")); err != nil {
		return err
	}
	// These commands mostly wait, so they run concurrently.
	var wg sync.WaitGroup
	// Disable scrubs too, because they would update the PG timestamps that awaitClean reads.
	flags := []string{"noout", "noscrub", "nodeep-scrub"}
	errs := make([]error, c.size+len(flags))
	for id := range c.size {
		wg.Go(func() { errs[id] = c.createOSD(ctx, id) })
	}
	for i, flag := range flags {
		wg.Go(func() { errs[c.size+i] = c.setFlag(ctx, flag, true) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for id := range c.size {
		if err := c.daemon("ceph-osd", strconv.Itoa(id)); err != nil {
			return err
		}
	}
	return nil
}

// startMonitors creates and starts a monitor at each address.
func (c *ceph) startMonitors(ctx context.Context, fsid string, addrs []string) error {
	monmap := c.path("monmap")
	name := func(i int) string { return string(rune('a' + i)) }
	args := []string{"--create", "--fsid", fsid}
	for i, addr := range addrs {
		args = append(args, "--addv", name(i), addr)
	}
	if err := c.run(ctx, nil, "monmaptool", append(args, monmap)...); err != nil {
		return err
	}
	for i := range addrs {
		if err := c.run(ctx, nil, "ceph-mon", "--mkfs", "-i", name(i), "--monmap", monmap); err != nil {
			return err
		}
		if err := c.daemon("ceph-mon", name(i)); err != nil {
			return err
		}
	}
	return nil
}

func (c *ceph) createOSD(ctx context.Context, n int) error {
	id := strconv.Itoa(n)
	dir := filepath.Join(c.directory, "osd."+id)
	err := os.Mkdir(dir, 0o755)
	if err == nil && len(c.hard.disks) > 0 { // BlueStore gets the raw device
		err = os.Symlink(c.hard.disks[n].Device, filepath.Join(dir, "block"))
	}
	if err != nil {
		return err
	}
	uuid := newUUID()
	if err := c.run(ctx, nil, "ceph", "osd", "new", uuid, id); err != nil {
		return err
	}
	return c.run(ctx, nil, "ceph-osd", "--mkfs", "-i", id, "--osd-uuid", uuid)
}

// cephStatus is the part of ceph status output that the benchmark uses.
type cephStatus struct {
	OSDs struct {
		Up int `json:"num_up_osds"`
	} `json:"osdmap"`
	PGs struct {
		All    int `json:"num_pgs"`
		States []struct {
			Name  string `json:"state_name"`
			Count int    `json:"count"`
		} `json:"pgs_by_state"`
	} `json:"pgmap"`
}

// clean reports whether the given numbers of OSDs and PGs exist, and every PG has all its replicas.
func (s *cephStatus) clean(osds, pgs int) bool {
	return s.OSDs.Up == osds && s.PGs.All >= pgs && len(s.PGs.States) == 1 && s.PGs.States[0].Name == "active+clean"
}

func (c *ceph) waitClean(ctx context.Context, pgs int) error {
	for {
		var s cephStatus
		err := c.run(ctx, &s, "ceph", "status", "--format", "json")
		if err == nil && s.clean(c.size, pgs) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("PGs are not clean yet: %+v: %w", s, errors.Join(err, ctx.Err()))
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// path returns the path under which Ceph's programs see a file of the cluster.
func (c *ceph) path(name string) string { return filepath.Join(c.root.inside(c.directory), name) }

func (c *ceph) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	return c.root.command(ctx, c.directory, program, append([]string{"--conf", c.path("ceph.conf")}, args...)...)
}

// run runs a Ceph command. If into is not nil, the output is decoded into it as JSON.
func (c *ceph) run(ctx context.Context, into any, name string, args ...string) error {
	return output(c.command(ctx, name, args...), into)
}

func (c *ceph) daemon(program, id string) error {
	log, err := os.Create(filepath.Join(c.directory, program+"."+id+".out"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := c.command(context.Background(), program, "-i", id, "-f")
	cmd.SysProcAttr = process.Daemon
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	c.daemons = append(c.daemons, cmd)
	return nil
}

// end kills all daemons, and removes the cluster's data.
func (c *ceph) end() error {
	for _, d := range c.daemons {
		d.Process.Kill()
	}
	for _, d := range c.daemons {
		d.Wait()
	}
	return errors.Join(c.hard.close(), os.RemoveAll(c.directory))
}

func (c *ceph) name() string { return cephName }

func (c *ceph) osds() ([]int, error) {
	var pids []int
	for _, d := range c.daemons[c.mons+1:] {
		pids = append(pids, d.Process.Pid)
	}
	return pids, nil
}

func (c *ceph) client(ctx context.Context, j workload.Job) *exec.Cmd {
	j.Config, j.Pool = c.path("ceph.conf"), c.pool
	return withJob(c.root.command(ctx, c.directory, c.path("client")), j)
}

// dropCaches leaves the page cache alone, because BlueStore uses it only for its index.
func (c *ceph) dropCaches(ctx context.Context) error {
	return c.run(ctx, nil, "ceph", "tell", "osd.*", "cache", "drop")
}

func (c *ceph) checkpoints(context.Context) (float64, error) { return 0, nil }

// freePort returns a free port below the kernel's ephemeral range, for the monitor. The other Ceph daemons pick their
// own ports.
func freePort() (int, error) {
	lowest := 32768
	if text, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		fmt.Sscan(string(text), &lowest)
	}
	for range 100 {
		port := lowest/2 + rand.IntN(max(1, lowest/2))
		if l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			return port, l.Close()
		}
	}
	return 0, fmt.Errorf("no free port below %d found", lowest)
}

func newUUID() string {
	a, b := rand.Uint64(), rand.Uint64()
	return fmt.Sprintf("%08x-%04x-4%03x-8%03x-%012x", uint32(a), uint16(a>>32), a>>52, b>>52, b&(1<<48-1))
}
