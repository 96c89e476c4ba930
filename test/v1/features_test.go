package v1

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// pythonLister is the Python equivalent of the Go program in testdata/lister.
const pythonLister = `
import sys, zeph
for info in zeph.connect().pool("demo").list():
    print(info.name, flush=True)
    sys.stdin.read()
`

// upgradeAdvice is part of the error that a peer gets if it does not support pg_split.
const upgradeAdvice = "without a feature that this cluster requires (pg_split); upgrade it"

// TestOptIntoSplitting splits a pool while clients of all releases are in the middle of listing it. Current clients
// must list every object. Before the split, a warning names the clients of older releases. After the split, old clients
// and daemons get an error that advises upgrading.
func TestOptIntoSplitting(t *testing.T) {
	begin(t)
	needPython(t, "zmq, cryptography, yaml")
	oldest, old, now := v01.programs(t), v02.programs(t), current.programs(t)
	listers := map[release]string{v01: v01.program(t, "lister"), v02: v02.program(t, "lister"), current: current.program(t, "lister")}
	oldGateway := v02.gateway(t)
	c := startPresent(t, lab.Options{})
	var names []string
	c.withPool(func(pool client.Pool) {
		for i := range 60 {
			names = append(names, fmt.Sprintf("object%02d", i))
			_, err := pool.Put(t.Context(), names[i], strings.NewReader(names[i]), client.PutOptions{})
			must(t, err)
		}
	})
	split := func(more ...string) *exec.Cmd {
		return c.command(now.zeph(), append([]string{"ceph", "osd", "pool", "set", "demo", "pg_num", "32"}, more...)...)
	}

	c.replace("mon.c", old)
	c.replace("osd.2", old)
	c.run(now.zeph(), "mon", "transfer", "c")
	c.fails(split(), "the leader, mon.c, runs an older release")
	c.run(now.zeph(), "mon", "transfer", "a")
	c.fails(split("--yes-i-really-mean-it"), "upgrade mon.c (zeph-mon", "osd.2 (zeph-osd")
	c.replace("mon.c", now)
	must(t, c.Stop(t.Context(), "osd.2")) // osd.2 is down while pg_split is enabled and the pool splits

	finish := make(map[string]func() ([]string, error))
	for r, lister := range listers {
		finish["Go "+r.name] = c.startListing(c.command(lister, "lister "+r.name))
		if r != v01 { // 0.1 has no Python package
			cmd := c.command(python, "-B", "-c", pythonLister)
			cmd.Dir = filepath.Join(r.source(t), "python")
			finish["Python "+r.name] = c.startListing(cmd)
		}
	}
	c.fails(split(), "lister 0.1", "lister 0.2", "python", "--yes")
	c.run(now.zeph(), "config", "set", "mon", "target_max_misplaced_ratio", "1")
	run(t, split("--yes-i-really-mean-it"))
	c.waitFor("the pool is resized", func() bool {
		var s status.Status
		must(t, json.Unmarshal(c.run(now.zeph(), "status", "-o", "json"), &s))
		return s.PGs.Total == 32 && len(s.Resizing) == 0
	})
	for who, finish := range finish {
		listed, err := finish()
		if strings.HasSuffix(who, current.name) {
			if slices.Sort(listed); err != nil || !slices.Equal(listed, names) {
				t.Errorf("%s listed %q: %v", who, listed, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), upgradeAdvice) {
			t.Errorf("%s listed %d of %d objects: %v", who, len(listed), len(names), err)
		}
	}

	for _, p := range []programs{oldest, old} {
		for _, line := range []string{"status", "ls demo", "cat demo/object01", "rm demo/object01"} {
			c.fails(c.command(p.zeph(), strings.Fields(line)...), upgradeAdvice)
		}
	}
	c.fails(c.command(oldGateway, "run", "--pool", "demo", "--listen", "127.0.0.1:0"), upgradeAdvice)
	c.fails(c.pyclient(v01, "get", "demo/object01"), upgradeAdvice)
	if got := run(t, c.pyclient(current, "get", "demo/object01")); string(got) != "object01" {
		t.Errorf("pyclient.py reads %q", got)
	}

	oldOSD := func(name string) *exec.Cmd {
		return c.command(old.daemons().OSD, "run", "--data", filepath.Join(c.Dir(), name), "--cluster", c.ClusterFile())
	}
	c.fails(oldOSD("osd.2"), upgradeAdvice)
	must(t, c.Start(t.Context(), "osd.2"))
	c.waitHealthy(0)
	must(t, c.Stop(t.Context(), "osd.2"))
	c.fails(oldOSD("osd.2"), "newer release")
	c.rejectsOldMonitor(old)
}

// TestOptIntoDaemonFeature checks that enabling a daemon feature locks out daemons of older releases, but not clients
// of those releases.
func TestOptIntoDaemonFeature(t *testing.T) {
	begin(t)
	oldest, old, now := v01.programs(t), v02.programs(t), current.programs(t)
	c := startPresent(t, lab.Options{Mons: 1})
	c.run(now.zeph(), "features", "enable", "balancer")
	for _, p := range []programs{oldest, old} {
		c.run(p.zeph(), "put", "demo/x", "features_test.go")
		c.run(p.zeph(), "status")
		data := filepath.Join(t.TempDir(), "osd")
		c.fails(c.command(p.daemons().OSD, "run", "--mkfs", "--id", "7", "--data", data, "--cluster", c.ClusterFile()),
			"(balancer); upgrade it")
	}
	c.rejectsOldMonitor(old)
}

// rejectsOldMonitor stops mon.a, and checks that a monitor of an older release does not open its data directory.
func (c *cluster) rejectsOldMonitor(old programs) {
	c.t.Helper()
	must(c.t, c.Stop(c.t.Context(), "mon.a"))
	data := filepath.Join(c.Dir(), "mon.a")
	c.fails(c.command(old.daemons().Mon, "run", "--name", "a", "--data", data, "--cluster", c.ClusterFile()),
		"needs a newer zeph-mon")
}

// fails runs a command that must exit promptly with an error and print all the given strings. The test fails if the
// command instead keeps retrying until it times out.
func (c *cluster) fails(cmd *exec.Cmd, texts ...string) {
	c.t.Helper()
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	must(c.t, cmd.Start())
	defer time.AfterFunc(testenv.Patience, func() { cmd.Process.Kill() }).Stop()
	cmd.Wait()
	missing := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out.String(), text) })
	if cmd.ProcessState.ExitCode() <= 0 || missing || strings.Contains(out.String(), "timed out") {
		c.t.Errorf("%s: %v, want an error with %q: %s", cmd, cmd.ProcessState, texts, &out)
	}
}

// startListing starts a process that lists a pool, and waits for the first object name. The returned function lets the
// process continue, and returns all names.
func (c *cluster) startListing(cmd *exec.Cmd) (finish func() ([]string, error)) {
	c.t.Helper()
	var log strings.Builder
	cmd.Stderr = &log
	stdin, err := cmd.StdinPipe()
	must(c.t, err)
	stdout, err := cmd.StdoutPipe()
	must(c.t, err)
	must(c.t, cmd.Start())
	c.t.Cleanup(func() { cmd.Process.Kill() })
	lines := bufio.NewReader(stdout)
	first, err := lines.ReadString('\n')
	if err != nil {
		c.t.Fatalf("%s: %v: %s", cmd, cmd.Wait(), &log)
	}
	return func() ([]string, error) {
		stdin.Close()
		rest, _ := io.ReadAll(lines)
		if err = cmd.Wait(); err != nil {
			err = fmt.Errorf("%w: %s", err, &log)
		}
		return strings.Fields(first + string(rest)), err
	}
}
