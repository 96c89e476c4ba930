package objectcmd

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

func TestBlockWriter(t *testing.T) {
	t.Parallel()
	data := make([]byte, 2*archiveBlock+513)
	rand.NewChaCha8([32]byte{}).Read(data)
	for _, size := range []int{0, 1, archiveBlock, len(data)} {
		f, err := os.Create(filepath.Join(t.TempDir(), "a.tar"))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		w := newBlockWriter(f)
		if _, err := io.CopyBuffer(w, io.LimitReader(bytes.NewReader(data), int64(size)), make([]byte, 999_999)); err != nil {
			t.Fatal(err)
		}
		if err := w.finish(); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(f.Name()); err != nil || !bytes.Equal(got, data[:size]) {
			t.Errorf("wrote %d bytes, read %d: %v", size, len(got), err)
		}
	}
}

// An error of a background write is reported even if no later write notices it.
func TestBlockWriterFails(t *testing.T) {
	t.Parallel()
	f, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	defer f.Close()
	w := newBlockWriter(f)
	if _, err := w.Write(make([]byte, archiveBlock)); err != nil {
		t.Fatal(err)
	}
	if w.finish() == nil {
		t.Error("the full disk was not reported")
	}
}
