package objectcmd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"zeph/internal/cli/app"
	"zeph/pkg/client"
	"zeph/zephtest"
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
		d := newDestination(filepath.Join(t.TempDir(), "top"), 1)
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

// A directory that is moved out of the target receives nothing more, although the download has it open.
func TestSubdirectoryMovedDuringADownload(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("an open directory cannot be moved")
	}
	p, top := zephtest.Start(t, 1, 1).Pool("demo"), t.TempDir()
	if _, err := p.Put(t.Context(), "object", strings.NewReader("data"), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	d := newDestination(filepath.Join(top, "target"), 2)
	defer d.close()
	sub, outside := filepath.Join(d.root, "sub"), filepath.Join(top, "outside")
	get := func(name string, beforeRename func(string, *client.State) error) error {
		f := download{object: "object", to: filepath.Join(sub, name), check: func() error { return nil }, finish: beforeRename}
		_, err := d.fetch(t.Context(), p, f, new(app.Progress))
		return err
	}
	err := get("during", func(string, *client.State) error {
		return errors.Join(get("before", nil), os.Rename(sub, outside), get("after", nil))
	})
	if !errors.Is(err, errDirMoved) {
		t.Errorf("the download that was in progress has the result %v", err)
	}
	var files []string
	err = fs.WalkDir(os.DirFS(top), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, path)
		}
		return err
	})
	if got, want := strings.Join(files, " "), "outside/before target/sub/after"; err != nil || got != want {
		t.Errorf("the files are %q, want %q: %v", got, want, err)
	}
	if err := d.sync(); err != nil || len(d.inUse) > 0 {
		t.Errorf("%d directories are still open: %v", len(d.inUse), err)
	}
}
