package backup

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Two orders say which generation is the newest. Dates are wrong after a wrong clock, and sequence numbers after
// generations were copied from another directory. Neither is trusted where they disagree.

func bySequence(a, b *Generation) int {
	return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), a.Started.Compare(b.Started))
}

func byDate(a, b *Generation) int {
	return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.Sequence, b.Sequence))
}

// checkOrder returns an error unless both orders agree that all of newer follow all of older.
func checkOrder(older, newer []*Generation) error {
	for _, a := range slices.Backward(older) {
		for _, b := range slices.Backward(newer) {
			if byDate(a, b) > 0 {
				return fmt.Errorf("dates and sequence numbers disagree, as after a wrong clock or a copy from another "+
					"directory: %s has the later date, and %s the higher number", a.describeOrder(), b.describeOrder())
			}
		}
	}
	return nil
}

func (g *Generation) describeOrder() string {
	if name := filepath.Base(g.Path); name != g.Name {
		return fmt.Sprintf("%s (number %d, %s)", name, g.Sequence, g.Started.Format(time.RFC3339))
	}
	return fmt.Sprintf("%s (number %d)", g.Name, g.Sequence)
}

// CheckOrder returns an error if the dates of a cluster's generations, as List returns them, are not in order.
func CheckOrder(all []*Generation) error {
	last := map[ClusterID]*Generation{}
	for _, g := range all {
		if g.Err != nil || g.Partial() {
			continue
		}
		if before := last[g.ClusterID]; before != nil {
			if err := checkOrder([]*Generation{before}, []*Generation{g}); err != nil {
				return err
			}
		}
		last[g.ClusterID] = g
	}
	return nil
}

// Newest returns the newest generation in a directory, or the directory itself. It does not guess if a generation is
// unreadable, if they are from several clusters, if the orders disagree, or if the pool to restore has lost most of its
// content since an older one. An empty name stands for all pools.
func Newest(dir, pool string) (*Generation, error) {
	all, err := Published(dir)
	if err != nil {
		return nil, err
	}
	const advice = "name a generation's own directory; zeph backup ls lists them"
	older, last := all[:len(all)-1], all[len(all)-1]
	switch {
	case last.Err != nil && len(all) == 1:
		return nil, last.Err
	case last.Err != nil:
		return nil, fmt.Errorf("%w; %s", last.Err, advice)
	case slices.ContainsFunc(all, func(g *Generation) bool { return g.ClusterID != last.ClusterID }):
		return nil, fmt.Errorf("%s has generations of several clusters; %s", dir, advice)
	}
	if err := checkOrder(older, []*Generation{last}); err != nil {
		return nil, fmt.Errorf("%w; %s", err, advice)
	}
	isExcluded := func(p *Pool) bool { o := last.omission(p.Name); return o != nil && o.Excluded }
	for _, g := range slices.Backward(older) {
		pools := slices.DeleteFunc(g.irreplaceable(last.Manifest), isExcluded)
		if pool != "" {
			isSelected := func(p *Pool) bool { return p.Name == pool || last.successor(p).Name == pool }
			pools = g.withData(find(g.Pools, isSelected))
		}
		if lost := lostIn(last.Manifest, pools); lost != nil {
			return nil, fmt.Errorf("the newest generation has losses since %s: %s; "+
				"restore from %s, or from %s if that is intended",
				g.Name, strings.Join(lost, "; "), g.Path, last.Path)
		}
	}
	return last, nil
}
