package cli

import (
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"strings"
	"testing"

	"zeph/internal/disk/blocking"
)

// threads returns the number of this process's threads. Go keeps the idle ones, so that is also their peak.
func threads() int {
	sample := []metrics.Sample{{Name: "/sched/threads/total:threads"}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

// It counts the threads of the whole process, so it is not parallel.
func TestSlowDiskTakesFewThreads(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	const files = 400
	s, src := newShell(t), t.TempDir()
	for i := range files {
		noError(t, os.WriteFile(fmt.Sprintf("%s/%d", src, i), []byte(strings.Repeat("x", 1000)), 0o644))
	}
	s.ok(nil, "put", "demo/tree", src)
	slowWrites, behind := mountShare(t, "--multithreaded", "--write-rate=400k")
	before := threads()
	s.ok(nil, "get", "-r", "demo/tree/", slowWrites+"/get")
	s.ok(nil, "sync", "demo/tree", slowWrites+"/sync")
	if added := threads() - before; added > 2*blocking.Limit {
		t.Errorf("the downloads have started %d threads", added)
	}
	for _, dir := range []string{"get", "sync"} {
		if got, err := os.ReadDir(behind + "/" + dir); len(got) != files {
			t.Errorf("%s has delivered %d files: %v", dir, len(got), err)
		}
	}
}
