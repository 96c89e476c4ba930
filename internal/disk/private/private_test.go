//go:build unix

package private

import (
	"io/fs"
	"os"
	"syscall"
	"testing"
)

func TestOutput(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mkfifo(dir+"/pipe", 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name       string
		mode, want fs.FileMode
	}{{"file", 0o666, 0o600}, {"script", 0o755, 0o700}, {"read-only", 0o444, 0o400}, {"pipe", 0o666, 0o666}} {
		f, err := os.OpenFile(dir+"/"+c.name, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err := f.Chmod(c.mode); err != nil {
			t.Fatal(err)
		}
		Output(f)
		if info, err := f.Stat(); err != nil || info.Mode().Perm() != c.want {
			t.Errorf("%s: got %v, %v, want %v", c.name, info, err, c.want)
		}
	}
}
