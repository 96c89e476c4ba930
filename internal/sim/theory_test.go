package sim

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"zeph/internal/core/osd"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

func experimentOptions(t *testing.T, yaml string) Options {
	t.Helper()
	s, err := scenario.Parse(t.Name(), []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	return Options{Seed: 1, Scenario: s, Quiet: true}
}

// experiment runs a scenario, which must pass the checkers.
func experiment(t *testing.T, yaml string) *Measured {
	t.Helper()
	r := Run(experimentOptions(t, yaml))
	if !r.OK {
		t.Fatalf("%+v", r.Violations)
	}
	return r.Measured
}

// within checks that a result is within a share of what theory says.
func within(t *testing.T, what string, got, want time.Duration, share float64) {
	t.Helper()
	t.Logf("%s: %v, in theory %v", what, got, want)
	if math.Abs(got.Seconds()/want.Seconds()-1) > share {
		t.Errorf("%s differs from theory by more than %.0f %%", what, 100*share)
	}
}

// TestRecoveryTakesBytesOverRate rebuilds a failed OSD onto the only spare, behind one slow resource. No client is
// active, so recovery is not throttled.
func TestRecoveryTakesBytesOverRate(t *testing.T) {
	t.Parallel()
	// A hard disk writes 180 MB/s, and syncs twice for each batch, which holds what one PG may have in flight.
	batch := float64(osd.ShippedConfig(0).Settings.PG.TransferBytes)
	hddRate := batch / (batch/180e6 + 2*0.008)
	for _, c := range []struct {
		name, pool, data, slow, bottleneck string
		rate                               float64
	}{
		{"disk", "size: 3", "400, size: 4MiB", "osd: 3, disk: hdd", "osd.3 disk", hddRate},
		{"card", "size: 3", "400, size: 4MiB", "host: h3, nic: 1Gbit/s", "h3 nic in", 125e6},
		{"uplink", "size: 3", "400, size: 1MiB", "rack: r3, uplink: 400Mbit/s", "r3 uplink in", 50e6},
		{"bundles", "size: 3", "3000, size: 16000", "host: h3, nic: 100Mbit/s", "h3 nic in", 12.5e6},
		{"shards", "size: 3, k: 2", "200, size: 1MiB", "osd: 3, disk: {read: 1GB/s, write: 20MB/s}", "osd.3 disk", 20e6},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.name != "disk" && c.name != "card" && c.name != "uplink" {
				testenv.Long(t, "a long simulation")
			}
			m := experiment(t, fmt.Sprintf(`
cluster: {mons: 1, osds: 4, racks: 4, pg_num: 8, %s}
hardware: {disk: nvme, nic: 100Gbit/s, overrides: [{%s}]}
data: {objects: %s}
workload: {writers: 0, readers: 0}
steps:
  - {do: lose, osd: 3}
`, c.pool, c.slow, c.data))
			if m.Recovery == nil || m.Resources[0].Name != c.bottleneck || m.Resources[0].Busy < 850 {
				t.Fatalf("recovery takes %v, and the busiest resources are %v", m.Recovery, m.Resources)
			}
			within(t, "recovery", *m.Recovery, time.Duration(float64(m.RecoveredBytes)/c.rate*1e9), 0.15)
			if sent := float64(*m.UplinkBytes) / float64(m.RecoveredBytes); sent < 1 || sent > 1.05 && !strings.Contains(c.pool, "k:") {
				t.Errorf("%d bytes are recovered, and %d are sent", m.RecoveredBytes, *m.UplinkBytes)
			}
		})
	}
}

// TestRecoveryWithoutThrottles queues parts on a link for far longer than the usual resend timeout.
func TestRecoveryWithoutThrottles(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, cluster string }{{"few senders", "osds: 4"}, {"many senders", "osds: 12"}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := experiment(t, fmt.Sprintf(`
cluster: {mons: 1, pg_num: 64, size: 3, %s}
hardware: {disk: nvme, nic: 100Gbit/s, overrides: [{host: h3, nic: 200Mbit/s}]}
data: {objects: 600, size: 4MiB}
settings: {osd_max_backfills: 64}
workload: {writers: 0, readers: 0}
steps:
  - {do: lose, osd: 3}
`, c.cluster))
			within(t, "recovery", *m.Recovery, time.Duration(float64(m.RecoveredBytes)/25e6*1e9), 0.15)
		})
	}
}

// TestSmallWritesPayTheirSeeks saturates one hard disk. Only writes that change scattered blocks are bound by seeks.
func TestSmallWritesPayTheirSeeks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, disk, data, size string
		least, most            int64 // writes per second
	}{
		{"random overwrites", "hdd", "100, size: 4MiB", "4KiB", 250, 370},
		{"four adjacent blocks", "hdd", "100, size: 4MiB", "16KiB", 250, 370},
		{"whole objects", "hdd", "20000, size: 4KiB", "4KiB", 250, 370},
		{"parts of blocks, which are read first", "hdd", "100, size: 4MiB", "512", 70, 125},
		{"a disk without write_iops", "{read: 200MB/s, write: 200MB/s, access: 10ms}", "100, size: 4MiB", "4KiB", 90, 150},
		{"the same blocks again", "hdd", "100, size: 4KiB", "4KiB", 1000, 8000},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.most > 150 && c.name != "random overwrites" {
				testenv.Long(t, "a long simulation")
			}
			m := experiment(t, fmt.Sprintf(`
cluster: {mons: 1, osds: 1, size: 1, min_size: 1, pg_num: 4}
hardware: {disk: %s}
data: {objects: %s}
workload: {writers: 1, lanes: 32, think: 0s, size: %s, reads: 0 %%}
seconds: 5
`, c.disk, c.data, c.size))
			if got := m.Load.MilliOpsPerSecond() / 1000; got < c.least || got > c.most {
				t.Errorf("got %d writes per second, want %d to %d", got, c.least, c.most)
			}
		})
	}
}

// TestSpreadShapesLatency sends one read at a time, so that its latency is one sample of the disk's access time.
func TestSpreadShapesLatency(t *testing.T) {
	t.Parallel()
	reads := experiment(t, `
cluster: {mons: 1, osds: 1, size: 1, min_size: 1, pg_num: 4}
hardware: {disk: {read: 1GB/s, write: 1GB/s, access: 10ms, spread: {p90: 2, p99: 5, p999: 5}}}
workload: {writers: 1, think: 0s, size: 4KiB, reads: 100 %}
seconds: 30
`).Load.Reads
	within(t, "mean latency", reads.Mean, 10*time.Millisecond, 0.05)
	within(t, "p99 latency", reads.P99, 5*reads.P50, 0.10)
}

// TestCPULimitsDiskTraffic moves large objects with one slow core.
func TestCPULimitsDiskTraffic(t *testing.T) {
	t.Parallel()
	for key, reads := range map[string]int{"read": 100, "write": 0} {
		m := experiment(t, fmt.Sprintf(`
cluster: {mons: 1, osds: 1, size: 1, min_size: 1, pg_num: 4}
hardware: {disk: nvme, nic: 1Tbit/s, cpu: {%s: 100MiB/s}}
workload: {writers: 1, lanes: 4, think: 0s, size: 1MiB, objects: 20, reads: %d %%}
seconds: 4
`, key, reads))
		within(t, "a "+key, time.Duration(1e12/m.Load.MilliOpsPerSecond()), 10*time.Millisecond, 0.05)
	}
}

// TestReadLatencyIsMD1 compares reads from one disk with the Pollaczek-Khinchine formula for a constant service time.
func TestReadLatencyIsMD1(t *testing.T) {
	t.Parallel()
	const service = 10 * time.Millisecond // 5 ms of access, and 50,000 bytes at 10 MB/s
	for _, c := range []struct{ percent, seconds int }{{20, 100}, {50, 100}, {80, 600}} {
		t.Run(fmt.Sprint(c.percent), func(t *testing.T) {
			t.Parallel()
			if c.percent != 50 {
				testenv.Long(t, "a long simulation")
			}
			m := experiment(t, fmt.Sprintf(`
cluster: {mons: 1, osds: 1, size: 1, min_size: 1, pg_num: 4}
hardware: {disk: {read: 10MB/s, write: 10MB/s, access: 5ms}}
data: {objects: 100, size: 50000}
workload: {reads: 100 %%, arrivals: %d/s}
seconds: %d
`, c.percent, c.seconds))
			load := float64(c.percent) / 100
			within(t, "mean latency", m.Load.Reads.Mean, time.Duration(float64(service)*(1+load/(2*(1-load)))), 0.10)
			if got := m.Resources[0]; got.Name != "osd.0 disk" || math.Abs(float64(got.Busy)/1000-load) > 0.02 {
				t.Errorf("the busiest resource is %v", got)
			}
		})
	}
}
