package health

import (
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// shardsText says how many shards a PG of an erasure pool has, and how many it needs.
func shardsText(pool *osdmap.Pool, mapping *placement.Mapping) string {
	return fmt.Sprintf("has %d of %d shards, reads need %d, min_size is %d",
		len(mapping.ActingMembers()), pool.Size, pool.K, pool.MinSize)
}

// isShortOfShards reports whether an erasure-coded PG has fewer than k+m OSDs in its acting set.
func isShortOfShards(pool *osdmap.Pool, mapping *placement.Mapping) bool {
	return pool.K > 0 && len(mapping.ActingMembers()) < int(pool.Size)
}

// fewestShards tracks the PG that has the least redundancy left.
type fewestShards struct {
	text  string // describes that PG; empty if no PG is short of shards
	spare int    // that PG's number of shards minus k
}

func (f *fewestShards) add(pool *osdmap.Pool, pg osdmap.PGID, mapping *placement.Mapping) {
	spare := len(mapping.ActingMembers()) - int(pool.K)
	if isShortOfShards(pool, mapping) && (f.text == "" || spare < f.spare) {
		f.text, f.spare = fmt.Sprintf("pg %v %s", pg, shardsText(pool, mapping)), spare
	}
}
