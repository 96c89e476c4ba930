package crowds

import (
	"bufio"
	"context"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// lab is a cluster of three OSDs, whose daemons each run under the limit.
type lab struct {
	t       *testing.T
	dir     string
	cgroups cgroups
	admin   *client.Client

	hasHistory bool // see growHistory
}

// newLab starts a cluster. Its sessions are encrypted if it requires keys.
func newLab(t *testing.T, isEncrypted bool, flags ...string) *lab {
	l := &lab{t: t, dir: testenv.SocketDir(t), cgroups: newCgroups(t)}
	check(t, os.Mkdir(l.path("real"), 0o755))
	check(t, programs.Put("client", l.path("zeph")))
	for name, file := range map[string]string{"mon": "zeph-mon", "osd": "zeph-osd"} {
		check(t, programs.Put(name, l.path("real", file)))
		l.cgroups.wrap(t, l.path(file), l.path("real", file))
	}
	if !isEncrypted {
		flags = append(flags, "--auth", "none")
	}
	t.Cleanup(func() { l.command("zeph", "lab", "down", "--dir", l.path("lab")).Run() })
	up := []string{"lab", "up", "--dir", l.path("lab"), "--no-page", "--no-pool", "--osds", "3"}
	// A daemon that is slow for want of CPU time must not change the map in the middle of a row.
	up = append(up, "--set", "global/osd_heartbeat_grace=60s", "--set", "global/osd_pool_default_pg_num=4")
	if out, err := l.command("zeph", append(up, flags...)...).CombinedOutput(); err != nil {
		t.Fatalf("zeph lab up: %v\n%s", err, out)
	}
	l.admin = l.connect()
	check(t, l.admin.SetErasureProfile(t.Context(), "k2m1", client.ErasureProfile{K: 2, M: 1}))
	return l
}

func (l *lab) path(names ...string) string { return filepath.Join(l.dir, filepath.Join(names...)) }

func (l *lab) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(l.path(name), args...)
	cmd.Env = append(os.Environ(), "HOME="+l.dir, "XDG_RUNTIME_DIR="+l.dir, "XDG_STATE_HOME="+l.dir,
		"ZEPH_CLUSTER="+l.path("lab", "zeph.yaml"))
	return cmd
}

func (l *lab) connect() *client.Client {
	c, err := client.Open(context.Background(), func(o *client.OpenOptions) {
		o.ClusterFile, o.Timeout = l.path("lab", "zeph.yaml"), testenv.Patience
	})
	check(l.t, err)
	l.t.Cleanup(func() { c.Close() })
	return c
}

// daemon returns one of the lab's own daemons, such as osd.0.
func (l *lab) daemon(name string) *daemon {
	text, err := os.ReadFile(l.path("lab", name, "pid"))
	check(l.t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	check(l.t, err)
	return &daemon{name: name, pid: pid}
}

// serve starts an HTTP server under the limit, and returns the address that it prints.
func (l *lab) serve(name, binary string, args ...string) (d *daemon, addr string) {
	l.cgroups.wrap(l.t, l.path(name), binary)
	cmd := l.command(name, append(args, "--listen", "127.0.0.1:0")...)
	log, err := os.Create(l.path(name + ".log"))
	check(l.t, err)
	defer log.Close()
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	check(l.t, err)
	check(l.t, cmd.Start())
	l.t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		defer time.AfterFunc(5*time.Second, func() { cmd.Process.Kill() }).Stop()
		cmd.Wait()
	})
	for lines := bufio.NewScanner(out); addr == "" && lines.Scan(); {
		addr = regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(lines.Text())
	}
	if addr == "" {
		text, _ := os.ReadFile(log.Name())
		l.t.Fatalf("%s did not start:\n%s", name, text)
	}
	return &daemon{name, cmd.Process.Pid, netip.MustParseAddrPort(addr).Port()}, addr
}
