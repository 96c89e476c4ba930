package osdmap

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/mapfile"
	"zeph/pkg/crush"
)

// ParseDump reads the JSON of "ceph osd dump -f json" or "osdmaptool --dump json", which may be part of a "ceph
// report". It also reads the output of "zeph osd dump -o json".
//
// The JSON does not contain the CRUSH map, so the caller passes it as crushMap. If crushMap is nil, the pools' CRUSH
// rules are not validated.
//
// ParseDump reads the dumps of all Ceph releases since Firefly. Fields that affect placement must be present and valid;
// errors include the path of the field. Other fields are skipped if they cannot be parsed. The returned warnings name
// the unsupported features that affect placement, with one warning per feature.
//
// The JSON's floating-point numbers are rounded to the nearest fixed-point value. Ceph prints enough digits that
// rounding recovers its original fixed-point values exactly.
func ParseDump(osdmap []byte, crushMap *crush.Map) (*Map, []string, error) {
	text, err := mapfile.Text(osdmap)
	if err != nil {
		return nil, nil, err
	}
	r := &dumpReader{}
	m, err := r.parse(text, crushMap)
	if err != nil {
		return nil, r.warnings, fmt.Errorf("osdmap: parse dump: %w", err)
	}
	return m, r.warnings, nil
}

func (r *dumpReader) parse(text []byte, crushMap *crush.Map) (*Map, error) {
	dump, _, err := mapfile.Find(text, "pools", "osds")
	if errors.Is(err, mapfile.ErrNoJSON) {
		return nil, errors.New(`expected JSON, which "ceph osd dump -f json" prints`)
	}
	if err != nil {
		return nil, err
	}
	m := r.cluster(r.object("", dump))
	m.crush = crushMap
	if r.err != nil {
		return nil, r.err
	}
	m.dropUnknownPGs() // Ceph may keep entries for PGs of deleted pools; they have no effect
	return m, m.Validate()
}

// cluster reads the outermost object of the dump.
func (r *dumpReader) cluster(o *dumpObject) *Map {
	defaults := DefaultRatios()
	m := &Map{
		epoch:  Epoch(o.integerOr(0, "epoch", 0, 1<<32-1)),
		maxOSD: int32(o.integerOr(MaxOSDs, "max_osd", 0, MaxOSDs)),
		ratios: Ratios{
			NearFull:     o.tryRatio("nearfull_ratio", defaults.NearFull),
			BackfillFull: o.tryRatio("backfillfull_ratio", defaults.BackfillFull),
			Full:         o.tryRatio("full_ratio", defaults.Full),
		},
		poolMax: PoolID(o.tryInteger("pool_max", 1<<62)),
	}
	if o.has("fsid") {
		var err error
		if m.fsid, err = ParseUUID(o.tryText("fsid")); err != nil {
			r.warn("fsid: %v is not a uuid, and is ignored", o.fields["fsid"])
		}
	}
	if o.has("modified_ms") { // only Zeph's JSON has this key; Ceph's has "modified"
		r.zephFields(o, m)
	} else {
		r.cephFields(o, m)
	}
	return m
}

// cephFields reads the fields of a Ceph dump whose format differs from Zeph's JSON.
func (r *dumpReader) cephFields(o *dumpObject, m *Map) {
	m.created, _ = parseTime(o.tryText("created"))
	m.modified, _ = parseTime(o.tryText("modified"))
	m.flags = clusterFlags(o)
	r.pools(o, m)
	weights := oldWeights(o)
	r.osds(o, m, "osd", func(e *dumpObject) *OSD { return e.readOSD(weights) })
	m.upmap = tableOf(readPGs(o, "pg_upmap", "pgid", readMapping))
	m.upmapItems = tableOf(readPGs(o, "pg_upmap_items", "pgid", func(e *dumpObject) []UpmapItem { return e.readItems("mappings") }))
	temps := readPGs(o, "pg_temp", "pgid", readMapping)
	primaries := primaryTemps(o)
	r.reorderShards(m, temps, primaries)
	m.pgTemp = tableOf(temps)
	m.primaryTemp = tableOf(primaries)
	readUpmapPrimaries(o, m, "pgid", "primary_osd")
	r.checkCompatible(o)
}

// readUpmapPrimaries reads pg_upmap_primaries, whose entries have different keys in Ceph's and Zeph's JSON.
func readUpmapPrimaries(o *dumpObject, m *Map, pgKey, osdKey string) {
	primaries := readPGs(o, "pg_upmap_primaries", pgKey, func(e *dumpObject) OSDID { return e.osd(osdKey) })
	if len(primaries) > 0 {
		m.upmapPrimary = tableOf(primaries)
		m.requires |= FeatureUpmapPrimaries
	}
}

// releases lists the Ceph releases whose clients compute the same mappings as Zeph, except for features that ParseDump
// warns about individually.
var releases = []string{
	"", "unknown", "argonaut", "bobtail", "cuttlefish", "dumpling", "emperor", "firefly", "giant", "hammer", "infernalis",
	"jewel", "kraken", "luminous", "mimic", "nautilus", "octopus", "pacific", "quincy", "reef", "squid", "tentacle",
}

// checkCompatible warns if the map needs a Ceph release newer than those listed in releases. The dump's
// min_compat_client names the oldest release whose clients understand the map, so there is no need to examine
// individual features.
func (r *dumpReader) checkCompatible(o *dumpObject) {
	if release := o.tryText("min_compat_client"); !slices.Contains(releases, release) {
		r.warn("min_compat_client: clients older than %s compute different mappings from this map, and so may Zeph", release)
	}
}

// clusterFlags reads the flags that Zeph also supports. None of them affects placement.
func clusterFlags(o *dumpObject) Flags {
	// Ceph omits nearfull and full from the "flags" string, so read them from the bitmask.
	flags := Flags(o.tryInteger("flags_num", 1<<62)) & (FlagNearFull | FlagFull)
	for _, name := range strings.Split(o.tryText("flags"), ",") {
		f, _ := ParseFlag(name)
		flags |= f
	}
	return flags
}

// readPGs reads a list of objects that each pair a PG id with a value. idKey is the JSON key of the PG id.
func readPGs[V any](o *dumpObject, key, idKey string, read func(*dumpObject) V) map[PGID]V {
	table := make(map[PGID]V)
	for _, e := range o.objects(key) {
		pg := e.pgid(idKey)
		if _, dup := table[pg]; dup {
			e.fail(e.value, e.path, "pg %v appears twice", pg)
		}
		table[pg] = read(e)
	}
	return table
}

func readMapping(e *dumpObject) []OSDID { return e.osdList("osds") }

func (e *dumpObject) readItems(key string) []UpmapItem {
	var items []UpmapItem
	for _, it := range e.objects(key) {
		items = append(items, UpmapItem{it.osd("from"), it.osd("to")})
	}
	return items
}

// primaryTemps reads a list in which PGs and OSDs alternate: pgid, OSD, pgid, OSD, …
func primaryTemps(o *dumpObject) map[PGID]OSDID {
	table := make(map[PGID]OSDID)
	list := o.list("primary_temp")
	if len(list)%2 != 0 {
		o.fail(o.fields["primary_temp"], "primary_temp", "%d elements: expected pairs of pgid and osd", len(list))
		return nil
	}
	for i := 0; i < len(list); i += 2 {
		e := &dumpObject{r: o.r, path: fmt.Sprintf("primary_temp[%d]", i), value: list[i],
			fields: map[string]mapfile.Value{"pgid": list[i], "osd": list[i+1]}}
		table[e.pgid("pgid")] = e.osd("osd")
	}
	return table
}
