package daemon

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

func TestMakePrivate(t *testing.T) {
	t.Parallel()
	c, shared := &Common{Data: t.TempDir()}, filepath.Join(t.TempDir(), "zeph.yaml")
	journal := filepath.Join(c.Data, "journal")
	segment := filepath.Join(journal, "1")
	err := errors.Join(os.Mkdir(journal, 0), os.Chmod(journal, 0o755), os.Chmod(c.Data, 0o755), os.Symlink(shared, filepath.Join(c.Data, "link")))
	for _, name := range []string{segment, shared} {
		err = errors.Join(err, os.WriteFile(name, nil, 0o600), os.Chmod(name, 0o644))
	}
	expect := func(err error, want map[string]fs.FileMode) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		c.MakePrivate(slog.New(slog.DiscardHandler))
		for name, mode := range want {
			if info, err := os.Stat(name); err != nil || info.Mode().Perm() != mode {
				t.Errorf("%s: %v, %v, want %v", name, info.Mode(), err, mode)
			}
		}
	}
	expect(err, map[string]fs.FileMode{c.Data: 0o755, segment: 0o644}) // without a key
	expect(os.WriteFile(c.KeyringPath(), nil, 0o600), map[string]fs.FileMode{c.Data: 0o750, journal: 0o750, segment: 0o640, shared: 0o644})
}
