package cli

import (
	"strings"
	"testing"

	"zeph/internal/cli/cmdline"
	"zeph/internal/test/bubble"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestPair stops one of two replicas, and takes each way out that health advises.
func TestPair(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"osd out", "pool set two min_size 1"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			bubble.Test(t, func(t *testing.T) { unblockPair(t, way) })
		})
	}
}

// unblockPair needs a new cluster, because a replica that an earlier move has left behind could stand in for the OSD.
func unblockPair(t *testing.T, way string) {
	s := &shell{t, zephtest.Start(t, 1, 3)}
	says := func(line, words string, want bool) {
		t.Helper()
		if out, _, _ := s.run(nil, strings.Fields(line)...); strings.Contains(out, words) != want {
			t.Errorf("zeph %s: want %q to be there: %t\n%s", line, words, want, out)
		}
	}
	s.ok(nil, "ceph", "osd", "pool", "create", "two", "1", "--size", "2")
	s.ok([]byte("x"), "put", "two/x", "-")
	s.c.Wait("a clean PG", func(st *status.Status) bool {
		return len(st.PGs.States) == 1 && st.PGs.States[0].State == "active+clean"
	})
	says("ceph osd pool get two min_size", "min_size: 2", true)

	const note = "note pool two has min_size 1"
	says("status", note, false)
	says("pool ls", note, false)
	var pgs status.PGList
	s.c.Command(&pgs, "pg ls", nil)
	osd := pgs.PGs[0].Acting[0].String()
	id := strings.TrimPrefix(osd, "osd.")
	says("osd ok-to-stop "+id, "stopping one always blocks I/O", true)
	says("osd ok-to-stop "+id, "waiting does not help", true)

	s.c.Stop(osd)
	s.c.Wait("a blocked PG", func(st *status.Status) bool {
		return len(st.PGs.States) == 1 && status.HasState(st.PGs.States[0].State, "peered")
	})
	if _, _, code := s.run([]byte("y"), "put", "two/y", "-", "--timeout", "6s"); code == cmdline.ExitDone {
		t.Error("one replica has acknowledged a write")
	}
	lowersMinSize := way != "osd out"
	if !lowersMinSize {
		way += " " + id
	}
	says("health detail", "zeph "+way, true)
	s.ok(nil, strings.Fields(way)...)
	s.ok([]byte("z"), "put", "two/z", "-")
	s.c.Restart(osd)
	s.ok(nil, "osd", "in", id)
	s.c.WaitHealthy()
	says("status", note, lowersMinSize)
	says("pool ls", note, lowersMinSize)
	says("health", "HEALTH_OK", true)
}
