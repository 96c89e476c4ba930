//go:build amd64 || arm64

package zmq

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/net/messenger"
)

func TestSendFile(t *testing.T) {
	t.Parallel()
	content, name := make([]byte, 12<<20), filepath.Join(t.TempDir(), "file") // more than the socket buffers hold
	rand.NewChaCha8([32]byte{}).Read(content)
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	dealer, router := pair(t, Settings{}, "tcp://127.0.0.1:0")
	sender := dealer.(messenger.FileSender)

	const from = 100
	want := append([]byte("head"), content[from:]...)
	n, err := sender.SendFile([][]byte{[]byte("he"), []byte("ad")}, file, from, len(content)-from, false)
	if n <= len("head") || err != nil {
		t.Fatalf("the first call wrote %d bytes: %v", n, err)
	}
	received := make(chan []byte)
	go func() {
		got := make([]byte, len(want))
		n, _ := io.ReadFull(router, got)
		received <- got[:n]
	}()
	for off := from + n - len("head"); off < len(content); off += n {
		if n, err = sender.SendFile(nil, file, int64(off), len(content)-off, true); n == 0 || err != nil {
			t.Fatalf("at offset %d: wrote %d bytes: %v", off, n, err)
		}
	}
	if got := <-received; !bytes.Equal(got, want) {
		t.Errorf("the %d bytes received differ from the %d sent", len(got), len(want))
	}

	if n, err := sender.SendFile(nil, file, int64(len(content)), 1, true); n != 0 || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("past the end of the file: %d bytes, %v", n, err)
	}
	if n, err := sender.SendFile(nil, bytes.NewReader(content), 0, 1, true); n != 0 || !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("from memory: %d bytes, %v", n, err)
	}
	file.Close()
	if n, err := sender.SendFile(nil, file, 0, 1, true); n != 0 || err == nil {
		t.Errorf("from a closed file: %d bytes, %v", n, err)
	}
}
