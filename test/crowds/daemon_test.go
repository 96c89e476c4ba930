package crowds

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

const memoryLimit = 512 << 20 // as in docker-compose.yml

// cgroups is a directory in which each daemon gets a memory cgroup.
type cgroups struct {
	dir       string // empty if cgroups cannot be created
	limitFile string
}

// newCgroups creates the directory below the test's own cgroup.
func newCgroups(t *testing.T) cgroups {
	own, _ := os.ReadFile("/proc/self/cgroup")
	parent, limitFile := "", ""
	if m := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindSubmatch(own); m != nil {
		parent, limitFile = "/sys/fs/cgroup/memory"+string(m[1]), "memory.limit_in_bytes"
	} else if m := regexp.MustCompile(`(?m)^0::(.*)$`).FindSubmatch(own); m != nil {
		parent, limitFile = "/sys/fs/cgroup"+string(m[1]), "memory.max"
	}
	dir, err := "", errors.New("this process is in none")
	if parent != "" {
		dir, err = os.MkdirTemp(parent, "zeph-crowds-")
	}
	if err == nil {
		t.Cleanup(func() { removeCgroups(dir) })
		_, err = os.Stat(filepath.Join(dir, limitFile))
	}
	if err == nil && limitFile == "memory.max" {
		err = os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte("+memory"), 0)
	}
	if err != nil {
		t.Logf("using GOMEMLIMIT instead of a memory cgroup: %v", err)
		return cgroups{}
	}
	return cgroups{dir, limitFile}
}

func removeCgroups(dir string) {
	children, _ := filepath.Glob(dir + "/*/cgroup.procs")
	for _, file := range children {
		os.Remove(filepath.Dir(file))
	}
	os.Remove(dir)
}

// wrap writes a script that runs a binary under the limit. Daemons size their budgets when they start, so the process
// must be in its cgroup by then.
func (g cgroups) wrap(t *testing.T, script, binary string) {
	limit := fmt.Sprintf("export GOMEMLIMIT=%d", memoryLimit/100*80)
	if g.dir != "" {
		limit = fmt.Sprintf("mkdir '%[1]s'/$$\necho %d > '%[1]s'/$$/%[3]s\necho $$ > '%[1]s'/$$/cgroup.procs",
			g.dir, memoryLimit, g.limitFile)
	}
	text := fmt.Sprintf("#!/bin/sh\nset -e\nunset GOMEMLIMIT GOGC\n%s\nexec '%s' \"$@\"\n", limit, binary)
	check(t, os.WriteFile(script, []byte(text), 0o755))
}

// daemon is a process that runs under the limit.
type daemon struct {
	name string
	pid  int
	port uint16 // of an HTTP server; otherwise 0
}

var anonymous = regexp.MustCompile(`(?:RssAnon|VmSwap):\s+(\d+) kB`)

// memory returns the bytes that the kernel cannot drop, or 0 if the process has exited.
func (d *daemon) memory() (bytes int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", d.pid))
	for _, m := range anonymous.FindAllSubmatch(status, -1) {
		n, _ := strconv.Atoi(string(m[1]))
		bytes += n << 10
	}
	return bytes
}

// socketBytes returns the data in the buffers of an HTTP server's connections, which cgroup v2 charges to it.
func (d *daemon) socketBytes() (bytes int) {
	if d.port == 0 {
		return 0
	}
	table, _ := os.ReadFile("/proc/net/tcp")
	local, seen := fmt.Sprintf(":%04X", d.port), map[string]bool{} // a table that changes may repeat a line
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > 4 && strings.HasSuffix(f[1], local) && !seen[f[2]] {
			seen[f[2]] = true
			var unsent, unread int
			fmt.Sscanf(f[4], "%x:%x", &unsent, &unread)
			bytes += unsent + unread
		}
	}
	return bytes
}

func (d *daemon) isAlive() bool { return d.memory() > 0 }

// watch samples the daemon's memory until the returned function is called, which checks that it has survived.
func (d *daemon) watch(t *testing.T) (finish func()) {
	stop, result := make(chan struct{}), make(chan int)
	go func() {
		for n, peak, tick := 0, 0, time.Tick(10*time.Millisecond); ; n++ {
			sockets := 0
			if n%20 == 0 { // their table is slow to read
				sockets = d.socketBytes()
			}
			peak = max(peak, d.memory()+sockets)
			select {
			case <-tick:
			case <-stop:
				result <- peak
				return
			}
		}
	}()
	return func() {
		close(stop)
		switch peak := <-result; {
		case !d.isAlive():
			t.Errorf("%s was killed at %d MiB", d.name, peak>>20)
		case peak > memoryLimit:
			t.Errorf("%s needed %d MiB", d.name, peak>>20)
		default:
			t.Logf("%s peaked at %d MiB", d.name, peak>>20)
		}
	}
}

// activity returns the CPU time that the process has used, in ticks of 10 ms, and whether a thread is runnable.
func (d *daemon) activity() (ticks int, isRunnable bool) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", d.pid))
	for _, file := range threads {
		stat, _ := os.ReadFile(file)
		_, rest, _ := strings.Cut(string(stat), ") ")
		if f := strings.Fields(rest); len(f) > 12 {
			user, _ := strconv.Atoi(f[11])
			system, _ := strconv.Atoi(f[12])
			ticks, isRunnable = ticks+user+system, isRunnable || f[0] == "R"
		}
	}
	return ticks, isRunnable
}

// awaitIdle waits until the daemon has done all that it can for a paused crowd. It gives up in time for the bystander to
// meet the crowd, which a daemon disconnects after 5 s.
func (d *daemon) awaitIdle() {
	const period, longest = 200 * time.Millisecond, 4 * time.Second
	before, _ := d.activity()
	for end := time.Now().Add(longest); time.Now().Before(end); {
		time.Sleep(period)
		ticks, isRunnable := d.activity()
		if ticks-before <= 2 && !isRunnable {
			return
		}
		before = ticks
	}
}
