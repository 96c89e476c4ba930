package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/mon"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

const (
	breaksItsRule = "a mapping breaks its rule"
	doesNotRest   = "the balancer does not rest"

	// smallestLoad is the minimum size, in bytes, that the balancer assumes for a PG.
	smallestLoad = 1 << 20
)

// mappingChecker checks where splits and upmap entries put PGs. To remain an independent check, it shares no code with
// the balancer or with placement.Constraints.
type mappingChecker struct {
	checker
	table     *placement.Table // mappings in the last map that was checked
	lastRound time.Duration    // when the balancer last changed the map
}

// checkUpmaps checks a state that the monitors have committed. byCommand is true if the state resulted from a command.
func (ck *mappingChecker) checkUpmaps(s *mon.State, byCommand bool) {
	m, before := s.Map(), ck.table
	if m == nil || (before != nil && before.Map() == m) || !ck.c.cfg.hasFault("balance") {
		return
	}
	after, err := placement.NewTable(m)
	if err != nil {
		panic("sim: " + err.Error())
	}
	ck.table = after
	for pg := range m.AllUpmapItems() {
		if problem := ruleProblem(after, pg); problem != "" {
			ck.violation(breaksItsRule, fmt.Sprintf("pg %v in epoch %d: %s", pg, m.Epoch(), problem), subject{pg: pg})
		}
	}
	b, _ := s.Change(m.Epoch())
	change, err := osdmap.DecodeChange(b)
	if err != nil || byCommand || len(change.OSDs)+len(change.Pools) > 0 || len(change.UpmapItems)+len(change.UpmapPrimary) == 0 {
		return // this epoch also has changes that the balancer did not make
	}
	ck.c.countRareState("balancer round")
	if changesPendingMove(before.Map(), change) {
		ck.c.countRareState("balancer changes a pending move")
	}
	ck.lastRound = ck.c.w.now
	// Check that the round made progress. The balancer converges because each round makes the list of OSD utilizations,
	// sorted in descending order, lexicographically smaller. While all PGs are smaller than smallestLoad, the balancer
	// treats them as equal in size, so this check can use PG counts in place of utilization.
	small := !slices.ContainsFunc(ck.c.osds, mayHoldLargePG)
	if small && len(change.UpmapItems) > 0 {
		ck.checkProgress(before, after)
	}
}

// checkProgress checks that a round makes the OSDs more even, unless it is a rescue.
func (ck *mappingChecker) checkProgress(before, after *placement.Table) {
	isMoreEven := slices.Compare(sortedFills(after), sortedFills(before)) < 0
	if !isMoreEven && !ck.isRescue(before, after) {
		ck.violation(doesNotRest, fmt.Sprintf("its moves in epoch %d make the OSDs no more even", after.Map().Epoch()))
	}
}

// rescue is the balancer's claim that an epoch redirects a replica which does not fit on an OSD (protocol 22.6).
type rescue struct {
	epoch osdmap.Epoch
	full  osdmap.OSDID
}

func (c *Cluster) noteRescue(epoch osdmap.Epoch, full osdmap.OSDID) {
	c.countRareState("balancer rescues a replica")
	c.rescues = append(c.rescues, rescue{epoch, full})
}

// isRescue reports whether a round is a rescue. The balancer must claim that, and a PG must really leave the OSD that it
// names. That OSD must have had a limited disk, although the limit may have ended before the monitors could learn of it.
func (ck *mappingChecker) isRescue(before, after *placement.Table) bool {
	return slices.ContainsFunc(ck.c.rescues, func(r rescue) bool {
		return r.epoch == after.Map().Epoch() && ck.c.osds[r.full].wasLimited && losesPG(before, after, r.full)
	})
}

// losesPG reports whether a change of the mappings takes a PG away from an OSD.
func losesPG(before, after *placement.Table, id osdmap.OSDID) bool {
	for pool := range before.Map().Pools() {
		for seed, was := range before.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			is, _ := after.PG(pg)
			if slices.Contains(before.Mapper().Upmapped(pg, was.Raw), id) &&
				!slices.Contains(after.Mapper().Upmapped(pg, is.Raw), id) {
				return true
			}
		}
	}
	return false
}

// changesPendingMove reports whether a change remaps a PG whose data has yet to arrive.
func changesPendingMove(m *osdmap.Map, change *osdmap.Change) bool {
	for pg := range change.UpmapItems {
		if _, isMoving := m.PGTemp(pg); isMoving {
			return true
		}
	}
	return false
}

// mayHoldLargePG reports whether one of an OSD's PGs may have reached smallestLoad. A PG can be larger than the space
// that it uses, because clones share blocks.
func mayHoldLargePG(o *Node) bool {
	s := o.Store()
	ids, _ := s.PGs()
	return s.Stats().Used >= smallestLoad || slices.ContainsFunc(ids, func(id osdmap.PGID) bool {
		state, err := s.PG(id)
		return err == nil && state.Stats.Bytes >= smallestLoad
	})
}

// choice is a choose step of a rule.
type choice struct {
	domains map[osdmap.OSDID]crush.ItemID // for each OSD that the step can reach, the item that it chooses
	most    int                           // replicas in one such item
}

// choicesOf returns the choose steps of a rule with one take step, outermost first.
func choicesOf(m *osdmap.Map, id crush.RuleID) (choices []choice) {
	rule, _ := m.Crush().Rule(id)
	var domains map[osdmap.OSDID]crush.ItemID
	var root crush.ItemID
	var walk func(id, domain crush.ItemID, kind crush.TypeID)
	walk = func(id, domain crush.ItemID, kind crush.TypeID) {
		b, ok := m.Crush().Bucket(id)
		if (ok && b.Type == kind) || (!ok && kind == 0) {
			domain = id
		}
		if !ok {
			domains[osdmap.OSDID(id)] = domain
			return
		}
		for _, it := range b.Items {
			if it.Weight > 0 {
				walk(it.ID, domain, kind)
			}
		}
	}
	for _, step := range rule.Steps {
		if step.Op == crush.OpTake {
			root = crush.ItemID(step.Arg1)
		} else if step.Op.IsChoose() {
			domains = make(map[osdmap.OSDID]crush.ItemID)
			walk(root, root, crush.TypeID(step.Arg2))
			for i := range choices {
				choices[i].most *= int(step.Arg1)
			}
			choices = append(choices, choice{domains, 1})
		}
	}
	return choices
}

// ruleProblem describes how a PG's mapping violates its CRUSH rule, or returns "".
func ruleProblem(t *placement.Table, pg osdmap.PGID) string {
	mapping, _ := t.PG(pg)
	return mappingProblem(t.Map(), pg.Pool, t.Mapper().Upmapped(pg, mapping.Raw))
}

// mappingProblem is like ruleProblem, for any OSDs.
func mappingProblem(m *osdmap.Map, poolID osdmap.PoolID, osds []osdmap.OSDID) string {
	pool, _ := m.Pool(poolID)
	rule, _ := m.Crush().Rule(pool.Rule)
	for _, step := range choicesOf(m, pool.Rule) {
		used := make(map[crush.ItemID][]osdmap.OSDID)
		for _, id := range osds {
			if id == osdmap.NoOSD {
				continue
			}
			domain, ok := step.domains[id]
			if !ok {
				return fmt.Sprintf("rule %s cannot choose %v", rule.Name, id)
			}
			used[domain] = append(used[domain], id)
			if len(used[domain]) > step.most {
				return fmt.Sprintf("%v are all in %s", used[domain], m.Crush().ItemName(domain))
			}
		}
		if most := (int(pool.Size) + step.most - 1) / step.most; len(used) > most {
			return fmt.Sprintf("%v are in %d failure domains, but rule %s chooses %d", osds, len(used), rule.Name, most)
		}
	}
	return ""
}

// weightOf returns an OSD's CRUSH weight times its reweight.
func weightOf(m *osdmap.Map, id osdmap.OSDID) uint64 {
	w, _ := softstate.CrushWeight(m.Crush(), id)
	return uint64(w) * uint64(m.Weight(id)) / uint64(crush.One)
}

// sortedFills returns each OSD's PG count relative to its weight, in descending order.
func sortedFills(t *placement.Table) []uint64 {
	m := t.Map()
	counts := make(map[osdmap.OSDID]uint64)
	for pool := range m.Pools() {
		for seed, mapping := range t.Pool(pool.ID) {
			for _, id := range t.Mapper().Upmapped(osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}, mapping.Raw) {
				counts[id]++
			}
		}
	}
	var fills []uint64
	for id := range m.OSDs() {
		if weight := weightOf(m, id); weight > 0 {
			fills = append(fills, counts[id]*smallestLoad*uint64(crush.One)/weight)
		}
	}
	slices.Sort(fills)
	slices.Reverse(fills)
	return fills
}

// checkChild checks that a PG has the same OSDs as its parent in the map that creates it.
func (ck *mappingChecker) checkChild(m *osdmap.Map, pool *osdmap.Pool, parent, child osdmap.PGID) {
	mapper, err := ck.c.atlas.Mapper(m)
	if err != nil {
		panic("sim: " + err.Error())
	}
	var scratch placement.Scratch
	if a, b := mapper.Map(&scratch, pool, parent), mapper.Map(&scratch, pool, child); !slices.Equal(a.Up, b.Up) || !slices.Equal(a.Acting, b.Acting) {
		ck.violation("a split moved data", fmt.Sprintf("in e%d, pg %v has up %v and acting %v, but its parent %v has %v and %v",
			m.Epoch(), child, b.Up, b.Acting, parent, a.Up, a.Acting), subject{pg: child})
	}
}
