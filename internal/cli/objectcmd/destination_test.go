package objectcmd

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestDownloadGuardsOnlyItsTarget(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("an open directory cannot be moved")
	}
	for _, c := range []struct {
		name   string
		change func(top string) error
		stops  bool
	}{
		{"subdirectory moved", func(top string) error { return os.Rename(filepath.Join(top, "a"), top+"-a") }, false},
		{"removed", os.RemoveAll, true},
		{"replaced", func(top string) error { return errors.Join(os.RemoveAll(top), os.Mkdir(top, 0o777)) }, true},
	} {
		d := destination{root: filepath.Join(t.TempDir(), "top")}
		defer d.close()
		sub := filepath.Join(d.root, "a")
		if err := errors.Join(d.makeDir(sub), c.change(d.root)); err != nil {
			t.Fatal(err)
		}
		for when, err := range map[string]error{"the next file": d.makeDir(sub), "the end": d.sync()} {
			if errors.As(err, new(stopError)) != c.stops || (err != nil) != c.stops {
				t.Errorf("%s: %s: %v", c.name, when, err)
			}
		}
	}
}
