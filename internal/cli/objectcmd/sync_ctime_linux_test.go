package objectcmd

import (
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"zeph/internal/test/smalldisk"
)

// A tmpfs does not update a file's change time for writes to a mapped page, and an overlay hides that it is one.
func TestOverlayOnTmpfsIsNotTrusted(t *testing.T) {
	smalldisk.Run(t, "1m", func(t *testing.T, dir string) {
		for _, name := range []string{"lower", "upper", "work", "merged"} {
			noErrors(t, os.Mkdir(dir+"/"+name, 0o755))
		}
		layers := fmt.Sprintf("lowerdir=%[1]s/lower,upperdir=%[1]s/upper,workdir=%[1]s/work", dir)
		if err := unix.Mount("overlay", dir+"/merged", "overlay", 0, layers); err != nil {
			t.Skipf("needs overlayfs: %v", err)
		}
		defer unix.Unmount(dir+"/merged", unix.MNT_DETACH)
		f, err := os.Create(dir + "/merged/a")
		noErrors(t, err)
		defer f.Close()
		if hasChangeTimes(f) {
			t.Error("the file's checksum would be cached")
		}
	})
}
