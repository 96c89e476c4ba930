//go:build unix

package objectcmd

import (
	"io/fs"
	"os"
	"testing"

	"zeph/internal/cli/app"
)

// An object may be replaced by a private one during its download, while another user has the temporary file open.
func TestPrivateVersionGetsItsOwnTemporaryFile(t *testing.T) {
	dir := t.TempDir()
	sink := newFileSink(dir+"/a", new(app.Progress))
	defer sink.discard()
	if err := sink.create(fs.ModePerm); err != nil {
		t.Fatal(err)
	}
	other, err := os.Open(sink.f.Name())
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if err := sink.create(0o700); err != nil {
		t.Fatal(err)
	}
	if info, err := sink.f.Stat(); err != nil || info.Mode() != 0o600 {
		t.Errorf("the temporary file is %v, %v", info, err)
	}
	if _, err := sink.Write([]byte("secret")); err != nil {
		t.Fatal(err)
	}
	if n, _ := other.Read(make([]byte, 10)); n > 0 {
		t.Error("the other user can read the private version")
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("the directory has %v, %v", files, err)
	}
}
