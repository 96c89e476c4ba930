package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// largeWriters keep every disk busy.
const largeWriters = "workload: {writers: 4, lanes: 16, think: 0s, size: 4MiB, reads: 0 %, objects: 2000}\n"

// busyRun runs a scenario, in which no OSD may be marked down, and no PG may be laggy.
func busyRun(t *testing.T, yaml string) *Report {
	t.Helper()
	o := experimentOptions(t, yaml)
	o.Quiet = false
	r := Run(o)
	if !r.OK || len(r.MarkedDown) > 0 || strings.Contains(fmt.Sprint(r.Story), "laggy") {
		t.Fatalf("violations %+v, marked down %+v, story %v", r.Violations, r.MarkedDown, r.Story)
	}
	return r
}

func TestPeeringPassesLargeWrites(t *testing.T) {
	t.Parallel()
	r := busyRun(t, largeWriters+`
cluster: {mons: 1, osds: 4, pg_num: 4}
hardware: {disk: hdd}
steps: [{at: 3s, do: out, osd: 3}]
seconds: 6
`)
	if r.Gap == 0 || r.Gap >= time.Second {
		t.Errorf("a PG paused for %v while it moved", r.Gap)
	}
}

func TestSaturatedDisksAreNotHung(t *testing.T) {
	t.Parallel()
	for _, rate := range []string{"58MB/s", "10MB/s"} {
		busyRun(t, largeWriters+fmt.Sprintf(`
cluster: {mons: 1, osds: 3, pg_num: 4}
hardware: {disk: {preset: hdd, write: %s}}
seconds: 8
`, rate))
	}
}

// TestManyBackfillsLoseNoPush adds an OSD, which receives more data at once than may wait for an osdmap. A write
// to a backfill batch waits only for the pushes in flight.
func TestManyBackfillsLoseNoPush(t *testing.T) {
	testenv.Long(t, "simulates a backfill of 1 GiB")
	t.Parallel()
	o := experimentOptions(t, `
cluster: {mons: 1, osds: 3, pg_num: 32}
hardware: {disk: hdd}
data: {objects: 256, size: 4MiB}
workload: {size: 4KiB, reads: 0 %, arrivals: 30/s}
settings: {osd_max_backfills: 16}
steps:
  - {at: 1s, do: add, count: 1}
  - {when: clean, within: 1h, do: wait}
`)
	o.Seed = 2
	r := Run(o)
	if !r.OK {
		t.Fatalf("%+v", r.Violations)
	}
	if slowest := r.Measured.RecoveryLoad.Writes.P999; slowest > 2*time.Second {
		t.Errorf("a write waited %v", slowest)
	}
}
