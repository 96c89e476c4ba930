package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/text/units"
)

// Hardware describes the disks, network cards, rack uplinks and CPUs of a simulated cluster.
type Hardware = hardware.Spec

// Data describes the objects that exist before the first step.
type Data struct {
	// Number of objects, which are dealt out to the pools in turn.
	Objects int `json:"objects" yaml:"objects"`
	// Size of each object, up to 4MiB, or sizes with weights, such as {4KiB: 9, 4MiB: 1}. Default 4MiB.
	Size *Sizes `json:"size" yaml:"size"`
	// Instead of objects, their number for each of the cluster's OSDs, so that a larger cluster holds more data.
	ObjectsPerOSD int `json:"objects_per_osd,omitempty" yaml:"objects_per_osd"`
}

// Sizes is a distribution of sizes.
type Sizes struct{ List []WeightedSize }

// WeightedSize is a size in bytes, with its relative frequency.
type WeightedSize struct{ Bytes, Weight int }

// oneSize returns the distribution with a single size.
func oneSize(n int) *Sizes { return &Sizes{[]WeightedSize{{n, 1}}} }

// maxWeight is the largest weight of a size, which keeps their sum far from overflow.
const maxWeight = 1_000_000

// UnmarshalText parses one size, or a list such as "4KiB: 90, 4MiB: 10". An omitted weight is 1.
func (s *Sizes) UnmarshalText(text []byte) error {
	s.List = nil
	for item := range strings.SplitSeq(string(text), ",") {
		size, weight, weighted := strings.Cut(item, ":")
		n, err := units.ParseSize(size)
		if err != nil {
			return err
		}
		if n < 1 || n > MaxPut {
			return fmt.Errorf("size %s: expected 1 byte to 4MiB, the size of the chunks into which clients split larger objects",
				strings.TrimSpace(size))
		}
		w := uint64(1)
		if weighted {
			w, err = strconv.ParseUint(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(weight), "%")), 10, 32)
		}
		if err != nil || w > maxWeight {
			return fmt.Errorf("weight %q: expected a whole number up to %d, such as 80 or 80 %%", strings.TrimSpace(weight), maxWeight)
		}
		if w > 0 {
			s.List = append(s.List, WeightedSize{int(n), int(w)})
		}
	}
	if len(s.List) == 0 {
		return fmt.Errorf("%q: expected at least one weight above zero", text)
	}
	return nil
}

// MarshalText returns the form that UnmarshalText parses.
func (s Sizes) MarshalText() ([]byte, error) {
	var items []string
	for _, one := range s.List {
		item := hardware.Size(one.Bytes).String()
		if one.Weight != 1 {
			item += ": " + strconv.Itoa(one.Weight)
		}
		items = append(items, item)
	}
	return []byte(strings.Join(items, ", ")), nil
}

// Pick chooses a size at random.
func (s *Sizes) Pick(r interface{ IntN(int) int }) int {
	sum := 0
	for _, one := range s.List {
		sum += one.Weight
	}
	at, n := 0, r.IntN(sum)
	for ; n >= s.List[at].Weight; at++ {
		n -= s.List[at].Weight
	}
	return s.List[at].Bytes
}

// Largest returns the largest size.
func (s *Sizes) Largest() int {
	return slices.MaxFunc(s.List, func(a, b WeightedSize) int { return cmp.Compare(a.Bytes, b.Bytes) }).Bytes
}

const million = 1_000_000

// Decimal is a number that is not negative, stored in millionths.
type Decimal int64

// UnmarshalText parses a number, such as 0.99.
func (d *Decimal) UnmarshalText(text []byte) error {
	n, err := units.ParseMillionths(strings.TrimSpace(string(text)))
	*d = Decimal(n)
	if err != nil {
		return fmt.Errorf("%q: expected a number with at most six decimals, such as 0.99", text)
	}
	return nil
}

// MarshalText returns the form that UnmarshalText parses.
func (d Decimal) MarshalText() ([]byte, error) {
	return []byte(strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%06d", d/million, d%million), "0"), ".")), nil
}

// Frequency is a number of events per second, stored in millionths.
type Frequency int64

// maxFrequency is the highest arrival rate: one request per microsecond.
const maxFrequency Frequency = million * million

// UnmarshalText parses a frequency, such as 200/s, 0.5/s or 200.
func (f *Frequency) UnmarshalText(text []byte) error {
	n, err := units.ParseMillionths(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(string(text)), "/s")))
	if *f = Frequency(n); err != nil || *f < 1000 || *f > maxFrequency {
		return fmt.Errorf("%q: expected a rate from 0.001/s to 1000000/s with at most six decimals, such as 200/s", text)
	}
	return nil
}

// MarshalText returns the form that UnmarshalText parses.
func (f Frequency) MarshalText() ([]byte, error) {
	number, err := Decimal(f).MarshalText()
	return append(number, "/s"...), err
}

// LoadKeys returns the keys that are set among those that give data and requests their true sizes: map, workloads,
// data, and the workload's size, reads, zipf, arrivals and trace. With any of them, clients only read and write, and
// their requests follow these keys.
func (s *Scenario) LoadKeys() (keys []string) {
	w := &s.Workload
	for _, k := range []struct {
		name  string
		given bool
	}{
		{"map", s.Map != nil},
		{"workloads", len(s.Workloads) > 0 || w.Name != ""},
		{"data", s.Data != nil}, {"workload.size", w.Size != nil}, {"workload.reads", w.Reads != nil},
		{"workload.zipf", w.Zipf != nil}, {"workload.arrivals", w.Arrivals != 0}, {"workload.trace", w.Trace != ""},
	} {
		if k.given {
			keys = append(keys, k.name)
		}
	}
	return keys
}

// IsExperiment reports whether the scenario has hardware or any of the LoadKeys.
func (s *Scenario) IsExperiment() bool { return s.Hardware != nil || s.LoadKeys() != nil }

// DefaultHeal is the default of Scenario.Heal. Fill leaves Heal at 0 in an experiment, whose cluster may then take as
// long as it likes, provided that its recovery never stalls for this many seconds.
const DefaultHeal = 90

// PlannedSeconds returns Seconds or, if that is 0, the time that the steps can take at most, plus ten seconds.
//
// Fill leaves Seconds at 0 in an experiment. Its fault phase then ends ten seconds after the last step was really taken
// or undone, but not before its trace has ended, and not while a recovery is making progress.
func (s *Scenario) PlannedSeconds() int { return cmp.Or(s.Seconds, s.stepSeconds()) }

// defaultLoadObjects is the number of objects for a workload with LoadKeys but no data. It is large enough that
// concurrent requests rarely wait for each other's objects.
const defaultLoadObjects = 256

// fillExperiment sets the defaults of hardware and data. It replaces them instead of editing them, because copies of a
// scenario share them.
func (s *Scenario) fillExperiment() {
	if s.Map != nil && s.Hardware == nil {
		s.Hardware = new(Hardware)
	}
	if s.Hardware != nil && s.Hardware.File == "" {
		s.Hardware = s.filledHardware(*s.Hardware)
	}
	w := &s.Workload
	if s.Data != nil {
		data := *s.Data
		data.Objects, data.Size = cmp.Or(data.Objects, s.objectsByOSDs()), cmp.Or(data.Size, oneSize(MaxPut))
		s.Data = &data
	}
	switch {
	case len(s.Workloads) > 0: // see ByWorkload
	case s.Data != nil:
		w.Objects = cmp.Or(w.Objects, s.Data.Objects)
	case s.LoadKeys() != nil:
		w.Objects = cmp.Or(w.Objects, defaultLoadObjects)
	}
}

// objectsByOSDs returns the number of objects that Data.ObjectsPerOSD asks for.
func (s *Scenario) objectsByOSDs() int { return min(s.Data.ObjectsPerOSD, maxDataObjects+1) * s.OSDs }

// Limits of an experiment.
const (
	maxDataObjects = 1_000_000_000
	maxZipf        = 10 * million
	maxParallel    = 4096 // cores of a CPU, and requests in a disk
)

// checkExperiment checks the hardware, the data and the workload's LoadKeys.
func (s *Scenario) checkExperiment(c *checker) {
	if s.Hardware != nil {
		s.checkHardware(c)
	}
	keys, w := s.LoadKeys(), &s.Workload
	c.want(w.Warmup == 0 || s.IsExperiment(), "workload.warmup", "warmup: requires hardware, data or sized requests")
	c.want(w.Warmup >= 0 && (s.Seconds == 0 || w.Warmup < time.Duration(s.Seconds)*time.Second), "workload.warmup",
		"warmup %v: expected less than the run's %d s, which include it", w.Warmup, s.Seconds)
	hasTraceOptions := w.TraceFormat != "" || w.TraceColumns != TraceColumns{} || w.TraceTimeUnit != 0 || w.Speedup != 0
	c.want(w.Trace != "" || !hasTraceOptions,
		"workload", "trace_format, trace_columns, trace_time_unit and speedup require the key trace")
	c.want(w.Speedup >= 0 && w.TraceTimeUnit >= 0, "workload", "speedup and trace_time_unit: expected values above zero")
	if keys == nil {
		return
	}
	if s.Data != nil {
		n := s.Data.Objects
		c.want(n >= 1 && n <= maxDataObjects, "data.objects", "data: %d objects: expected 1 to %d", n, maxDataObjects)
		c.want(s.Data.ObjectsPerOSD == 0 || n == s.objectsByOSDs(), "data.objects_per_osd",
			"objects_per_osd: it cannot be combined with objects, or with a flag that changes the number of OSDs")
		c.want(n < 1 || w.Objects <= n, "workload.objects", "objects %d: expected at most %d, the number in data", w.Objects, n)
	}
	c.want(w.Zipf == nil || *w.Zipf <= maxZipf, "workload.zipf", "zipf: expected 0 to 10")
	c.want(w.Zipf == nil || w.Hot == 0, "workload.zipf", "zipf and hot: expected only one of them")
	c.want(w.Arrivals == 0 || w.Rate == 0, "workload.arrivals", "arrivals and rate: expected only one of them")
	c.want((w.Arrivals == 0 && w.Trace == "") || w.Writers+w.Readers > 0, "workload",
		"no writers and no readers: arrivals and trace need at least one client")
	shapesRequests := w.Size != nil || w.Reads != nil || w.Zipf != nil || w.Arrivals != 0 || w.Hot != 0 || w.Rate != 0
	c.want(w.Trace == "" || !shapesRequests,
		"workload.trace", "trace: it defines every request, so size, reads, zipf, hot, arrivals and rate do not apply")
	c.want(w.Append+w.Swap+w.Remove == 0 && w.Tenants+w.Watchers == 0, "workload",
		"append, cas, remove, tenants and watchers cannot be combined with %s", keys[0])
	c.want(w.Listers == 0, "workload.listers", "listers cannot be combined with %s", keys[0])
}

func hasCost(cpu hardware.CPU) bool {
	return cpu.Message+cpu.Commit > 0 || cpu.Throughput+cpu.Read+cpu.Write > 0
}

// checkHardware checks the hardware, unless it is in a file that has not been read yet.
func (s *Scenario) checkHardware(c *checker) {
	h := s.Hardware
	check := func(path string, d hardware.Disk, cpu hardware.CPU, uplink hardware.Rate) {
		hasRates := d.Read > 0 && d.Write > 0
		c.want(d == hardware.Disk{} || hasRates, path+".disk", "disk: expected read and write, or a preset")
		c.want(d.Depth >= 0 && d.Depth <= maxParallel, path+".disk.depth", "depth %d: expected 1 to %d", d.Depth, maxParallel)
		c.want(d.WriteIOPS >= 0, path+".disk.write_iops", "write_iops %d: expected a number above zero", d.WriteIOPS)
		c.want(cpu.Cores >= 0 && cpu.Cores <= maxParallel, path+".cpu.cores", "%d cores: expected 1 to %d", cpu.Cores, maxParallel)
		c.want(cpu.Cores == 0 || hasCost(cpu) || hasCost(h.CPU) || h.File != "",
			path+".cpu", "cpu: cores alone limit nothing: expected message or throughput too")
		c.want(!cpu.Spread.IsSet() || hasCost(cpu) || hasCost(h.CPU) || h.File != "",
			path+".cpu.spread", "spread: the cpu takes no time that could vary: expected message or throughput too")
		c.want(!d.Spread.IsSet() || d.Access+d.Sync > 0,
			path+".disk.spread", "spread: the disk takes no time that could vary: expected access or sync too")
		const order = "spread: expected p90, p99 and p999, in ascending order"
		c.want(d.Spread.IsValid(), path+".disk.spread", order)
		c.want(cpu.Spread.IsValid(), path+".cpu.spread", order)
		c.want(uplink == 0 || s.Racks > 0 || s.hasUnreadMap(), path+".uplink",
			"uplink: the cluster has no racks; set cluster.racks")
	}
	check("hardware", h.Disk, h.CPU, h.Uplink)
	fitsOneMachine := h.Uplink == 0 && len(h.Overrides) == 0
	c.want(!h.Shared || fitsOneMachine, "hardware.shared", "shared: one machine has no uplink or overrides")
	for i, o := range h.Overrides {
		path := fmt.Sprintf("hardware.overrides[%d]", i)
		check(path, o.Disk, o.CPU, o.Uplink)
		levels := min(1, len(o.Class))
		c.want(o.Class == nil || s.Map != nil, path+".class", "class: requires the key map")
		for _, level := range []struct {
			key, prefix string
			names       []string
			has         func(int) bool
		}{
			{"osd", "osd.", o.OSD, func(n int) bool { return n < s.OSDs+s.addedOSDs() }},
			{"host", "h", o.Host, s.hasHost}, {"rack", "r", o.Rack, func(n int) bool { return n < s.Racks }},
		} {
			levels += min(1, len(level.names))
			for _, name := range level.names {
				n := hardware.Number(name, level.prefix)
				exists := n >= 0 && level.has(n)
				c.want(exists || s.hasUnreadMap(), path+"."+level.key,
					"%s %s: the cluster has no such %[1]s", level.key, name)
			}
		}
		forHosts := o.NIC != 0 || o.CPU != hardware.CPU{} || o.Cache != 0
		c.want(levels == 1, path, "overrides: expected one of osd, host and rack, or class with a map")
		c.want(forHosts || o.Disk != hardware.Disk{} || o.Uplink != 0, path, "overrides: expected disk, nic, uplink, cpu or cache")
		c.want(len(o.OSD)+len(o.Class) == 0 || !forHosts, path,
			"overrides: nic, cpu and cache belong to a host, not to an osd")
		c.want(o.Rack != nil || o.Uplink == 0, path+".uplink", "overrides: an uplink belongs to a rack")
	}
}
