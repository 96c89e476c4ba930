package osddaemon

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestFolderGone checks that an OSD exits when its directory is removed, and writes nothing to another directory at the
// same path.
func TestFolderGone(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		change func(data string) error // what happens to the directory while the OSD runs
		left   string                  // files at the directory's path after the OSD has exited
	}{
		{"removed", os.RemoveAll, ""},
		{"renamed, and another one made", func(data string) error { return errors.Join(os.Rename(data, data+".away"), os.Mkdir(data, 0o755)) }, ""},
		{"index replaced by a copy", func(data string) error {
			db := filepath.Join(data, "kv.db")
			return exec.Command("sh", "-c", `cp "$0" "$0.copy" && mv "$0.copy" "$0"`, db).Run()
		}, "addrs.json block journal kv.db lock pid place state super"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			data, file := filepath.Join(t.TempDir(), "osd.3"), clusterFile(t, fsid)
			if out, code := zephOSD(t, "mkfs", "--id", "3", "--data", data, "--cluster", file); code != 0 {
				t.Fatal(out)
			}
			var log strings.Builder
			cmd := exec.CommandContext(t.Context(), built(), "run", "--data", data, "--cluster", file)
			cmd.Env, cmd.Stderr = []string{}, &log
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			for { // wait for the pid file, which the OSD writes before it starts serving
				if _, err := os.Stat(filepath.Join(data, "pid")); err == nil {
					break
				}
				time.Sleep(5 * time.Millisecond)
			}
			if err := tt.change(data); err != nil {
				t.Fatal(err)
			}
			if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(log.String(), "would be gone at the next start") {
				t.Errorf("%v: %s", err, &log)
			}
			var left []string
			entries, _ := os.ReadDir(data)
			for _, e := range entries {
				// On a copy-on-write file system, the OSD may have added its ballast to its own directory before the change.
				if isOwnBallast := e.Name() == "ballast" && tt.left != ""; !isOwnBallast {
					left = append(left, e.Name())
				}
			}
			if got := strings.Join(left, " "); got != tt.left {
				t.Errorf("files at the path: %s; want %s", got, tt.left)
			}
		})
	}
}
