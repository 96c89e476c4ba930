//go:build unix

package daemon

import (
	"compress/gzip"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// lineChan passes each log line to a channel.
type lineChan chan string

func (l lineChan) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

// The profile duration is far longer than the test, so this also checks that a daemon writes a partial profile when it
// stops.
func TestSignalRecordsProfiles(t *testing.T) {
	c, lines := &Common{Data: t.TempDir(), profileTime: time.Hour}, make(lineChan, 16)
	err := c.Supervise(t.Context(), slog.New(slog.NewTextHandler(lines, nil)), func() error {
		if err := syscall.Kill(os.Getpid(), syscall.SIGUSR1); err != nil {
			return err
		}
		for !strings.Contains(<-lines, "recording a CPU profile") {
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"cpu.pprof", "heap.pprof"} {
		f, err := os.Open(filepath.Join(c.Data, name))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		z, err := gzip.NewReader(f)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if n, err := io.Copy(io.Discard, z); n == 0 || err != nil {
			t.Errorf("%s: %d bytes, %v", name, n, err)
		}
	}
}
