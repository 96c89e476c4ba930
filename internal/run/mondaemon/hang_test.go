package mondaemon

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// TestSlowDisk checks that three monitors with slow disks serve changes and queries, and that health names the disks. A
// barrier takes longer here than a client waits for one attempt.
func TestSlowDisk(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "waits for commits of 1.5 s")
	testenv.Needs(t, lab.CanHang())
	l := newLostMons(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*testenv.Patience)
	defer cancel()
	c, err := client.Open(ctx, func(o *client.OpenOptions) { o.ClusterFile, o.Timeout = l.ClusterFile(), 2*testenv.Patience })
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, name := range []string{"mon.a", "mon.b", "mon.c"} {
		if err := l.Slow(ctx, name, 1500*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Kill(ctx, "osd.1"); err != nil {
		t.Fatal(err)
	}
	for health := ""; !strings.Contains(health, "mon.a, mon.b, mon.c have slow disks") || !strings.Contains(health, "OSD_DOWN"); {
		answer, err := c.MonCommand(ctx, "health", nil)
		if err != nil {
			t.Fatalf("%v; the last health was %s", err, health)
		}
		health = string(answer.JSON)
	}
	if _, err := c.MonCommand(ctx, "osd out", client.Args{"id": "1"}); err != nil {
		t.Error(err)
	}
}

// TestHungDisk checks that a monitor fails its health check while a write hangs, and serves again afterward.
func TestHungDisk(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "hangs a disk for longer than consensus.Config.ExitAfter")
	testenv.Needs(t, lab.CanHang())
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	dir := testenv.SocketDir(t)
	data, file := filepath.Join(dir, "mon.a"), clusterFile(t, dir, fsid, store)
	cmd, _ := running(t, "run", "--mkfs", "--name", "a", "--data", data, "--cluster", file)
	c, err := client.Open(ctx, func(o *client.OpenOptions) { o.ClusterFile, o.Timeout = file, testenv.Patience })
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	hold, err := lab.HangFiles(ctx, cmd.Process.Pid, []string{filepath.Join(data, "log.db")}, filepath.Join(dir, "strace"))
	if err != nil {
		t.Fatal(err)
	}
	defer hold.Release(ctx)
	replied := make(chan error, 1)
	go func() {
		_, err := c.MonCommand(ctx, "status", nil) // writes a barrier
		replied <- err
	}()

	check := []string{"check", "--data", data, "--cluster", file, "--most", "7s"}
	out, code := zephMon(t, check...)
	for code == 0 && lab.Sleep(ctx, 200*time.Millisecond) == nil {
		out, code = zephMon(t, check...)
	}
	if code != 1 || !strings.Contains(out, "its disk has not finished a commit") {
		t.Fatalf("while the disk hangs: exit code %d: %s", code, out)
	}
	if err := hold.Release(ctx); err != nil {
		t.Fatal(err)
	}
	if err := <-replied; err != nil {
		t.Error(err)
	}
	if out, code := zephMon(t, check...); code != 0 {
		t.Errorf("afterward: exit code %d: %s", code, out)
	}
}
