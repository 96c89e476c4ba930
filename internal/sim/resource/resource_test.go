package resource

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/sim/measure"
)

// transfer sends one message on each route, all starting at time 0, and returns when each arrives.
func transfer(routes []*Route, sizes ...int) []time.Duration {
	sent, arrived := make([]int, len(routes)), make([]time.Duration, len(routes))
	for {
		next := -1
		for i, r := range routes {
			if sent[i] < sizes[i] && (next < 0 || r.Free < routes[next].Free) {
				next = i
			}
		}
		if next < 0 {
			return arrived
		}
		sent[next], arrived[next] = routes[next].Send(routes[next].Free, sizes[next], sent[next])
	}
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	const mb = 1_000_000
	for name, c := range map[string]struct {
		to, sizes []int // from host 0; hosts 0 and 1 are in rack 0
		want      []time.Duration
	}{
		"the slowest resource sets the time":      {[]int{2}, []int{50 * mb}, []time.Duration{1000}},
		"a rack's own traffic skips the uplink":   {[]int{1}, []int{50 * mb}, []time.Duration{500}},
		"a host's own traffic needs only the CPU": {[]int{0}, []int{50 * mb}, []time.Duration{50}},
		"connections share a link":                {[]int{1, 1}, []int{50 * mb, 10 * mb}, []time.Duration{600, 200}},
		"a heartbeat overtakes":                   {[]int{2, 2}, []int{50 * mb, 100}, []time.Duration{1000, 0}},
	} {
		m := New(hardware.Spec{NIC: 100 * hardware.MB, Uplink: 50 * hardware.MB, CPU: hardware.CPU{Cores: 4, Throughput: 1000 * hardware.MB}}, 1)
		host := func(n int) *Host { return m.Host(string(rune('a'+n)), hardware.Place{Host: n, Rack: n / 2}) }
		var routes []*Route
		for _, to := range c.to {
			routes = append(routes, m.Route(host(0), host(to)))
		}
		for i, got := range transfer(routes, c.sizes...) {
			if want := c.want[i] * time.Millisecond; (got - want).Abs() > want/100+100*time.Microsecond {
				t.Errorf("%s: message %d takes %v, want %v", name, i, got, want)
			}
		}
	}
}

func TestDisk(t *testing.T) {
	t.Parallel()
	for depth, want := range map[int]time.Duration{1: 40 * time.Millisecond, 4: 13 * time.Millisecond} {
		m := New(hardware.Spec{Disk: hardware.Disk{Read: hardware.MB, Access: 9 * time.Millisecond, Depth: depth}, Shared: true}, 1)
		m.Reset(0)
		var got time.Duration
		for osd := range 4 {
			got = m.Disk(hardware.Place{OSD: osd}).Read(0, 1000, 1)
		}
		if got != want {
			t.Errorf("depth %d: four reads take %v, want %v", depth, got, want)
		}
		if busiest := m.Busiest(2*want, 5); depth == 1 && !slices.Equal(busiest, []measure.Usage{{Name: "shared disk", Busy: 500}}) {
			t.Errorf("the busiest resources are %v", busiest)
		}
	}
}

// TestPresetsMatchDataSheets runs each preset with a full queue. docs/reference/hardware-model.md has the sources.
func TestPresetsMatchDataSheets(t *testing.T) {
	t.Parallel()
	const requests, small, large = 4800, 4 << 10, 4 << 20
	for name, published := range map[string][4]float64{ // MB/s and IOPS, of reads and writes
		"hdd":  {175, 175, 168, 315},
		"ssd":  {500, 490, 72_000, 33_000},
		"nvme": {3200, 1800, 645_000, 62_500},
	} {
		spec, _ := hardware.Preset(name)
		for i, c := range []struct {
			what    string
			unit    float64
			request func(*Disk) time.Duration
		}{
			{"sequential reads", large / 1e6, func(d *Disk) time.Duration { return d.Read(0, large, 0) }},
			{"sequential writes", large / 1e6, func(d *Disk) time.Duration { return d.Write(0, large, 0) }},
			{"random reads", 1, func(d *Disk) time.Duration { return d.Read(0, small, 1) }},
			{"random writes", 1, func(d *Disk) time.Duration { return d.Overwrite(0, small, 1) }},
		} {
			d, done := New(hardware.Spec{Disk: spec}, 1).Disk(hardware.Place{}), time.Duration(0)
			for range requests {
				done = c.request(d)
			}
			got := requests * c.unit / done.Seconds()
			t.Logf("%s, %s: %.0f", name, c.what, got)
			if max(got/published[i], published[i]/got) > 1.4 {
				t.Errorf("%s, %s: got %.0f, and the published figure is %.0f", name, c.what, got, published[i])
			}
		}
	}
}

func TestCacheEvictsTheLeastRecentlyUsed(t *testing.T) {
	t.Parallel()
	c := Cache{limit: 3 * 4096}
	c.Add(Extent{OSD: 1}, 8192)
	c.Add(Extent{OSD: 2}, 100)
	if !c.Has(Extent{OSD: 1, Offset: 4096}, 4096) || c.Has(Extent{OSD: 2}, 200) {
		t.Error("the cache misses a part of an object, or has more than was added")
	}
	c.Add(Extent{OSD: 3}, 4096)
	if !c.Has(Extent{OSD: 1}, 8192) || c.Has(Extent{OSD: 2}, 100) {
		t.Error("the cache has evicted the wrong object")
	}
}
