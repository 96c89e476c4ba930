package crush

import (
	"fmt"
	"math"
	"slices"

	"zeph/internal/text/mapfile"
)

// dumpKeys are the keys that identify a JSON object as a CRUSH map.
var dumpKeys = []string{"buckets", "rules"}

// ParseDump reads the JSON that "crushtool --dump" and "ceph osd crush dump" print. The JSON may be embedded in the
// output of "ceph report". The returned warnings list the parts of the input that have no effect in Zeph. Errors
// include the position in the input.
func ParseDump(src []byte) (*Map, []string, error) {
	text, err := mapfile.Text(src)
	if err != nil {
		return nil, nil, err
	}
	dump, _, err := mapfile.Find(text, dumpKeys...)
	if err != nil {
		return nil, nil, fmt.Errorf("crush dump: %w", err)
	}
	return parseDump(dump)
}

func parseDump(dump mapfile.Value) (*Map, []string, error) {
	r := newDumpReader()
	m := readDump(newNode(r, "dump", "dump", dump))
	if r.err != nil {
		return nil, r.warnings, r.err
	}
	m.sort()
	if err := m.Validate(); err != nil {
		return nil, r.warnings, err
	}
	r.dropArgs(m)
	r.checkShadows(m)
	return m, r.warnings, nil
}

func readDump(n node) *Map {
	n.warnUnknownKeys("devices", "types", "buckets", "rules", "tunables", "choose_args", "comment")
	m := &Map{Tunables: readTunables(n.at("tunables"))}
	for _, t := range n.at("types").list() {
		t.warnUnknownKeys("type_id", "name")
		typ := Type{TypeID(t.at("type_id").int(0, math.MaxUint16)), t.at("name").name()}
		if typ != (Type{0, defaultTypeName(0)}) { // skip the placeholder that Ceph prints when type 0 has no name
			m.Types = append(m.Types, typ)
		}
	}
	for _, b := range n.at("buckets").list() {
		m.Buckets = append(m.Buckets, readBucket(b))
	}
	findOriginals(n.at("buckets"), m)
	held := m.Holds()
	for _, d := range n.at("devices").list() {
		if dev, ok := readDevice(d, held); ok {
			m.Devices = append(m.Devices, dev)
		}
	}
	types := map[string]TypeID{defaultTypeName(0): 0}
	for _, t := range m.Types {
		types[t.Name] = t.ID
	}
	m.Rules = readRules(n.at("rules").list(), types)
	if n.has("choose_args") { // since Ceph 12
		m.ChooseArgs = readSets(n.at("choose_args"))
	}
	return m
}

// readTunables reads the tunables. If a tunable is missing because the Ceph release predates it, the tunable gets its
// legacy value, which matches how that release behaved. Fields that Ceph derives from the rest of the map are ignored.
func readTunables(n node) Tunables {
	derived := []string{
		"profile", "optimal_tunables", "legacy_tunables", "minimum_required_version",
		"require_feature_tunables", "require_feature_tunables2", "require_feature_tunables3",
		"require_feature_tunables5", "has_v2_rules", "has_v3_rules", "has_v4_buckets",
		"has_v5_rules", "has_msr_rules",
	}
	unsupported := []string{"msr_descents", "msr_collision_tries"} // since Ceph 19
	for _, key := range unsupported {
		const unset = 100
		if n.has(key) && n.at(key).int(0, math.MaxInt32) != unset {
			n.r.warn("%s.%s: has no effect here", n.path, key)
		}
	}
	t := LegacyTunables()
	keys := slices.Concat(derived, unsupported)
	for i, f := range t.named() {
		keys = append(keys, f.name)
		if n.has(f.name) || i < 4 { // the first four tunables are required, as every Ceph release prints them
			*f.value = int(n.at(f.name).int(0, math.MaxInt32))
		}
	}
	n.warnUnknownKeys(keys...)
	return t
}

// readDevice reads a device. Ceph lists every id up to the largest, filling gaps with placeholders named after their
// ids. A placeholder counts as a device only if a bucket contains it.
func readDevice(n node, held []bool) (Device, bool) {
	n.warnUnknownKeys("id", "name", "class")
	d := Device{ID: ItemID(n.at("id").int(0, MaxDeviceID)), Name: n.at("name").name()}
	if n.has("class") {
		d.Class = n.at("class").name()
	}
	gap := d.Class == "" && d.Name == defaultItemName(d.ID) && (int(d.ID) >= len(held) || !held[d.ID])
	return d, !gap
}
