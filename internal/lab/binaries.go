package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// Binaries holds the paths of the daemon binaries.
type Binaries struct {
	Mon string `json:"mon"`
	OSD string `json:"osd"`
}

// HasDaemons reports whether the running executable embeds the daemons, so that it acts as zeph-mon or zeph-osd when
// invoked under that name. Such an executable sets this variable itself.
var HasDaemons bool

// FindBinaries locates the daemon binaries. It looks next to the running executable, then uses the executable itself if
// it embeds the daemons, and finally searches PATH.
func FindBinaries() (Binaries, error) {
	mon, err := findBinary("zeph-mon")
	if err != nil {
		return Binaries{}, err
	}
	osd, err := findBinary("zeph-osd")
	return Binaries{Mon: mon, OSD: osd}, err
}

func findBinary(name string) (string, error) {
	if path := besideSelf(name); path != "" {
		return path, nil
	}
	if self, err := os.Executable(); err == nil && HasDaemons {
		return self, nil
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%s is neither next to this binary nor in PATH: to build it, run make build", name)
	}
	return filepath.Abs(path)
}

// besideSelf returns the path of a binary in the running executable's directory, or "" if there is none.
func besideSelf(name string) string {
	self, err := os.Executable()
	if err != nil {
		return ""
	}
	if real, err := filepath.EvalSymlinks(self); err == nil {
		self = real
	}
	path := filepath.Join(filepath.Dir(self), name)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return ""
	}
	return path
}

// command returns a command that runs a daemon binary. argv[0] is set to zeph-mon or zeph-osd, regardless of the
// binary's file name.
func (b Binaries) command(ctx context.Context, k Kind, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, b.of(k), args...)
	cmd.Args[0] = "zeph-" + string(k)
	return cmd
}

// of returns the binary for a kind of daemon. If that no longer exists, for example because "go run" has deleted it,
// a running executable that embeds the daemons takes its place, as it would in the next Up.
func (b Binaries) of(k Kind) string {
	recorded := b.OSD
	if k == Mon {
		recorded = b.Mon
	}
	if !HasDaemons {
		return recorded
	}
	self, _ := os.Executable()
	// The web UI can outlive its own binary. Linux still lets it execute that through /proc.
	for _, path := range []string{recorded, self, "/proc/self/exe"} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return path
		}
	}
	return recorded
}
