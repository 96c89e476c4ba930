package lab

import "slices"

// Partition is a group of cuts that separate several daemons from the same peers.
type Partition struct {
	Side []string // the daemons that the cuts apply to, sorted
	Cuts []Cut
}

// Partitions groups cuts that have the same peers (Cut.From), and ignores delays and random loss. A daemon that is
// isolated from all other nodes forms a partition of its own.
func Partitions(cuts []Cut) []Partition {
	var all []Partition
	for _, c := range cuts {
		if c.Queue > 0 || c.Loss > 0 {
			continue
		}
		i := slices.IndexFunc(all, func(p Partition) bool {
			first := p.Cuts[0]
			return slices.Equal(first.From, c.From) && (len(c.From) > 0 || first.Daemon == c.Daemon)
		})
		if i < 0 {
			i, all = len(all), append(all, Partition{})
		}
		p := &all[i]
		p.Side, p.Cuts = append(p.Side, c.Daemon), append(p.Cuts, c)
		slices.Sort(p.Side)
		p.Side = slices.Compact(p.Side)
	}
	return all
}
