package objectcmd

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestDownloadNoticesThatItsDirectoryIsGone(t *testing.T) {
	t.Parallel()
	top := filepath.Join(t.TempDir(), "top")
	var d destination
	if err := d.makeDir(filepath.Join(top, "a")); err != nil {
		t.Fatal(err)
	}
	d.use(filepath.Join(top, "a"))
	if err := errors.Join(d.sync(), os.RemoveAll(top)); err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{"the next file": d.makeDir(filepath.Join(top, "b")), "the end": d.sync()} {
		if !errors.As(err, new(stopError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
