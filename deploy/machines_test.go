package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

// TestMachines runs the daemons on a machine whose addresses and names change. Each case is a function in
// testdata/machines.sh, and has its own namespaces.
func TestMachines(t *testing.T) {
	testenv.Program(t, "ip", "iproute2")
	unshare := []string{"--map-root-user", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child"}
	testenv.Needs(t, exec.Command("unshare", append(unshare, "true")...).Run())
	must(t, programs.BuildImage(root))
	source, err := filepath.Abs(root)
	must(t, err)
	for _, name := range []string{"restarts", "loopback_name", "changed_address", "moved_disk"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), "unshare", append(unshare, "bash", source+"/deploy/testdata/machines.sh", name)...)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{"PATH=" + source + "/dist/image:" + os.Getenv("PATH"), "HOME=" + cmd.Dir, "UNITS=" + source + "/deploy/systemd"}
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
