package durability

import (
	"maps"
	"math"
	"slices"
)

// domains returns the number of failure domains of an unlisted pool, and the number of OSDs in each.
func (m *model) domains() (count, osds int) {
	count = int(m.pool.Domain[len(m.OSDs)-1]) + 1
	return count, len(m.OSDs) / count
}

// addShapes adds the groups of an unlisted pool. Its PGs differ only in how their shards are split among the racks, so
// one group stands for all PGs with the same split.
func (m *model) addShapes(r *Risks) {
	domains, perDomain := m.domains()
	racks := max(m.Racks(), 1)
	perRack := domains / racks
	// Each call puts at most as many shards into the next rack as into the last, which the last "equal" racks all got.
	var split func(osds []int32, rack, last, equal int, ways float64)
	split = func(osds []int32, rack, last, equal int, ways float64) {
		if len(osds) == m.pool.Size {
			g := group{osds: osds, intact: len(osds), count: m.pool.Unlisted * ways / binomial(domains, len(osds))}
			m.addPG(&g, m.pool.UnlistedBytes, r)
			m.groups = append(m.groups, g)
			return
		}
		for n := 1; n <= last && len(osds) < m.pool.Size && rack < racks; n++ {
			osds = append(slices.Clip(osds), int32((rack*perRack+n-1)*perDomain))
			same := 1
			if n == last {
				same += equal
			}
			split(osds, rack+1, n, same, ways*float64(racks-rack)/float64(same)*binomial(perRack, n))
		}
	}
	split(nil, 0, perRack, 0, 1)
}

func binomial(n, k int) float64 {
	c := 1.0
	for i := range k {
		c *= float64(n-i) / float64(i+1)
	}
	return c
}

func (m *model) expectedCopysets() int {
	domains, perDomain := m.domains()
	possible := binomial(domains, m.pool.Size) * math.Pow(float64(perDomain), float64(m.pool.Size))
	return int(math.Round(-possible * math.Expm1(m.pool.Unlisted*math.Log1p(-1/possible))))
}

// unlistedCasualties draws the number of PGs that the latest event has cost. Each of the many PGs has the same small
// chance, so the number is a Poisson variable.
func (h *history) unlistedCasualties() (int, Cause) {
	lostBefore, criticalBefore := h.shares(h.down[:h.recent])
	lost, critical := h.shares(h.down)
	n := h.confirmed(h.poisson(h.pool.Unlisted*(lost-lostBefore)), false)
	cause := h.worstKind(h.down)
	if h.sectors {
		if n == 0 {
			cause = SectorError
		}
		n += h.confirmed(h.poisson(h.pool.Unlisted*(critical-criticalBefore)*h.groups[0].flawChance()), true)
	}
	return n, cause
}

// confirmed returns how many of n PGs that the latest event has hit pass isCasualty. It invents the OSDs of a few.
func (h *history) confirmed(n int, critical bool) int {
	const mostTries = 64
	if n == 0 || h.recent == len(h.down) {
		return 0
	}
	missing := h.pool.Size - h.keep + 1
	if critical {
		missing--
	}
	down, tries, passed := slices.Clone(h.down), min(n, mostTries), 0
	var osds []int32
	for range tries {
		osds = append(osds[:0], h.down[h.recent+h.rand.IntN(len(h.down)-h.recent)])
		for rest := down; len(rest) > 0 && len(osds) < missing; rest = rest[1:] {
			i := h.rand.IntN(len(rest))
			rest[0], rest[i] = rest[i], rest[0]
			if !slices.ContainsFunc(osds, func(osd int32) bool { return h.pool.Domain[osd] == h.pool.Domain[rest[0]] }) {
				osds = append(osds, rest[0])
			}
			h.work += len(osds)
		}
		if h.isCasualty(h.hitsOn(osds), h.pool.Size, 1, critical) {
			passed++
		}
	}
	return n * passed / tries
}

// shares returns the share of all PGs that have fewer than h.keep shards while the given OSDs are down, and the share
// that have at most that many.
func (h *history) shares(down []int32) (fewer, atMost float64) {
	domains, perDomain := h.domains()
	downIn := make(map[int32]int)
	for _, osd := range down {
		downIn[h.pool.Domain[osd]]++
	}
	// Go through the affected domains. p[used][missing] is the chance that a PG uses that many of those seen so far,
	// and misses that many shards, up to one more than it can spare.
	size, spare := h.pool.Size, h.pool.Size-h.keep
	p := make([][]float64, size+1)
	for used := range p {
		p[used] = make([]float64, spare+2)
	}
	p[0][0] = 1
	for seen, n := range slices.Sorted(maps.Values(downIn)) {
		hit := float64(n) / float64(perDomain)
		for used := min(seen, size-1); used >= 0; used-- {
			for missing, chance := range p[used] {
				uses := chance * float64(size-used) / float64(domains-seen)
				p[used][missing] -= uses
				p[used+1][missing] += uses * (1 - hit)
				p[used+1][min(missing+1, spare+1)] += uses * hit
			}
		}
	}
	h.work += 10*len(down) + (len(downIn)+10)*size*(spare+2)
	for _, row := range p {
		fewer, atMost = fewer+row[spare+1], atMost+row[spare+1]+row[spare]
	}
	return fewer, atMost
}

// poisson draws a Poisson variable.
func (h *history) poisson(mean float64) (n int) {
	if mean > 100 { // the normal distribution is close enough, and much faster
		return int(mean + math.Sqrt(mean)*h.rand.NormFloat64() + 0.5)
	}
	for t := h.rand.ExpFloat64(); t < mean; t += h.rand.ExpFloat64() {
		n++
	}
	return n
}
