package durability

import "slices"

// choice is one decision in building a pattern: whether a unit has failed, or whether a power failure took a host.
type choice struct {
	unit, host int32 // one of them is none
	shards     int   // of the group
	isAway     bool  // the shards only count if clients write to the group without them

	// The weights of the three outcomes: nothing happens, the unit is down, or its failure is the trigger.
	skip, down, trigger float64
}

// progress is what matters about the choices that have been made so far.
type progress struct {
	hosts     int // taken by the power failure
	shards    int // covered, up to the number needed
	away      int // covered by choices with isAway
	triggered int // 1 if the trigger has been chosen
}

// patterns describes all patterns of one group in one stratum, as the paths through a list of choices. A shard counts
// twice if both its disk and its host are chosen, so some patterns do not lose the group. Those simply score 0.
type patterns struct {
	*question
	choices []choice
	leading int       // the first choices are of the stratum's own kind, and at least one of them must be taken
	needed  int       // shards
	width   int       // number of values of progress.hosts
	spare   int       // the highest value of progress.away: with more shards away, a group accepts no writes
	weights []float64 // by choice and progress: the total weight of all ways to finish from there
}

// pattern is one set of failures.
type pattern struct {
	units       []int32 // the trigger, if any, is last
	hit, spared []int32 // the group's hosts, if one of the units is the power supply
}

// prepare lists the choices of a group, and returns the total weight of its patterns: their expected number.
func (p *patterns) prepare(s *stratum, g *group) float64 {
	osds := g.osds[:s.shards(g)]
	p.needed = len(osds) - p.keep + 1
	if s.sector {
		p.needed--
	}
	if p.needed < 1 {
		return 0
	}
	p.choices, p.width, p.spare = p.choices[:0], 1, 0
	if p.span == wholeYear && !s.sector && slices.ContainsFunc(p.kinds, func(kind Cause) bool { return kind <= s.kind && kind.isTemporary() }) {
		p.spare = max(0, len(osds)-p.pool.MinSize)
	}
	for _, kind := range slices.Backward(p.kinds) {
		if kind <= s.kind {
			p.addChoices(s, kind, osds)
		}
		if kind == s.kind {
			p.leading = len(p.choices)
		}
	}
	if s.kind == PowerFailure {
		c := p.choiceOf(s, p.power)
		c.skip = 0
		p.choices, p.width = append(p.choices, c), min(p.leading, p.powerHosts)+1
	}
	p.fill()
	return p.weights[p.index(0, p.start())]
}

// addChoices adds a choice for each unit of one kind that holds some of the OSDs.
func (p *patterns) addChoices(s *stratum, kind Cause, osds []int32) {
	first := len(p.choices)
	for _, osd := range osds {
		c := choice{unit: none, host: p.OSDs[osd].Host}
		if kind != PowerFailure {
			if p.unitOf[kind][osd] == none {
				continue
			}
			c = p.choiceOf(s, p.unitOf[kind][osd])
		}
		at := first
		for at < len(p.choices) && (p.choices[at].unit != c.unit || p.choices[at].host != c.host) {
			at++
		}
		if at == len(p.choices) {
			p.choices = append(p.choices, c)
		}
		p.choices[at].shards++
	}
}

func (p *patterns) choiceOf(s *stratum, id int32) choice {
	u, c := &p.units[id], choice{unit: id, host: none, skip: 1}
	switch p.span {
	case wholeYear:
		c.down, c.trigger = u.rate*min(u.window, s.horizon), u.rate*s.horizon
		if c.isAway = u.kind.isTemporary(); c.isAway {
			c.trigger = 0
		}
	case anyMoment:
		c.down = u.rate * u.window / (1 + u.rate*u.window)
	case afterOutage:
		c.down = 1
	}
	return c
}

// start returns the progress before the first choice. Only a question about a whole year needs a trigger.
func (p *patterns) start() progress {
	if p.span == wholeYear {
		return progress{}
	}
	return progress{triggered: 1}
}

func (p *patterns) index(i int, at progress) int {
	return (((i*p.width+at.hosts)*(p.needed+1)+at.shards)*(p.spare+1)+at.away)*2 + at.triggered
}

// The outcomes of a choice.
const (
	skipped = iota
	taken
	takenAsTrigger
)

// outcomes returns where each outcome of choice i leads, and the total weight of the patterns that go that way.
func (p *patterns) outcomes(i int, at progress) (next [3]progress, weight [3]float64) {
	c := &p.choices[i]
	weight = [3]float64{c.skip, c.down, c.trigger * float64(1-at.triggered)}
	shards, away := c.shards, at.away
	switch {
	case c.isAway && shards > p.spare:
		shards = 0
	case c.isAway:
		shards = min(shards, p.spare-away)
		away += shards
	}
	covered := min(at.shards+shards, p.needed)
	next = [3]progress{at, {at.hosts, covered, away, at.triggered}, {at.hosts, covered, away, 1}}
	if c.host != none { // hosts are drawn without replacement
		weight[taken] = min(1, float64(p.powerHosts-at.hosts)/float64(len(p.hosts)-i))
		weight[skipped] = 1 - weight[taken]
		next[taken].hosts++
	}
	for o := range weight {
		if i+1 == p.leading {
			next[o].hosts = 0
			if next[o].shards == 0 {
				weight[o] = 0
			}
		}
		if weight[o] > 0 {
			weight[o] *= p.weights[p.index(i+1, next[o])]
		}
	}
	return next, weight
}

// fill computes the weights, from the last choice to the first.
func (p *patterns) fill() {
	n := len(p.choices)
	size := p.index(n+1, progress{})
	p.weights = slices.Grow(p.weights[:0], size)[:size]
	clear(p.weights)
	if p.leading == 0 {
		return
	}
	for away := range p.spare + 1 {
		p.weights[p.index(n, progress{shards: p.needed, away: away, triggered: 1})] = 1
	}
	for i := n - 1; i >= 0; i-- {
		mostHosts := 0
		if i < p.leading {
			mostHosts = min(i, p.width-1)
		}
		for hosts := range mostHosts + 1 {
			for shards := range p.needed + 1 {
				for away := range min(shards, p.spare) + 1 {
					for triggered := p.start().triggered; triggered < 2; triggered++ {
						at := progress{hosts, shards, away, triggered}
						_, w := p.outcomes(i, at)
						p.weights[p.index(i, at)] = w[skipped] + w[taken] + w[takenAsTrigger]
					}
				}
			}
		}
	}
	p.work += 4 * size
}

// pick returns one of the prepared patterns, with a probability in proportion to its weight.
func (p *patterns) pick() (picked pattern) {
	at := p.start()
	var trigger []int32
	for i, c := range p.choices {
		next, w := p.outcomes(i, at)
		o, x := skipped, p.rand.Float64()*(w[skipped]+w[taken]+w[takenAsTrigger])
		for o < takenAsTrigger && x >= w[o] {
			x -= w[o]
			o++
		}
		for w[o] == 0 && o > skipped { // after a rounding error
			o--
		}
		at = next[o]
		switch {
		case c.host != none && o == taken:
			picked.hit = append(picked.hit, c.host)
		case c.host != none:
			picked.spared = append(picked.spared, c.host)
		case o == taken:
			picked.units = append(picked.units, c.unit)
		case o == takenAsTrigger:
			trigger = []int32{c.unit}
		}
	}
	picked.units = append(picked.units, trigger...)
	return picked
}
