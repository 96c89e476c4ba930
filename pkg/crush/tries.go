package crush

import (
	"fmt"
	"slices"
)

// The range of SetTries. A rule that cannot be met may use all its tries for every PG, in every daemon.
const (
	minSetTries = 50
	maxSetTries = 10_000
)

// SetTries returns a map in which every rule has n tries to place a replica. It sets choose_total_tries, and the
// set_choose_tries steps that override it. More tries change only the mappings for which CRUSH had run out.
func (m *Map) SetTries(n int) (*Map, error) {
	if n < minSetTries || n > maxSetTries {
		return nil, fmt.Errorf("%d tries: expected %d to %d", n, minSetTries, maxSetTries)
	}
	next := m.Clone()
	next.Tunables.TotalTries = n
	for _, rule := range next.Rules {
		for i := range rule.Steps {
			if rule.Steps[i].Op == OpSetChooseTries {
				rule.Steps[i].Arg1 = int32(n)
			}
		}
	}
	if err := next.Validate(); err != nil {
		return nil, err
	}
	return next, nil
}

// doubtAfter is the number of failed tries after which a search checks, once, whether it can succeed at all.
const doubtAfter = 100

// isHopeless reports whether a search can skip its remaining tries without changing its result.
func (c *chooser) isHopeless(failed int, from *bucket, chosen []ItemID) bool {
	if failed != doubtAfter || c.trace != nil {
		return false
	}
	keepsLastTry := c.leaf != nil && c.wantType == 0 // see testIndep
	return !keepsLastTry && !c.hasCandidate(from, chosen)
}

// hasCandidate reports whether any item below a bucket might still be accepted. It ignores CRUSH weights, because a
// bucket can choose an item without weight.
func (c *chooser) hasCandidate(from *bucket, chosen []ItemID) bool {
	return slices.ContainsFunc(from.items, func(item ItemID) bool {
		if slices.Contains(chosen, item) {
			return false
		}
		if item.IsDevice() {
			return c.testOut(item) == Accepted
		}
		b := c.mp.bucket(item)
		if b.kind != c.wantType {
			return c.hasCandidate(b, chosen)
		}
		return c.leaf == nil || c.leaf.hasCandidate(b, nil)
	})
}
