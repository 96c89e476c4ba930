package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Pruned is the result of Prune.
type Pruned struct {
	Removal
	Held []string `json:"held,omitempty"` // kept because a pool has lost most of its content since
}

// Prune removes the generations of this cluster that are older than the last keep complete ones. newest is the one that
// Create has just published. Prune removes nothing unless that is complete, and both orders agree on which are older.
// Unless confirmed is set, it keeps those that may have the last copy of what a pool has lost, and returns an error.
func (d *Directory) Prune(newest *Generation, keep int, confirmed bool) (Pruned, error) {
	var result Pruned
	if err := newest.CheckComplete(); err != nil {
		return result, err
	}
	all, err := d.prunable(newest.ClusterID)
	if err != nil {
		return result, err
	}
	first := len(all) // the oldest one to keep
	for ; first > 0 && keep > 0; first-- {
		if g := all[first-1]; g.CheckComplete() == nil && g.CheckSizes() == nil {
			keep--
		}
	}
	if first == 0 {
		return result, nil
	}
	if err := checkOrder(all[:first], all[first:]); err != nil {
		return result, fmt.Errorf("the backup is complete, but --keep has removed nothing, because %w; "+
			"remove the ones that you do not need with zeph backup rm", err)
	}
	var losses []string
	// Repeating the command adds a generation, so --yes also applies to the oldest one that is kept now.
	for i, g := range slices.Backward(all[:first+1]) {
		lost := lostIn(newest.Manifest, g.irreplaceable(newest.Manifest))
		if lost != nil {
			losses = append(losses, "since "+g.Name+": "+strings.Join(lost, "; "))
		}
		if i == first || g.ID == newest.ID {
			continue
		}
		if lost != nil && !confirmed {
			result.Held = append(result.Held, g.Name)
			continue
		}
		if err := d.remove(g, &result.Removal); err != nil {
			return result, fmt.Errorf("remove the generation %s: %w", g.Name, err)
		}
	}
	if result.Held != nil {
		return result, fmt.Errorf("the backup is complete, but --keep has not removed %s, because of losses %s; "+
			"if all of that is intended, repeat the command with --yes",
			strings.Join(result.Held, ", "), strings.Join(losses, "; "))
	}
	return result, nil
}

// prunable returns the generations that --keep applies to, by sequence number, and names the others.
func (d *Directory) prunable(cluster ClusterID) ([]*Generation, error) {
	all, err := Published(d.path)
	return slices.DeleteFunc(all, func(g *Generation) bool {
		err := g.Err
		if err == nil && g.ClusterID != cluster {
			err = errors.New("it is from another cluster")
		} else if err == nil {
			err = g.checkOwned(g.Name)
		}
		if err != nil {
			d.Report.Note("--keep ignores %s: %v", g.Path, err)
		}
		return err != nil
	}), err
}

// lostIn describes each of the pools that has less than half of its content in a later generation.
func lostIn(later *Manifest, pools []*Pool) (losses []string) {
	for _, p := range pools {
		now := later.successor(p)
		loss := lossOf(p, now)
		if p.Objects > 0 && now.Name == "" && later.omission(p.Name) != nil {
			loss = fmt.Sprintf("pool %s had %d objects then, and is left out now", p.Name, p.Objects)
		}
		if loss != "" {
			losses = append(losses, loss)
		}
	}
	return losses
}

// lossOf describes how a pool has lost more than half of its content, or returns "" if it has not.
func lossOf(then, now *Pool) string {
	switch {
	case 2*now.Objects < then.Objects:
		return fmt.Sprintf("pool %s had %d objects then, and has %d now", then.Name, then.Objects, now.Objects)
	case 2*now.versions() < then.versions(): // the index holds small ones, so the pool's objects hardly show this
		return fmt.Sprintf("the buckets in pool %s had %d objects then, and have %d now",
			then.Name, then.versions(), now.versions())
	case 2*now.Bytes < then.Bytes:
		return fmt.Sprintf("pool %s had %d bytes then, and has %d now", then.Name, then.Bytes, now.Bytes)
	}
	return ""
}

// successor returns what has become of a pool of an earlier generation, which is an empty pool if it is gone.
func (m *Manifest) successor(p *Pool) *Pool {
	return cmp.Or(m.pool(p.ID), m.poolNamed(p.Name), new(Pool))
}

func (p *Pool) versions() int {
	if p.S3 == nil {
		return 0
	}
	return p.S3.Versions
}
