package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/shell"
	"zeph/internal/text/units"
)

// allPools makes memoryForMap count every pool.
const allPools = -1

// memoryForMap estimates the peak memory of a run with a map at a scale, for all pools or the one with an index.
func (s *settings) memoryForMap(scale, only int) uint64 {
	c := s.Map.Cluster
	writes := 0
	for _, one := range s.ByWorkload() {
		if !s.openEnded {
			writes += int(one.Workload.Arrivals/1_000_000) * s.Seconds
		}
	}
	sum, peers, coders := uint64(baseMemory), uint64(0), uint64(0)
	for i, p := range s.AllPools() {
		if only != allPools && only != i {
			continue
		}
		final, _ := c.Final().Map().Pool(c.Pools[i].ID)
		p.PGs, p.Size = int(final.PGNum), max(p.Size, int(final.Size))
		sum += s.memoryForPool(&p, c.CountIn(i, scale), writes/len(c.Pools))
		peers += uint64(p.PGs * p.Size * p.Size)
		if p.K > 0 { // count OSDs, because each has one budget for the shards of all pools
			coders = min(coders+uint64(p.PGs*p.Size), uint64(s.OSDs))
		}
	}
	const movement = 2 // measured with 4096 PGs, including the scale check
	return movement*(sum+coders*memoryForShards) + min(peers, uint64(s.OSDs*s.OSDs))*memoryPerPair
}

// adviseOnMemory says how to make a run with a map fit into the given number of bytes.
func (s *settings) adviseOnMemory(available uint64) string {
	c := s.Map.Cluster
	var ways []string
	for scale := 2 * s.Map.Scale; ; scale *= 2 {
		if _, err := c.Count(scale); err != nil { // no object is left
			break
		}
		if need := s.memoryForMap(scale, allPools); need <= available {
			way := fmt.Sprintf("use fewer objects with --scale %d (about %s)", scale, units.SizeText(need))
			if c.IsCoarse(scale) {
				way += ", which overstates the time"
			}
			ways = append(ways, way)
			break
		}
	}
	var pools []int // those that fit by themselves
	for i := range c.Pools {
		if c.CountIn(i, s.Map.Scale) > 0 && s.memoryForMap(s.Map.Scale, i) <= available {
			pools = append(pools, i)
		}
	}
	if len(pools) > 0 {
		largest := slices.MaxFunc(pools, func(a, b int) int { return cmp.Compare(c.BytesIn(a), c.BytesIn(b)) })
		ways = append(ways, fmt.Sprintf("simulate fewer pools, such as --pool %s --scale %d (about %s)",
			shell.Quote(c.Pools[largest].Name), s.Map.Scale, units.SizeText(s.memoryForMap(s.Map.Scale, largest))))
	}
	switch {
	case ways != nil:
		return strings.Join(ways, ", or ") + "; a scenario has the keys map.scale and map.pools for that"
	case len(c.Pools) > 1:
		return "its PGs alone need too much, so select pools with --pool and raise --scale, or see zeph whatif"
	}
	return "its PGs alone need too much, so lower pg_num in a copy of the osdmap, or see zeph whatif"
}
