package deployment

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/fault"
)

// One bit flips in each occurrence of the content, wherever it lies in a file with object data, and nothing else changes.
func TestFlipBits(t *testing.T) {
	t.Parallel()
	content := []byte("s.1;00042;")
	before, after := make([]byte, 3*searchWindow), make([]byte, 3*searchWindow)
	for _, at := range []int{0, len(content), searchWindow + 2*len(content) - 1, len(before) - len(content)} {
		copy(before[at:], content)
		copy(after[at:], content)
		after[at] ^= 1
	}
	dir := t.TempDir()
	files := map[string][]byte{"block": after, "kv.db": after, "journal": before}
	for name := range files {
		if err := os.WriteFile(filepath.Join(dir, name), before, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := rot(fault.Fault{Text: string(content)}, dir); err != nil {
		t.Fatal(err)
	}
	for _, f := range []fault.Fault{{Data: content}, {}} {
		if rot(f, dir) == nil {
			t.Errorf("%+v corrupts nothing, but reports no error", f)
		}
	}
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s has the wrong content: %v", name, err)
		}
	}
}
