package objectcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestFileChangesMeanwhile checks that reading a file fails before EOF if what was read may be a mix of two versions.
func TestFileChangesMeanwhile(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(path string, in *input) error
		fails  bool
	}{
		"untouched": {func(string, *input) error { return nil }, false},
		"shrunk":    {func(path string, _ *input) error { return os.Truncate(path, 50) }, true},
		"grown":     {func(path string, _ *input) error { return os.Truncate(path, 200) }, true},
		"linked":    {func(path string, _ *input) error { return os.Link(path, path+"2") }, false},
		"rewritten without a trace in its times": {func(path string, in *input) error {
			must(t, os.WriteFile(path, []byte(strings.Repeat("x", 100)), 0))
			must(t, os.Chtimes(path, time.Time{}, in.was.ModTime()))
			in.changed = changeTime(in.file)
			return nil
		}, true},
	} {
		path := filepath.Join(t.TempDir(), "f")
		must(t, os.WriteFile(path, make([]byte, 100), 0o644))
		in, err := openInput(t.Context(), nil, path)
		must(t, err)
		_, err = in.Read(make([]byte, 10))
		must(t, err)
		must(t, c.change(path, in))
		if _, err := io.ReadAll(in); (err != nil) != c.fails {
			t.Errorf("%s: got %v", name, err)
		}
		in.Close()
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
