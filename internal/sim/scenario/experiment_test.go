package scenario

import (
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/hardware"
)

const study = `
cluster: {osds: 24, hosts: 6, racks: 3, pg_num: 256}
hardware:
  disk: {preset: hdd, sync: 0s}
  uplink: 40Gbit/s
  cpu: {cores: 4, message: 20us, throughput: 2GB/s}
  cache: 1.5G
  overrides:
    - {osd: [3, 4], disk: nvme}
    - {host: h1, nic: 1Gbit/s}
data: {objects: 20000, size: 4MiB}
workload: {size: {4KiB: 90 %, 1MiB: 10 %}, reads: 0 %, zipf: 0.99, arrivals: 200/s}
`

func TestExperimentKeys(t *testing.T) {
	t.Parallel()
	s, err := Parse("study", []byte(study))
	if err != nil {
		t.Fatal(err)
	}
	h, w := s.Hardware, s.Workload
	if want := (hardware.Disk{Read: 200e6, Write: 180e6, Access: 8 * time.Millisecond, Depth: 1, WriteIOPS: 315}); h.Disk != want || h.NIC != 1250e6 {
		t.Errorf("hardware: %+v", h)
	}
	if *w.Reads != 0 || *w.Zipf != 990_000 || w.Arrivals != 200e6 || w.Objects != 20000 || w.Size.Largest() != 1<<20 {
		t.Errorf("workload: %+v", w)
	}
	if again, err := Parse("again", s.Format()); err != nil || !reflect.DeepEqual(again, s) {
		t.Errorf("the scenario does not survive Format: %v\n%s", err, s.Format())
	}
	if again, err := ParseHardware("again", FormatHardware(h)); err != nil || !reflect.DeepEqual(again, h) {
		t.Errorf("the hardware does not survive FormatHardware: %v\n%s", err, FormatHardware(h))
	}
	want := []string{"hardware", "data", "workload.size", "workload.reads", "workload.zipf", "workload.arrivals"}
	if got, _ := s.Unsupported(Lab); !slices.Equal(got, want) {
		t.Errorf("a chaos run rejects %v, want %v", got, want)
	}
}

func TestSizeForms(t *testing.T) {
	t.Parallel()
	for _, form := range []string{
		"{4KiB: 3, 1M: 1}", "[4096: 3, 1MiB]", "[{size: 4K, weight: 3}, {size: 1MiB}]", `"4KiB: 3, 1MiB, 2MiB: 0"`,
	} {
		s, err := Parse("sizes", []byte("workload: {size: "+form+"}"))
		if err != nil || !slices.Equal(s.Workload.Size.List, []WeightedSize{{4096, 3}, {1 << 20, 1}}) {
			t.Errorf("%s: %+v, %v", form, s, err)
		}
	}
}

func TestBadExperiments(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"hardware: {disk: tape}":                            "expected hdd, ssd, nvme",
		"hardware: {disk: {read: 1GB/s}}":                   "expected read and write",
		"hardware: {disk: {}}":                              "expected read and write",
		"hardware: {nic: 10}":                               "expected a rate",
		"hardware: {nics: 1GB/s}":                           "did you mean nic?",
		"hardware: {uplink: 1GB/s}":                         "no racks",
		"hardware: {cpu: {cores: 2}}":                       "cores alone",
		"hardware: {overrides: [{osd: 9, disk: hdd}]}":      "no such osd",
		"hardware: {overrides: [{osd: 1, nic: 1GB/s}]}":     "belong to a host",
		"hardware: {overrides: [{disk: hdd}]}":              "one of osd, host and rack",
		"hardware: {file: x, cache: 0}":                     "zero cannot override",
		"{swarm: true, data: {objects: 1}}":                 "cannot be combined",
		"data: {size: 1M}":                                  "0 objects",
		"data: {objects: 1, size: 5M}":                      "1 byte to 4MiB",
		"{data: {objects: 1}, workload: {objects: 2}}":      "at most 1",
		"workload: {size: []}":                              "expected a size",
		"workload: {size: {4K: 0}}":                         "weight above zero",
		"workload: {arrivals: 0/s}":                         "expected a rate",
		"workload: {arrivals: 5/s, think: 1s}":              "think: it does not apply",
		"workload: {arrivals: 5/s, rate: 5}":                "only one of them",
		"workload: {trace: t.csv, size: 1K}":                "defines every request",
		"workload: {reads: 50 %, cas: 10 %}":                "cannot be combined with workload.reads",
		"workload: {zipf: -1}":                              "expected a number",
		"hardware: {shared: true, overrides: [{host: h0}]}": "one machine",
	} {
		if _, err := Parse("bad", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestBadHardware(t *testing.T) {
	t.Parallel()
	const spread = "spread: {p90: 2, p99: 3, p999: 4}"
	for text, want := range map[string]string{
		"file: x, shared: false":                                  "cannot override a file",
		"disk: {preset: hdd, write_iops: 0}":                      "above zero",
		"disk: {preset: hdd, spread: {p99: 3}}":                   "ascending order",
		"disk: {preset: hdd, spread: {p90: 3, p99: 2, p999: 4}}":  "ascending order",
		"disk: {preset: hdd, spread: {p90: .5, p99: 2, p999: 4}}": "expected a factor",
		"disk: {read: 1GB/s, write: 1GB/s, " + spread + "}":       "no time that could vary",
		"cpu: {" + spread + "}":                                   "no time that could vary",
	} {
		if _, err := Parse("bad", []byte("hardware: {"+text+"}")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestHardwareFile(t *testing.T) {
	t.Parallel()
	files := map[string]string{"dir/lab.yaml": "disk: nvme\nshared: true\ncpu: {cores: 2, message: 30us}", "dir/bad.yaml": "\ndsk: hdd"}
	load := func(text string) (*Scenario, error) {
		s, err := Parse("mine", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return s, s.ReadFiles("dir", func(name string) ([]byte, error) {
			if text, ok := files[name]; ok {
				return []byte(text), nil
			}
			return nil, fs.ErrNotExist
		})
	}
	s, err := load("hardware: {file: lab.yaml, cpu: {cores: 8}}")
	if h := s.Hardware; err != nil || !h.Shared || h.CPU != (hardware.CPU{Cores: 8, Message: 30 * time.Microsecond}) || h.File != "" {
		t.Errorf("got %+v, %v", h, err)
	}
	for text, want := range map[string]string{"hardware: bad.yaml": "dir/bad.yaml:2:1: unknown key", "hardware: hdd": "{disk: hdd}"} {
		if _, err := load(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestObjectsPerOSD(t *testing.T) {
	t.Parallel()
	s, err := Parse("f", []byte("{cluster: {osds: 7}, data: {objects_per_osd: 3}}"))
	if err != nil {
		t.Fatal(err)
	}
	if s.Fill(); s.Data.Objects != 21 || s.Workload.Objects != 21 {
		t.Errorf("%+v, and the workload uses %d", s.Data, s.Workload.Objects)
	}
	for _, text := range []string{"data: {objects: 4, objects_per_osd: 3}", "data: {objects_per_osd: -1}"} {
		if _, err := Parse("f", []byte(text)); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}

func TestUnlimitedCPU(t *testing.T) {
	t.Parallel()
	s, err := Parse("", []byte("hardware: {cpu: unlimited, overrides: [{host: h1, cpu: {message: 40us}}, "+
		"{host: [h2, h3], cpu: {message: 9us}}, {host: h3, cpu: unlimited}]}"))
	if err != nil {
		t.Fatal(err)
	}
	if s, err = Parse("", s.Format()); err != nil {
		t.Fatal(err)
	}
	for host, isLimited := range []bool{false, true, true, false} {
		cpu := s.Hardware.At(hardware.Place{OSD: -1, Host: host, Rack: -1}).CPU
		if !cpu.IsStated() || cpu.IsLimited() != isLimited {
			t.Errorf("h%d has %+v", host, cpu)
		}
	}
	if _, err := Parse("", []byte("hardware: {cpu: fast}")); err == nil || !strings.Contains(err.Error(), "expected unlimited") {
		t.Errorf("got %v", err)
	}
}
