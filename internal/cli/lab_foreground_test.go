package cli

import (
	"bufio"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"zeph/internal/cli/cmdline"
)

// testForeground checks that a foreground lab prints the cluster log, and that SIGTERM stops it and removes its data.
func testForeground(t *testing.T, x *terminal) {
	directory := filepath.Join(x.dir, "cluster")
	if err := os.Mkdir(directory, 0o755); err != nil {
		t.Fatal(err)
	}
	file := "ZEPH_CLUSTER=" + filepath.Join(directory, "zeph.yaml")
	cmd := x.command("lab", "up", "--foreground", "--rm", "--mons", "1", "--osds", "1", "--no-page")
	cmd.Env = append(cmd.Env, file)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	flagged := false
	for lines := bufio.NewScanner(out); lines.Scan(); {
		switch line := lines.Text(); {
		case strings.HasPrefix(line, "ready in "):
			set := x.command("flag", "set", "noout")
			set.Env = append(set.Env, file)
			if text, err := set.CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, text)
			}
		case strings.Contains(line, "noout"):
			flagged = true
			if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
				t.Error(err)
			}
		}
	}
	if err := cmd.Wait(); err != nil || !flagged {
		t.Errorf("%v; the log was printed: %v", err, flagged)
	}
	if _, err := os.Stat(directory); !os.IsNotExist(err) {
		t.Errorf("%s: %v, want %v", directory, err, fs.ErrNotExist)
	}
}

// testTemporary checks that --rm leaves an earlier lab alone, however that lab could be found.
func testTemporary(t *testing.T, x *terminal) {
	earlier, tmp := filepath.Join(x.state(), "zeph", "lab"), t.TempDir()
	const up = "lab up --mons 1 --osds 1 --pg-num 1 --no-page"
	small, temporary := strings.Fields(up), strings.Fields(up+" --foreground --rm")
	t.Cleanup(func() { exec.Command(filepath.Join(x.dir, "zeph"), "lab", "down", "--rm", "--dir", earlier).Run() })
	x.run(cmdline.ExitDone, small...)
	x.run(cmdline.ExitDone, "omap", "set", "demo/thesis", "title", "kept")
	x.run(cmdline.ExitDone, "lab", "down")

	for _, file := range []string{"", filepath.Join(earlier, "zeph.yaml")} {
		cmd := x.command(temporary...)
		cmd.Env = append(cmd.Env, "TMPDIR="+tmp, "ZEPH_CLUSTER="+file)
		out, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		var during []os.DirEntry
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), "ready in ") {
				during, _ = os.ReadDir(tmp)
				if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
					t.Error(err)
				}
			}
		}
		err = cmd.Wait()
		if after, _ := os.ReadDir(tmp); err != nil || len(during) != 1 || len(after) != 0 {
			t.Errorf("with ZEPH_CLUSTER=%s: %v; the temporary directory had %v, and now has %v", file, err, during, after)
		}
	}
	x.run(cmdline.ExitUsage, append(temporary, "--dir", earlier)...)
	x.run(cmdline.ExitUsage, append(temporary, "--cluster", filepath.Join(earlier, "zeph.yaml"))...)

	again := x.command("lab", "down", "--rm")
	again.Env = append(again.Env, "ZEPH_CLUSTER="+filepath.Join(tmp, "removed", "zeph.yaml"))
	if text, err := again.CombinedOutput(); err == nil || !strings.Contains(string(text), "name it with --dir") {
		t.Errorf("removing a lab that is already gone: %v: %s", err, text)
	}

	x.run(cmdline.ExitDone, small...)
	if got := x.run(cmdline.ExitDone, "omap", "get", "demo/thesis", "title"); !strings.Contains(got, "kept") {
		t.Errorf("the earlier lab has %q", got)
	}
	x.run(cmdline.ExitDone, "lab", "down", "--rm")
}
