package objectcmd

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"zeph/internal/cli/app"
	"zeph/internal/test/smalldisk"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// The disk has room for two files and one temporary file, so two downloads that replace them cannot overlap.
func TestDownloadsTakeTurnsOnAFullDisk(t *testing.T) {
	smalldisk.Run(t, "1m", func(t *testing.T, dir string) {
		must := func(err error) {
			if err != nil {
				t.Error(err)
			}
		}
		data := bytes.Repeat([]byte("new"), 100<<10)
		p := zephtest.Start(t, 1, 1).Pool("demo")
		_, err := p.Put(t.Context(), "x", bytes.NewReader(data), client.PutOptions{})
		must(err)
		d := newDestination(dir, 2)
		defer d.close()
		get := func(name string, finish func(string, *client.State) error) error {
			f := download{object: "x", to: filepath.Join(dir, name), finish: finish}
			f.check, f.shielded = func() error { return nil }, func() fs.FileMode { return 0 }
			_, err := d.fetch(t.Context(), p, f, &app.Progress{})
			return err
		}
		for _, name := range []string{"a", "b"} {
			must(os.WriteFile(filepath.Join(dir, name), make([]byte, len(data)), 0o600))
		}
		second := make(chan error, 1)
		must(get("a", func(string, *client.State) error {
			go func() { second <- get("b", nil) }()
			for len(second) == 0 && d.turn.TryRLock() { // until it has failed, or waits for its turn
				d.turn.RUnlock()
				runtime.Gosched()
			}
			return nil
		}))
		must(<-second)
		if got, _ := os.ReadFile(filepath.Join(dir, "b")); !bytes.Equal(got, data) {
			t.Error("b was not replaced")
		}
	})
}
