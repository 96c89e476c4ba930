package osddaemon

import (
	"bytes"
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"zeph/internal/lab"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/store/disk"
)

// output collects what a process has written so far.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (s *output) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

func (s *output) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.String()
}

// TestCopiedDir starts a second daemon from a copy of a running OSD's data directory. The second daemon must wait.
// When the first daemon is killed, the second one takes over the OSD, and the first one is rejected from then on.
func TestCopiedDir(t *testing.T) {
	testenv.Long(t, "starts processes")
	t.Parallel()
	mon := filepath.Join(t.TempDir(), "mon")
	if err := programs.Put("mon", mon); err != nil {
		t.Fatal(err)
	}
	l, err := lab.Up(t.Context(), lab.Options{Dir: filepath.Join(t.TempDir(), "lab"), Mons: 1, OSDs: 3, NoPool: true, Bin: lab.Binaries{Mon: mon, OSD: built()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Down(context.Background()); err != nil {
			t.Error(err)
		}
	})
	all, err := l.List()
	if err != nil {
		t.Fatal(err)
	}
	var dataDir string
	for _, d := range all {
		if d.Name == "osd.2" {
			dataDir = d.Folder
		}
	}
	copied := filepath.Join(t.TempDir(), "copy")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(l.Pause(t.Context(), "osd.2")) // pause the OSD, so that the copy of its files is consistent
	out, err := exec.Command("cp", "-a", dataDir, copied).CombinedOutput()
	must(l.Resume(t.Context(), "osd.2"))
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	second := exec.Command(built(), "run", "--data", copied, "--cluster", l.ClusterFile())
	log := new(output)
	second.Stdout, second.Stderr, second.Env = log, log, []string{}
	must(second.Start())
	ended := make(chan error, 1)
	go func() { ended <- second.Wait() }()
	stop := sync.OnceFunc(func() {
		_ = second.Process.Signal(syscall.SIGTERM)
		if err := <-ended; err != nil {
			t.Errorf("%v: %s", err, log)
		}
	})
	defer stop()
	says := func(what string) {
		t.Helper()
		for !strings.Contains(log.String(), what) {
			select {
			case err := <-ended:
				ended <- nil // put a value back, because the deferred stop also reads this channel
				t.Fatalf("the second daemon ended: %v: %s", err, log)
			case <-t.Context().Done():
				t.Fatalf("the second daemon did not log %q: %s", what, log)
			case <-time.After(5 * time.Millisecond):
			}
		}
	}
	says("serving from the original of this directory")
	if strings.Contains(log.String(), "ready") {
		t.Fatalf("the second daemon serves: %s", log)
	}
	must(l.Kill(t.Context(), "osd.2"))
	says("ready osd.2")

	first := exec.CommandContext(t.Context(), built(), "run", "--data", dataDir, "--cluster", l.ClusterFile())
	first.Env = []string{}
	if out, err := first.CombinedOutput(); err == nil || !strings.Contains(string(out), "has no record of it") {
		t.Errorf("the first daemon: %v: %s", err, out)
	}
	stop()
	st, err := disk.Open(copied, disk.Config{})
	must(err)
	if st.Moved() {
		t.Error("the copy has not recorded its location")
	}
	must(st.Close())
}
