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
