//go:build linux

package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/lab"
	"zeph/internal/test/chaostest"
	"zeph/internal/test/testenv"
)

// TestScriptsOnZMQ4 kills and pauses OSDs of a lab whose daemons and clients all use the back end zmq4.
func TestScriptsOnZMQ4(t *testing.T) {
	testenv.Long(t, "runs scenarios on real processes")
	clone := newClone(t)
	bin := lab.Binaries{Mon: filepath.Join(clone, "bin/zeph-mon"), OSD: filepath.Join(clone, "bin/zeph-osd")}
	l, err := lab.Up(t.Context(), lab.Options{
		Dir: workDir(t, clone), OSDs: 4, Messenger: "zmq4", Bin: bin, Unlisted: true, Progress: t.Output(),
	})
	must(t, err)
	t.Cleanup(func() { must(t, l.Down(context.Background())) })

	for _, name := range []string{"kill-osd.sh", "pause-osd.sh"} {
		dir := workDir(t, clone)
		_, code := runScript(t, clone, dir, name, "--target running --yes --messenger zmq4 --dir run --cluster "+l.ClusterFile())
		report, late := chaostest.CheckData(t, filepath.Join(dir, "run"))
		t.Logf("%s: missed deadlines: %q", name, late)
		if want := chaostest.ExitCode(report); code != want {
			t.Errorf("%s: exit code %d, but the report calls for %d", name, code, want)
		}
	}

	// The OSD that was killed must have restarted with the lab's messenger too.
	daemons, err := l.List()
	must(t, err)
	for _, d := range daemons {
		environ, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", d.Pid))
		if err != nil || !slices.Contains(strings.Split(string(environ), "\x00"), "ZEPH_MESSENGER=zmq4") {
			t.Errorf("%s does not use zmq4: %v", d.Name, err)
		}
	}
}
