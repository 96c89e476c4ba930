package osddaemon

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

// TestBench measures a few small writes, and checks that nothing is left in the directory, even after an interrupt.
func TestBench(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	plan := benchPlan{sizes: []int{4096, 65536}, submitters: []int{1, 3}, aged: 50, time: 40 * time.Millisecond}
	rows := 0
	r, err := runBench(t.Context(), dir, plan, func(int, int) { rows++ })
	if err != nil && strings.Contains(err.Error(), "free space") {
		t.Skip(err)
	}
	if err != nil || len(r.Store) != 9 || rows != 5 {
		t.Fatalf("%+v, %d, %v", r, rows, err)
	}
	for _, row := range append(r.Store, r.Raw) {
		if row.Writes < row.Submitters || row.PerSecond <= 0 || row.Ratio <= 0 || row.P50 <= 0 || row.P99 < row.P50 {
			t.Errorf("%+v", row)
		}
	}
	interrupted, cancel := context.WithCancel(t.Context())
	if _, err := runBench(interrupted, dir, plan, func(int, int) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	if out, code := zephOSD(t, "bench", "--seconds", "0"); code != 2 {
		t.Errorf("no time: exit code %d: %s", code, out)
	}
}
