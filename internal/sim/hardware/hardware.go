// Package hardware describes the machines of a modeled cluster: disks, network cards, rack uplinks and CPUs. The
// simulator and the durability model share these descriptions, so that "hdd" means the same in both.
package hardware

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Spec is the hardware of a cluster. Its YAML form is the scenario key `hardware`, and also a hardware file.
//
// TestReference in internal/sim/scenario copies the comments of all fields into docs/reference/scenario-keys.md.
type Spec struct {
	// A file that `zeph sim calibrate` wrote, which the other keys override. `hardware: FILE` is short for this.
	File string `json:"file,omitempty" yaml:"file"`
	// Each OSD's disk: hdd, ssd (the default), nvme, or the keys below. With a map, the default is the preset that is
	// named like the OSD's device class, or else hdd.
	Disk Disk `json:"disk" yaml:"disk"`
	// Network card of each host, per direction. Every client and monitor has its own host. Default 10Gbit/s.
	NIC Rate `json:"nic" yaml:"nic"`
	// Link of each rack, per direction. Clients and monitors are outside all racks. Default: unlimited.
	Uplink Rate `json:"uplink,omitempty" yaml:"uplink"`
	// Mean one-way latency of an idle network. Default 50us.
	Latency time.Duration `json:"latency" yaml:"latency"`
	// Each host's processor: the keys below, or unlimited, with which work takes no time. That is the default, but a
	// [comparison of pool types](experiments.md#comparing-pool-types) must state it.
	CPU CPU `json:"cpu,omitzero" yaml:"cpu"`
	// Memory in which each host keeps recently used objects. Default: none.
	Cache Size `json:"cache,omitempty" yaml:"cache" zero:"plain"`
	// All daemons and clients share one disk, CPU and cache, as in a lab. Then nic is the loopback rate.
	Shared bool `json:"shared,omitempty" yaml:"shared"`
	// Exceptions, such as [{osd: 3, disk: hdd}, {host: h1, nic: 1Gbit/s}, {rack: r0, uplink: 1Gbit/s}]. Hosts and racks
	// also take disk, nic, cpu and cache. Later entries win. With a map, {class: ssd, disk: nvme} selects a device
	// class.
	Overrides []Override `json:"overrides,omitempty" yaml:"overrides"`
}

// Disk is a disk's performance.
type Disk struct {
	// The preset that supplies omitted keys. Without it, read and write are required.
	Preset string `json:"-" yaml:"preset"`
	// Sequential read rate. MB/s and Gbit/s are decimal, and MiB/s is binary.
	Read Rate `json:"read" yaml:"read"`
	// Sequential write rate.
	Write Rate `json:"write" yaml:"write"`
	// Time added to each read.
	Access time.Duration `json:"access" yaml:"access" zero:"plain"`
	// Time added to each commit.
	Sync time.Duration `json:"sync" yaml:"sync" zero:"plain"`
	// Number of requests whose access or sync times overlap. Default 1.
	Depth int `json:"depth,omitempty" yaml:"depth"`
	// Random 4 KiB writes per second, as on a data sheet. Small overwrites are applied from the journal at this rate.
	// Default: depth ÷ access.
	WriteIOPS int `json:"write_iops,omitempty" yaml:"write_iops"`
	// How access and sync times vary around their means; see below. Default: they are constant.
	Spread Spread `json:"spread,omitzero" yaml:"spread"`
}

// Spread is the distribution of a time. All three keys are required.
type Spread struct {
	// The 90th percentile as a multiple of the median, such as 1.5.
	P90 Factor `json:"p90" yaml:"p90"`
	// The 99th percentile, likewise.
	P99 Factor `json:"p99" yaml:"p99"`
	// The 99.9th percentile, likewise.
	P999 Factor `json:"p999" yaml:"p999"`
}

// CPU is a host's processor. The zero value is unlimited, unless it inherits from another description.
type CPU struct {
	// Unlimited is set by `cpu: unlimited`, and excludes all other fields.
	Unlimited bool `json:"unlimited,omitempty" yaml:"-"`
	// Number of cores. Default 1.
	Cores int `json:"cores" yaml:"cores"`
	// CPU time to send a message, and again to receive it.
	Message time.Duration `json:"message" yaml:"message" zero:"plain"`
	// Rate at which one core sends or receives data. Default: unlimited.
	Throughput Rate `json:"throughput" yaml:"throughput"`
	// CPU time of each commit to a disk, and again if it has a large write. Default: none.
	Commit time.Duration `json:"commit,omitempty" yaml:"commit"`
	// Rate at which one core reads data from a disk and verifies it. Default: unlimited.
	Read Rate `json:"read,omitempty" yaml:"read"`
	// Rate at which one core checksums large writes and passes them to a disk. Default: unlimited.
	Write Rate `json:"write,omitempty" yaml:"write"`
	// How the time to get a core and use it varies around its mean; see below. Default: work is done in order.
	Spread Spread `json:"spread,omitzero" yaml:"spread"`
}

// Override gives some OSDs, hosts or racks other hardware than the rest. Zero values change nothing.
type Override struct {
	OSD  []string `json:"osd,omitempty" yaml:"osd"`
	Host []string `json:"host,omitempty" yaml:"host"`
	Rack []string `json:"rack,omitempty" yaml:"rack"`
	// Class lists device classes of a scenario's map, which are replaced by their OSDs once the map has been read.
	Class []string `json:"class,omitempty" yaml:"class"`

	Disk   Disk `json:"disk,omitzero" yaml:"disk"`
	NIC    Rate `json:"nic,omitempty" yaml:"nic"`
	Uplink Rate `json:"uplink,omitempty" yaml:"uplink"`
	CPU    CPU  `json:"cpu,omitzero" yaml:"cpu"`
	Cache  Size `json:"cache,omitempty" yaml:"cache"`
}

// presets are round figures for a 7,200 rpm disk, and for SATA and NVMe drives with power-loss protection.
// docs/reference/hardware-model.md compares them with data sheets.
var presets = []Disk{
	{"hdd", 200 * MB, 180 * MB, 8 * time.Millisecond, 8 * time.Millisecond, 1, 315, Spread{}},
	{"ssd", 500 * MB, 450 * MB, 120 * time.Microsecond, 200 * time.Microsecond, 8, 33_000, Spread{}},
	{"nvme", 3000 * MB, 2000 * MB, 80 * time.Microsecond, 30 * time.Microsecond, 48, 60_000, Spread{}},
}

// Preset returns the disk with the given name: hdd, ssd or nvme.
func Preset(name string) (Disk, error) {
	for _, d := range presets {
		if d.Preset == strings.ToLower(name) {
			d.Preset = ""
			return d, nil
		}
	}
	return Disk{}, fmt.Errorf("disk %q: expected hdd, ssd, nvme, or keys such as {read: 200MB/s, write: 180MB/s}", name)
}

// Filled returns the description with defaults for its unset values.
func (s Spec) Filled() Spec {
	ssd, _ := Preset("ssd")
	return s.Over(Spec{Disk: ssd, NIC: 10 * Gbit, Latency: 50 * time.Microsecond})
}

// Over returns the description with its unset values taken from base.
func (s Spec) Over(base Spec) Spec {
	s.Disk, s.NIC, s.Uplink = cmp.Or(s.Disk, base.Disk), cmp.Or(s.NIC, base.NIC), cmp.Or(s.Uplink, base.Uplink)
	s.Latency, s.CPU, s.Cache = cmp.Or(s.Latency, base.Latency), s.CPU.over(base.CPU), cmp.Or(s.Cache, base.Cache)
	s.Shared, s.Overrides = s.Shared || base.Shared, slices.Concat(base.Overrides, s.Overrides)
	return s
}

// IsStated reports whether a description says anything about the processor, if only that it is unlimited.
func (c CPU) IsStated() bool { return c != CPU{} }

// IsLimited reports whether the processor's work takes time.
func (c CPU) IsLimited() bool { return c.IsStated() && !c.Unlimited }

func (c CPU) over(base CPU) CPU {
	if c.Unlimited || !c.IsStated() {
		return cmp.Or(c, base)
	}
	return CPU{
		false, cmp.Or(c.Cores, base.Cores), cmp.Or(c.Message, base.Message), cmp.Or(c.Throughput, base.Throughput), cmp.Or(c.Commit, base.Commit),
		cmp.Or(c.Read, base.Read), cmp.Or(c.Write, base.Write), cmp.Or(c.Spread, base.Spread),
	}
}

// Place locates an OSD, a host or a rack by number. A level that does not apply is -1.
type Place struct{ OSD, Host, Rack int }

// At returns the hardware at a place, with the overrides applied.
func (s Spec) At(p Place) Spec {
	overrides := s.Overrides
	s.Overrides = nil
	for _, o := range overrides {
		if lists(o.OSD, "osd.", p.OSD) || lists(o.Host, "h", p.Host) || lists(o.Rack, "r", p.Rack) {
			s = Spec{Disk: o.Disk, NIC: o.NIC, Uplink: o.Uplink, CPU: o.CPU, Cache: o.Cache}.Over(s)
		}
	}
	return s
}

func lists(names []string, prefix string, n int) bool {
	return n >= 0 && slices.ContainsFunc(names, func(name string) bool { return Number(name, prefix) == n })
}

// Number returns the number in a name such as h3, whose prefix is optional. It returns -1 for any other text.
func Number(name, prefix string) int {
	n, err := strconv.ParseUint(strings.TrimPrefix(name, prefix), 10, 31)
	if err != nil {
		return -1
	}
	return int(n)
}
