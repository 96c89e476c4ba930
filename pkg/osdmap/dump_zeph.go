package osdmap

import (
	"zeph/pkg/crush"
)

// zephFields reads the fields of "zeph osd dump -o json" whose format differs from Ceph's JSON. It skips the addresses
// and incarnations of OSDs, which do not affect placement.
func (r *dumpReader) zephFields(o *dumpObject, m *Map) {
	m.created = UnixMilli(o.tryInteger("created_ms", 1<<62))
	m.modified = UnixMilli(o.tryInteger("modified_ms", 1<<62))
	for _, name := range o.tryTexts("flags") {
		f, _ := ParseFlag(name)
		m.flags |= f
	}
	o.required("pools")
	for _, e := range o.objects("pools") {
		m.pools = append(m.pools, e.readZephPool())
	}
	r.completePools(m)
	r.osds(o, m, "id", (*dumpObject).readZephOSD)
	m.pgTemp = tableOf(readPGs(o, "pg_temp", "pg", readZephMapping))
	m.upmap = tableOf(readPGs(o, "pg_upmap", "pg", readZephMapping))
	m.upmapItems = tableOf(readPGs(o, "pg_upmap_items", "pg", func(e *dumpObject) []UpmapItem { return e.readItems("moves") }))
	readUpmapPrimaries(o, m, "pg", "osd")
}

func (e *dumpObject) readZephPool() Pool {
	p := Pool{
		ID:          PoolID(e.integer("id", 0, 1<<62)),
		Name:        e.tryText("name"),
		Size:        uint32(e.integer("size", 0, MaxPoolSize)),
		MinSize:     uint32(e.tryInteger("min_size", MaxPoolSize)),
		PGNum:       uint32(e.integer("pg_num", 0, MaxPGs)),
		PGPNum:      uint32(e.integer("pgp_num", 0, MaxPGs)),
		Rule:        crush.RuleID(e.integer("rule_id", 0, crush.MaxRuleID)),
		ObjectHash:  HashRJenkins, // Zeph's commands never create a pool with another hash
		Application: e.tryText("application"),
		K:           uint32(e.tryInteger("k", MaxShards)),
		Profile:     e.tryText("erasure_code_profile"),
		Created:     e.tryEpoch("created_epoch"),
		LastChange:  e.tryEpoch("changed_epoch"),
		ReadLeaseMS: uint32(e.tryInteger("read_lease_interval_ms", MaxReadLeaseMS)),
	}
	switch e.tryText("type") {
	case Replicated.String():
		p.Type = Replicated
	case Erasure.String():
		p.Type = Erasure
	default:
		e.failExpected("type", "replicated or erasure")
	}
	if _, ok := e.required("flags").List(); !ok {
		e.failExpected("flags", "a list")
	}
	for _, name := range e.tryTexts("flags") {
		f, _ := ParsePoolFlag(name) // unknown flags are ignored, because only hashpspool affects placement
		p.Flags |= f
	}
	p.Quota.MaxBytes = uint64(e.tryInteger("quota_bytes", 1<<63-1))
	p.Quota.MaxObjects = uint64(e.tryInteger("quota_objects", 1<<63-1))
	return p
}

func (e *dumpObject) readZephOSD() *OSD {
	osd := &OSD{
		Up:              e.boolean("up"),
		Weight:          e.weight("reweight"),
		PrimaryAffinity: e.weight("primary_affinity"),
		UpFrom:          e.tryEpoch("up_from"),
		UpThru:          e.tryEpoch("up_thru"),
		DownAt:          e.tryEpoch("down_at"),
		LostAt:          e.tryEpoch("lost_at"),
		Destroyed:       e.has("destroyed") && e.boolean("destroyed"),
	}
	osd.Store, _ = ParseUUID(e.tryText("store"))
	return osd
}

// readZephMapping reads a list of OSDs in which -1 marks a position that has no OSD.
func readZephMapping(e *dumpObject) []OSDID {
	osds := readMapping(e)
	for i := range osds {
		if osds[i] == -1 {
			osds[i] = NoOSD
		}
	}
	return osds
}
