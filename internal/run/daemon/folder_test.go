package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestReplace checks that a daemon may replace one of the data files that it holds open, and still detects when another
// process replaces the file.
func TestReplace(t *testing.T) {
	c := &Common{Data: t.TempDir()}
	file := filepath.Join(c.Data, "kv.db")
	replace := func() error {
		return errors.Join(os.WriteFile(file+".new", nil, 0o644), os.Rename(file+".new", file))
	}
	if err := errors.Join(replace(), c.Hold("kv.db"), c.Replace(replace), c.CheckFolder()); err != nil {
		t.Fatal(err)
	}
	if err := replace(); err != nil {
		t.Fatal(err)
	}
	if err := c.CheckFolder(); !errors.Is(err, ErrFolderGone) {
		t.Errorf("CheckFolder after an outside change: %v", err)
	}
	if err := c.Replace(replace); !errors.Is(err, ErrFolderGone) {
		t.Errorf("Replace after an outside change: %v", err)
	}
}
