package tracefile

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOpen(t *testing.T) {
	t.Parallel()
	zipped := func(text string) string {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		io.WriteString(w, text)
		w.Close()
		return b.String()
	}
	var archive bytes.Buffer
	if err := tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "trace"}); err != nil {
		t.Fatal(err)
	}
	for content, want := range map[string]string{
		"plain": "plain", zipped("one ") + zipped("two"): "one two", zipped("cut short")[:20]: "unexpected EOF",
		zipped(archive.String()): "tar xf", "\x28\xb5\x2f\xfd": "zstd -d", "\x1f\x8b": "corrupt gzip",
	} {
		name := filepath.Join(t.TempDir(), "trace")
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		var got []byte
		r, err := Open(name)
		if err == nil {
			got, err = io.ReadAll(r)
			r.Close()
		}
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%.20q: got %q, want %q", content, got, want)
		}
	}
}
