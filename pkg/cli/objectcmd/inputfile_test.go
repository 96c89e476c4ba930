package objectcmd

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/pkg/cli/app"
)

// TestFileChangesMeanwhile checks the warning about a local file that is modified while it is being uploaded.
func TestFileChangesMeanwhile(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		size int64
		want string
	}{
		{100, ""}, {50, "zeph: warning: FILE shrank from 100 to 50 bytes while it was read\n"},
		{200, "zeph: warning: FILE grew from 100 to 200 bytes while it was read\n"},
	} {
		path := filepath.Join(t.TempDir(), "f")
		if err := os.WriteFile(path, make([]byte, 100), 0o644); err != nil {
			t.Fatal(err)
		}
		var talk bytes.Buffer
		a := &app.App{Stderr: &talk}
		in, err := openInput(t.Context(), a, path)
		if err != nil {
			t.Fatal(err)
		}
		if c.size != 100 {
			if err := os.Truncate(path, c.size); err != nil {
				t.Fatal(err)
			}
		}
		var got bytes.Buffer
		if _, err := got.ReadFrom(in); err != nil || int64(got.Len()) != c.size {
			t.Errorf("%d bytes, %v", got.Len(), err)
		}
		in.Close()
		warnIfChanged(a, in, nil)
		if said := strings.ReplaceAll(talk.String(), path, "FILE"); said != c.want {
			t.Errorf("%d bytes: %q, want %q", c.size, said, c.want)
		}
	}
}
