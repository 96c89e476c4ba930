package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim/hardware"
	"zeph/internal/sim/realmap"
	"zeph/pkg/osdmap"
)

// Map names the maps of a real cluster, and says how much data its pools hold.
type Map struct {
	// The osdmap: the output of `ceph osd dump -f json`, `zeph osd dump -o json` or `ceph report`.
	OSDMap string `json:"osdmap,omitempty" yaml:"osdmap"`
	// The CRUSH map as text, JSON or binary. Not needed with `ceph report`.
	Crush string `json:"crush,omitempty" yaml:"crush"`
	// The size of each PG: the output of `ceph pg dump -f json` or `zeph pg dump -o json`.
	PGDump string `json:"pg_dump,omitempty" yaml:"pg_dump"`
	// The data in pools before replication, such as [rbd=10T, images=500G]. Default: as in pg_dump or `ceph report`.
	Bytes []string `json:"bytes,omitempty" yaml:"bytes"`
	// The data shards of erasure pools whose profile is not in the osdmap, such as [archive=4].
	DataShards []string `json:"data_shards,omitempty" yaml:"data_shards"`
	// Assume that all OSDs are up and in.
	MarkUpIn bool `json:"mark_up_in,omitempty" yaml:"mark_up_in"`
	// The pools to simulate, by name or id. Default: all.
	Pools []string `json:"pools,omitempty" yaml:"pools"`
	// Size of each object, from 4KiB to 4MiB. Default: each pool's mean in pg_dump or `ceph report`, or else 4MiB.
	ObjectSize int `json:"object_size,omitempty" yaml:"object_size" unit:"bytes"`
	// The factor by which the number of objects is divided. By default, it leaves 8 objects for each PG, but 10,000 to
	// 200,000 in all.
	Scale int `json:"scale,omitempty" yaml:"scale"`
	// Do not repeat each run with a quarter of the objects, which checks the time at full size.
	SkipCheck bool `json:"skip_check,omitempty" yaml:"skip_check"`

	// Cluster is nil until the command line has read the files. It then also sets the scenario's OSDs, hosts, pools and
	// data, and replaces the names of buckets and classes by numbers.
	Cluster *realmap.Cluster `json:"-" yaml:"-"`
}

// minObjectSize is the smallest Map.ObjectSize, which is one block of a store.
const minObjectSize = 4 << 10

// hasUnreadMap reports whether the cluster's daemons and pools are still unknown.
func (s *Scenario) hasUnreadMap() bool { return s.Map != nil && s.Map.Cluster == nil }

// filledHardware returns hardware with its defaults. With a map, the default disk depends on each OSD's class, so it
// stays unset.
func (s *Scenario) filledHardware(h Hardware) *Hardware {
	filled := h.Filled()
	if s.Map != nil && h.Disk == (hardware.Disk{}) {
		filled.Disk = h.Disk
	}
	return &filled
}

// resolveMap replaces the names of the map's files.
func (s *Scenario) resolveMap(resolve func(name string) string) {
	if s.Map == nil {
		return
	}
	m := *s.Map // copies of a scenario share it
	for _, file := range []*string{&m.OSDMap, &m.Crush, &m.PGDump} {
		if *file != "" {
			*file = resolve(*file)
		}
	}
	s.Map = &m
}

// keysOfMap lists the keys whose values a map determines.
var keysOfMap = []string{
	"cluster.osds", "cluster.hosts", "cluster.racks", "cluster.osd_hosts", "cluster.host_racks", "cluster.zones",
	"cluster.pg_num", "cluster.size", "cluster.min_size", "cluster.k", "cluster.pools", "data", "workload.objects",
}

// checkWrittenMap rejects the keys that a map would override.
func (d *decoder) checkWrittenMap(s *Scenario) {
	keys := slices.Clone(keysOfMap)
	for i := range s.Workloads {
		keys = append(keys, workloadPath(i)+".data", workloadPath(i)+".objects")
	}
	for _, key := range keys {
		if at, ok := d.positions[key]; ok && s.Map != nil {
			d.problem(at, "%s: the map determines the cluster and its data, so leave this key out", key)
		}
	}
}

// editsOfVerbs has the verbs that do not work with a map, each with the edit that a change step offers instead.
var editsOfVerbs = map[string]string{
	"add": "osd add ID WEIGHT host=NAME", "drain": "osd drain ID", "weight": "crush weight OSD WEIGHT",
	"pool": "pool set POOL KEY VALUE", "create": "", "strike": "",
}

// checkMap checks the map, and what can be combined with one.
func (s *Scenario) checkMap(c *checker) {
	m := s.Map
	for i := range s.Steps {
		verb, path := s.Steps[i].Do, fmt.Sprintf("steps[%d].do", i)
		c.want(m != nil || verb != "change", path, "change: requires the key map")
		if edit, excluded := editsOfVerbs[verb]; excluded && m != nil {
			c.want(edit != "", path, "%s: it cannot be combined with a map", verb)
			c.want(edit == "", path, "%s: with a map, write {do: change, to: %s}", verb, edit)
		}
	}
	if m == nil {
		return
	}
	c.want(cmp.Or(m.OSDMap, m.Crush) != "", "map", "map: osdmap is missing")
	isDerived := m.Cluster != nil // it is then the mean of the real objects, unless it was given and has been checked
	c.want(isDerived || m.ObjectSize == 0 || (m.ObjectSize >= minObjectSize && m.ObjectSize <= MaxPut), "map.object_size",
		"object_size %d: expected 4KiB to 4MiB", m.ObjectSize)
	c.want(m.Scale >= 0, "map.scale", "scale %d: expected at least 1", m.Scale)
	c.want(len(s.Faults) == 0, "faults", "random faults cannot be combined with a map; use steps")
	c.want(s.End == "" || s.End == Healed, "end", "end %s: it cannot be combined with a map", s.End)
	c.want(!s.HasTrace(), "workload.trace",
		"trace: it cannot be combined with a map, because its objects cannot be scaled")
}

// checkPGOfMap checks that the map has a placement group, once it has been read.
func (s *Scenario) checkPGOfMap(c *checker, path, id string) {
	pg, err := osdmap.ParsePGID(id)
	exists := s.hasUnreadMap() || s.Map.Cluster.Final().Map().HasPG(pg)
	c.want(err == nil && exists, path, "pg %s: the map has no such PG", id)
}

// abbreviated returns the first edit of a plan, and the number of the others.
func abbreviated(plan string) string {
	edits := slices.DeleteFunc(strings.Split(plan, ";"),
		func(edit string) bool { return strings.TrimSpace(edit) == "" })
	if len(edits) <= 2 {
		return plan
	}
	return fmt.Sprintf("%s; and %d more", strings.TrimSpace(edits[0]), len(edits)-1)
}
