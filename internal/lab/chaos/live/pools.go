package live

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// ownPool is the journal's entry for one of the workload's pools.
type ownPool struct {
	Name    string        `json:"name"` // random, so it identifies the pool until the id is recorded
	ID      osdmap.PoolID `json:"id"`   // 0 until the run has seen the pool
	Created osdmap.Epoch  `json:"created_epoch"`
}

// find returns the pool in a map, under whatever name it has now.
func (o *ownPool) find(m *osdmap.Map) (osdmap.Pool, bool) {
	if o.ID == 0 {
		p, ok := m.PoolNamed(o.Name)
		return p, ok && p.Application == status.ChaosApplication
	}
	// Monitors that were restored from a backup can assign an id again.
	p, ok := m.Pool(o.ID)
	return p, ok && p.Created == o.Created
}

// maxSize is the number of replicas in the workload's pools, if the cluster can place that many.
const maxSize = 3

// poolShape returns the first CRUSH rule that can place the most replicas, and their number.
func poolShape(m *osdmap.Map) (rule crush.Rule, size int) {
	for _, r := range m.Crush().Rules {
		if r.Type != crush.Replicated {
			continue
		}
		pool := osdmap.Pool{Type: osdmap.Replicated, Rule: r.ID, Size: maxSize}
		if n := min(maxSize, placement.NewConstraints(m, &pool).Capacity(m.IsIn).Least); n > size {
			rule, size = r, n
		}
	}
	return rule, size
}

// majority returns the min_size of the workload's pools.
func majority(size int) int { return size/2 + 1 }

// createPools creates one pool for each of the scenario's. Only their pg_num is taken from it, because steps name PGs.
func (c *Cluster) createPools(ctx context.Context, m *osdmap.Map) error {
	rule, size := poolShape(m)
	j := c.journal
	for _, like := range c.scenario.AllPools() {
		own := &ownPool{Name: "chaos-" + strings.ToLower(rand.Text()[:8])}
		if err := j.update(func() { j.Pools = append(j.Pools, own) }); err != nil {
			return err
		}
		err := c.send(ctx, "pool create", client.Args{
			"name": own.Name, "rule": rule.Name, "size": strconv.Itoa(size), "min_size": strconv.Itoa(majority(size)),
			"pg_num": strconv.Itoa(like.PGs), "application": status.ChaosApplication,
		})
		if errors.Is(err, client.ErrExists) || errors.Is(err, client.ErrDenied) {
			j.note(func() { j.Pools = without(j.Pools, own) })
		}
		if err == nil {
			m, err = c.freshMap(ctx)
		}
		if err != nil {
			return fmt.Errorf("create the workload's pool: %w", err)
		}
		p, ok := own.find(m)
		if !ok {
			return fmt.Errorf("pool %s was removed or renamed right after the run had created it", own.Name)
		}
		if err := j.update(func() { own.ID, own.Created = p.ID, p.Created }); err != nil {
			return err
		}
	}
	return nil
}

// PoolIDs returns the ids of the workload's pools, in the scenario's order.
func (c *Cluster) PoolIDs() []osdmap.PoolID {
	c.journal.mu.Lock()
	defer c.journal.mu.Unlock()
	var ids []osdmap.PoolID
	for _, p := range c.journal.Pools {
		ids = append(ids, p.ID)
	}
	return ids
}

// checkOnlyRun returns an error if the cluster has a pool of another run. If two runs have created theirs at the same
// time, the one with the lower id continues.
func checkOnlyRun(m *osdmap.Map, own []osdmap.PoolID) error {
	for p := range m.Pools() {
		isEarlier := len(own) == 0 || p.ID < own[0]
		if p.Application == status.ChaosApplication && isEarlier && !slices.Contains(own, p.ID) {
			return fmt.Errorf("pool %s belongs to another chaos run: wait until it has finished, or have its user run "+
				"zeph chaos clean; if its journal is lost: zeph pool rm %s %[2]s --yes", p.Name, shell.Quote(p.Name))
		}
	}
	return nil
}

func (c *Cluster) removePools(ctx context.Context) error {
	var errs []error
	for _, own := range c.journal.Pools {
		if err := c.removePool(ctx, own); err != nil {
			errs = append(errs, fmt.Errorf("remove pool %s: %w", own.Name, err))
			continue
		}
		c.journal.note(func() { c.journal.Pools = without(c.journal.Pools, own) })
	}
	return errors.Join(errs...)
}

// removePool has the monitors check the pool's id in the step that removes it.
func (c *Cluster) removePool(ctx context.Context, own *ownPool) error {
	m, err := c.freshMap(ctx)
	if err != nil {
		return err
	}
	p, ok := own.find(m)
	if !ok {
		return nil
	}
	args := client.Args{"name": p.Name, "name2": p.Name, "yes": "true", "pool_id": strconv.Itoa(int(p.ID))}
	return c.send(ctx, "pool rm", args)
}
