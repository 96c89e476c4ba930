package backup

import (
	"context"
	"fmt"
	"slices"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Copy identifies a pool that was restored beside its original, which is a pool of the same cluster.
type Copy struct {
	Pool     osdmap.PoolID `json:"pool_id"`
	Original osdmap.PoolID `json:"original_id"`
}

// recordCopy tells the monitors what a pool that was restored under another name is a copy of.
func (r *restore) recordCopy(ctx context.Context, l *layout, t *target) error {
	args := client.Args{"name": t.to, "pool_id": fmt.Sprint(t.handle.ID()), "source": r.source(t)}
	if l.cluster() == r.g.ClusterID { // otherwise the id is not one of this cluster's
		args["original_id"], args["original_name"] = fmt.Sprint(t.ID), t.Name
	}
	return ask(ctx, r.Client, "backup copy set", args, nil)
}

// copyRecord returns what recordCopy has recorded for a pool, which is the zero value if there is nothing.
func (c *Cluster) copyRecord(ctx context.Context, name string, id osdmap.PoolID) (record status.PoolCopy, err error) {
	err = ask(ctx, c.Client, "backup copy get", client.Args{"name": name, "pool_id": fmt.Sprint(id)}, &record)
	return record, err
}

// readCopies returns the copies among the pools. One that has taken over its original's name is no longer a copy.
func (c *Cluster) readCopies(ctx context.Context, pools []*Pool) (copies []Copy) {
	for _, p := range pools {
		record, err := c.copyRecord(ctx, p.Name, p.ID)
		// After an error, the pool counts as an ordinary one, which is the safe choice.
		if err == nil && record.OriginalName != "" && record.OriginalName != p.Name {
			copies = append(copies, Copy{Pool: p.ID, Original: record.OriginalID})
		}
	}
	return copies
}

// irreplaceable returns the pools whose loss in a later generation matters. Those are all except the copies whose
// original still exists with its id, and has at least half of both its own earlier content and the copy's.
func (m *Manifest) irreplaceable(later *Manifest) []*Pool {
	return slices.DeleteFunc(slices.Clone(m.Pools), func(p *Pool) bool {
		i := slices.IndexFunc(m.Copies, func(c Copy) bool { return c.Pool == p.ID })
		if i < 0 {
			return false
		}
		then, now := m.pool(m.Copies[i].Original), later.pool(m.Copies[i].Original)
		if now == nil {
			return false
		}
		originalIsIntact := then == nil || lossOf(then, now) == ""
		return originalIsIntact && lossOf(p, now) == ""
	})
}
