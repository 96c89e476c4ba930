package zephtest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Cluster is a cluster that runs in this process.
type Cluster struct {
	t       testing.TB
	opts    options
	dir     string
	file    *realtime.Cluster // the cluster file, which lists the initial monitors
	network *network
	keys    keys
	log     *slog.Logger
	daemons []*daemon
	stores  map[osdmap.OSDID]*locked // the OSDs' stores, unless they are on disk
	admin   *client.Client
	planned int // number of monitors ever created, including removed ones
}

// Option configures the cluster that Start creates.
type Option func(*options)

type options struct {
	disk   bool
	hosts  int
	level  slog.Level
	memory int64
	strict bool                            // require all daemons and clients to authenticate
	fast   bool                            // skip debug-only checks; see realtime.Config.Poison
	watch  func(s store.Store) store.Store // if set, wraps each OSD's store
	log    int                             // if set, the number of log entries that a PG keeps
}

// Disk makes the OSDs keep their stores on disk, in the test's temporary directory. By default they are in memory.
func Disk() Option { return func(o *options) { o.disk = true } }

// Hosts spreads the OSDs over n CRUSH hosts. By default each OSD has its own host.
func Hosts(n int) Option { return func(o *options) { o.hosts = n } }

// Memory limits how much memory each OSD uses for received messages and for the data that it reads. The default is
// 128 MiB.
func Memory(bytes int64) Option { return func(o *options) { o.memory = bytes } }

// LogLevel sets the minimum level of the log lines printed when a test fails. The default is slog.LevelWarn.
func LogLevel(l slog.Level) Option { return func(o *options) { o.level = l } }

// timeout is the maximum time that any method waits for the cluster. It is generous, for overloaded machines.
const timeout = 3 * time.Minute

// Start starts a cluster with the given numbers of monitors and OSDs, and waits until it is healthy.
func Start(t testing.TB, mons, osds int, opts ...Option) *Cluster {
	t.Helper()
	if mons < 1 || osds < 1 {
		t.Fatalf("zephtest: a cluster needs at least one monitor and one OSD, not %d and %d", mons, osds)
	}
	c := &Cluster{t: t, dir: t.TempDir(), network: newNetwork(), file: &realtime.Cluster{FSID: realtime.NewUUID()}}
	c.stores = make(map[osdmap.OSDID]*locked)
	c.opts = options{level: slog.LevelWarn, hosts: max(osds, 1)}
	for _, o := range opts {
		o(&c.opts)
	}
	c.log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: c.opts.level}))
	t.Cleanup(c.end)
	c.makeKeys(osds)
	for range mons {
		c.file.Mons = append(c.file.Mons, c.planMon())
	}
	for _, m := range c.file.Mons {
		c.add(c.newMon(m))
	}
	c.admin = c.Client()
	for range osds {
		c.AddOSD()
	}
	if osds < 3 { // with fewer than three OSDs, the default settings would raise a health warning
		c.Command(nil, "config set", client.Args{"who": "mon", "name": "osd_pool_default_size", "value": fmt.Sprint(osds)})
	}
	c.WaitHealthy()
	return c
}

// end kills all daemons. It fails the test if a daemon exited with an error.
func (c *Cluster) end() {
	for _, d := range c.daemons {
		d.kill()
		if d.err != nil {
			c.t.Errorf("%s exited: %v", d.name, d.err)
		}
		d.discard()
	}
}

func (c *Cluster) add(d *daemon) {
	c.t.Helper()
	c.daemons = append(c.daemons, d)
	c.check(d.start())
}

func (c *Cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// Client returns a new connection to the cluster, which is closed when the test ends.
func (c *Cluster) Client() *client.Client {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	file := c.file
	if c.admin != nil {
		file = c.admin.Cluster()
	}
	cl, err := client.Connect(ctx, client.Config{Cluster: file, Transport: c.network.of("client"), Logger: c.log})
	c.check(err)
	c.t.Cleanup(func() { cl.Close() })
	return cl
}

// File returns the cluster file, which a client needs to connect. It lists the monitors that the cluster started with.
func (c *Cluster) File() *client.Cluster { return c.file }

// Transport returns the cluster's in-memory transport, for tests that connect their own clients.
func (c *Cluster) Transport() client.Transport { return c.network.of("client") }

// Command sends a command to the monitors, such as "osd out" with {"id": "3"}. It decodes the JSON reply into out,
// unless out is nil.
func (c *Cluster) Command(out any, name string, args client.Args) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	a, err := c.admin.MonCommand(ctx, name, args)
	c.check(err)
	if out != nil {
		c.check(json.Unmarshal(a.JSON, out))
	}
}

// Pool creates a pool with 8 PGs, and waits until it can serve clients. The pool keeps three replicas, or fewer if
// there are fewer OSDs. With two replicas, it serves only while both are up.
func (c *Cluster) Pool(name string) client.Pool {
	c.t.Helper()
	size := min(3, len(c.names(wire.OSD)))
	c.Command(nil, "pool create", client.Args{"name": name, "pg_num": "8", "size": fmt.Sprint(size)})
	c.WaitHealthy()
	p, err := c.admin.Pool(c.t.Context(), name)
	c.check(err)
	return p
}

// ErasurePool is like Pool, but creates an erasure pool with k data shards and m parity shards. The cluster must have
// at least k+m OSDs.
func (c *Cluster) ErasurePool(name string, k, m int) client.Pool {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	c.check(c.admin.SetErasureProfile(ctx, name, client.ErasureProfile{K: k, M: m}))
	p, err := c.admin.CreatePool(ctx, name, client.PoolOptions{ErasureProfile: name, PGNum: 8})
	c.check(err)
	c.WaitHealthy()
	return p
}

// names returns the names of all daemons of a kind.
func (c *Cluster) names(k wire.Kind) []string {
	var names []string
	for _, d := range c.daemons {
		if strings.HasPrefix(d.name, k.String()+".") {
			names = append(names, d.name)
		}
	}
	return names
}

// WaitHealthy waits until the cluster reports HEALTH_OK and all running OSDs are up. If the cluster has only one OSD,
// the warning that pools have no redundancy is ignored.
func (c *Cluster) WaitHealthy() {
	c.t.Helper()
	one := len(c.names(wire.OSD)) == 1
	c.Wait("healthy", func(st *status.Status) bool {
		isUnexpected := func(c status.Check) bool { return c.Code != "POOL_NO_REDUNDANCY" }
		return st.Health.Status == status.OK || (one && !slices.ContainsFunc(st.Health.Checks, isUnexpected))
	})
}

// Wait waits until wanted returns true for the cluster's status, every running OSD is up, and all OSDs have reported to
// the monitor leader. The argument "what" describes the expected status, such as "healthy", for use in the failure
// message.
func (c *Cluster) Wait(what string, wanted func(*status.Status) bool) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	again := time.NewTicker(20 * time.Millisecond)
	defer again.Stop()
	var last []byte
	for {
		var st status.Status
		a, err := c.admin.MonCommand(ctx, "status", nil)
		if err == nil {
			last = a.JSON
			c.check(json.Unmarshal(a.JSON, &st))
			if st.Known && st.OSDs.Up == c.running(wire.OSD) && wanted(&st) {
				return
			}
		}
		select {
		case <-ctx.Done():
			c.t.Fatalf("not %s after %v: %v; the last status was %s", what, timeout, err, last)
		case <-again.C:
		}
	}
}

// running returns the number of running daemons of a kind.
func (c *Cluster) running(k wire.Kind) int {
	n := 0
	for _, d := range c.daemons {
		if strings.HasPrefix(d.name, k.String()+".") && d.runs() {
			n++
		}
	}
	return n
}

// Kill stops a daemon, such as osd.1 or mon.a, abruptly, as if it had crashed.
func (c *Cluster) Kill(name string) {
	c.t.Helper()
	c.daemon(name).kill()
}

// Stop shuts a daemon down gracefully, as SIGTERM does. An OSD notifies the monitors before it exits.
func (c *Cluster) Stop(name string) {
	c.t.Helper()
	d := c.daemon(name)
	d.stop()
	c.check(d.err)
}

// Restart starts a daemon that was killed or stopped, keeping its existing data.
func (c *Cluster) Restart(name string) {
	c.t.Helper()
	c.check(c.daemon(name).start())
}

func (c *Cluster) daemon(name string) *daemon {
	c.t.Helper()
	i := slices.IndexFunc(c.daemons, func(d *daemon) bool { return d.name == name })
	if i < 0 {
		c.t.Fatalf("there is no %s", name)
	}
	return c.daemons[i]
}

// Leader returns the name of the monitor that is currently the leader, such as mon.a.
func (c *Cluster) Leader() string {
	c.t.Helper()
	var st status.Status
	c.Command(&st, "status", nil)
	return "mon." + st.Mons.Leader
}
