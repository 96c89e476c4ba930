package osdmap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/crush"
)

// pools reads the pools.
func (r *dumpReader) pools(o *dumpObject, m *Map) {
	o.required("pools")
	tiers := 0
	r.nonPrimaryShards = make(map[PoolID][]string)
	for _, e := range o.objects("pools") {
		m.pools = append(m.pools, e.readPool())
		if e.tryInteger("read_tier", 1<<62) > 0 || e.tryInteger("write_tier", 1<<62) > 0 {
			tiers++
		}
		if shards := strings.Trim(e.tryText("nonprimary_shards"), "{}"); shards != "" {
			r.nonPrimaryShards[m.pools[len(m.pools)-1].ID] = strings.Split(shards, ",")
		}
	}
	if tiers > 0 {
		r.warn("pools with a cache tier: %d: not supported: clients of Ceph look for objects in the tier first", tiers)
	}
	r.completePools(m)
}

// completePools sorts the pools by id and computes the map fields that depend on the full list of pools.
func (r *dumpReader) completePools(m *Map) {
	slices.SortStableFunc(m.pools, func(a, b Pool) int { return comparePools(a, b.ID) })
	for _, p := range m.pools {
		m.poolMax = max(m.poolMax, p.ID)
	}
	r.makeNamesUnique(m.pools)
}

// readPool reads one pool.
func (e *dumpObject) readPool() Pool {
	p := Pool{
		ID:         PoolID(e.integer("pool", 0, 1<<62)),
		Name:       e.tryText("pool_name"),
		Type:       PoolType(e.integer("type", 0, 255)),
		Size:       uint32(e.integer("size", 0, MaxPoolSize)),
		MinSize:    uint32(e.tryInteger("min_size", MaxPoolSize)),
		PGNum:      uint32(e.integer("pg_num", 0, MaxPGs)),
		PGPNum:     uint32(e.integer("pg_placement_num", 0, MaxPGs)),
		Flags:      PoolFlags(e.integer("flags", 0, 1<<62)),
		ObjectHash: ObjectHash(e.integerOr(int64(HashRJenkins), "object_hash", 0, 255)),
		LastChange: e.tryEpoch("last_change"),
	}
	rule := "crush_rule"
	if !e.has(rule) && e.has("crush_ruleset") { // releases before Ceph 12 call the field crush_ruleset
		rule = "crush_ruleset"
	}
	p.Rule = crush.RuleID(e.integer(rule, 0, crush.MaxRuleID))
	p.Quota.MaxBytes = uint64(e.tryInteger("quota_max_bytes", 1<<63-1))
	p.Quota.MaxObjects = uint64(e.tryInteger("quota_max_objects", 1<<63-1))
	p.Flags &^= p.Flags.unknown() // unknown flags are safe to drop, because only hashpspool affects placement
	applications, _ := e.fields["application_metadata"].Object()
	for name := range applications {
		if p.Application == "" || name < p.Application {
			p.Application = name
		}
	}
	return p
}

// makeNamesUnique appends the pool id to any pool name that is empty or duplicated. Such names are common, because
// people often redact pool names before sharing a map.
func (r *dumpReader) makeNamesUnique(pools []Pool) {
	seen := make(map[string]bool)
	renamed := 0
	for i := range pools {
		p := &pools[i]
		if p.Name == "" || seen[p.Name] {
			p.Name = fmt.Sprintf("%s#%d", p.Name, p.ID)
			renamed++
		}
		seen[p.Name] = true
	}
	if renamed > 0 {
		r.warn("pools without a unique name: %d: select them by id", renamed)
	}
}

// reorderShards puts each pg_temp mapping in shard order. If a pool has shards that cannot be primary, Ceph 20 lists
// those shards last, and its clients use the first listed OSD that is up as the primary. Because reordering could
// change which OSD comes first, the original primary is preserved as a primary_temp.
func (r *dumpReader) reorderShards(m *Map, temps map[PGID][]OSDID, primaries map[PGID]OSDID) {
	for pg, osds := range temps {
		never, p := r.nonPrimaryShards[pg.Pool], m.pool(pg.Pool)
		if never == nil || len(osds) != int(p.Size) {
			continue
		}
		if _, set := primaries[pg]; !set {
			if i := slices.IndexFunc(osds, m.IsUp); i >= 0 {
				primaries[pg] = osds[i]
			}
		}
		var order []int // order[i] is the shard at position i of Ceph's list
		last := 0
		for shard := range osds {
			if slices.Contains(never, strconv.Itoa(shard)) {
				order = append(order, shard)
			} else {
				order = slices.Insert(order, last, shard)
				last++
			}
		}
		inOrder := make([]OSDID, len(osds))
		for i, shard := range order {
			inOrder[shard] = osds[i]
		}
		temps[pg] = inOrder
	}
}
