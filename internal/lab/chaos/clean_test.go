package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCleanNeedsTheSameDirectory cleans up after a killed run, whose directory may have been replaced since.
func TestCleanNeedsTheSameDirectory(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	for _, replaced := range []bool{false, true} {
		directory := filepath.Join(t.TempDir(), "run")
		r, err := register(Plan{Target: "lab", Folder: directory})
		if err != nil {
			t.Fatal(err)
		}
		r.keep = true
		r.close()
		if replaced {
			os.RemoveAll(directory)
		}
		data := filepath.Join(directory, "cluster", "osd.0")
		if err := os.MkdirAll(data, 0o755); err != nil {
			t.Fatal(err)
		}
		_, err = Clean(t.Context())
		_, missing := os.Stat(data)
		if advised := err != nil && strings.Contains(err.Error(), "zeph lab down --rm"); advised != replaced || (missing == nil) != replaced {
			t.Errorf("replaced: %t; error: %v; data: %v", replaced, err, missing)
		}
	}
}
