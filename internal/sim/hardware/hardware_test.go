package hardware

import (
	"testing"
	"time"
)

func TestRate(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Rate{
		"200MB/s": 200e6, "1.5 GiB/s": 3 << 29, "10Gbit/s": 1250e6, "10Gbps": 1250e6, "100Mb/s": 12.5e6, "4096B/s": 4096,
		"": 0, "200": 0, "200MB": 0, "0MB/s": 0, "-1MB/s": 0, "fast": 0, "1B/s": 0, "999999999999TB/s": 0, "1.2.3MB/s": 0,
	} {
		var got Rate
		if err := got.UnmarshalText([]byte(text)); got != want || (err == nil) != (want != 0) {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
	if got := (200 * MB).Time(1 << 40); got.Round(time.Second) != 5498*time.Second {
		t.Errorf("1 TiB at 200MB/s takes %v", got)
	}
}

func FuzzRate(f *testing.F) {
	for _, text := range []string{"200MB/s", "2.5Gbit/s", "1234567B/s", "3MiB/s"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var first, second Rate
		if first.UnmarshalText([]byte(text)) != nil {
			return
		}
		if err := second.UnmarshalText([]byte(first.String())); err != nil || first != second {
			t.Errorf("%q is printed as %v, which is parsed as %v, %v", text, first, second, err)
		}
	})
}

func FuzzFactor(f *testing.F) {
	for _, text := range []string{"1", "2.5", "1.05", "1000", "0.5", "1.001", "1e9"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var first, second Factor
		if first.UnmarshalText([]byte(text)) != nil {
			return
		}
		printed, _ := first.MarshalText()
		if err := second.UnmarshalText(printed); err != nil || first != second || !(Spread{first, first, first}).IsValid() {
			t.Errorf("%q is printed as %s, which is parsed as %v, %v", text, printed, second, err)
		}
	})
}

func TestSpreadKeepsTheMean(t *testing.T) {
	t.Parallel()
	for _, s := range []Spread{{Once, Once, Once}, {150, 1200, 2500}, {MaxFactor, MaxFactor, MaxFactor}} {
		var sum time.Duration
		for rank := range Ranks {
			sum += s.At(rank, time.Second)
		}
		median := s.At(Ranks/2, time.Second)
		for what, c := range map[string][2]time.Duration{
			"mean": {sum / Ranks, time.Second}, "mean for the median": {s.Mean(median), time.Second},
			"p90":   {s.At(9000, time.Second), median * time.Duration(s.P90) / 100},
			"p99":   {s.At(9900, time.Second), median * time.Duration(s.P99) / 100},
			"p99.9": {s.At(9990, time.Second), median * time.Duration(s.P999) / 100},
		} {
			if (c[0] - c[1]).Abs() > c[1]/500 {
				t.Errorf("%v: the %s is %v, want %v", s, what, c[0], c[1])
			}
		}
	}
}

func TestOverrides(t *testing.T) {
	t.Parallel()
	hdd, _ := Preset("hdd")
	nvme, _ := Preset("nvme")
	s := Spec{CPU: CPU{Cores: 4, Message: 20}, Overrides: []Override{
		{Rack: []string{"r1"}, Disk: hdd, CPU: CPU{Cores: 2}}, {OSD: []string{"3", "osd.4"}, Disk: nvme},
	}}.Filled()
	for place, want := range map[Place]Disk{{0, 0, 0}: s.Disk, {1, 1, 1}: hdd, {3, 1, 1}: nvme, {4, 0, -1}: nvme} {
		if got := s.At(place).Disk; got != want {
			t.Errorf("%v: got %v, want %v", place, got, want)
		}
	}
	if got := s.At(Place{-1, 1, 1}).CPU; got != (CPU{Cores: 2, Message: 20}) {
		t.Errorf("an override of the cores gives %v", got)
	}
}
