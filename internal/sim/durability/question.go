package durability

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"
)

// span is the period that a question is about.
type span int

const (
	wholeYear   span = iota // is there a casualty in the next year?
	anyMoment               // is there one at a random moment?
	afterOutage             // is there one right after a power failure?
)

// question asks for the probability of a casualty.
type question struct {
	*history
	span  span
	kinds []Cause // of the units that can fail, ascending
	asIs  bool    // the moment is now, rather than after the cluster has healed; unused for a whole year
	// byBytes asks for the expected share of the pool's data that is lost. That is a sum over the groups, so each
	// sample looks at only one.
	byBytes bool

	all    lottery // the units
	byData lottery // the groups
}

// lottery picks numbers in proportion to their weights.
type lottery struct {
	ids  []int32
	sums []float64 // of the weights up to and including each id
}

func (l *lottery) add(id int32, weight float64) {
	if weight > 0 {
		l.ids, l.sums = append(l.ids, id), append(l.sums, l.total()+weight)
	}
}

func (l *lottery) total() float64 {
	if len(l.sums) == 0 {
		return 0
	}
	return l.sums[len(l.sums)-1]
}

func (l *lottery) pick(r *rand.Rand) int32 {
	return l.ids[sort.SearchFloat64s(l.sums, r.Float64()*l.total())]
}

// wait returns the time until the next event, if the weights are rates.
func (l *lottery) wait(r *rand.Rand) float64 {
	if l.total() == 0 {
		return math.Inf(1)
	}
	return r.ExpFloat64() / l.total()
}

// stratum is a class of patterns with similar scores. Strata are sampled separately, so that a cause with many
// patterns per loss, such as a rack that takes a thousand PGs with it, cannot crowd out the others.
type stratum struct {
	kind    Cause   // the largest kind of unit in the pattern
	sector  bool    // the pattern leaves k shards, one of which is flawed
	early   bool    // the shards that are missing now count
	horizon float64 // the latest time of the trigger
	groups  lottery
}

func (s *stratum) cause() Cause {
	switch {
	case s.early && s.horizon > 0:
		return Degraded
	case s.sector:
		return SectorError
	}
	return s.kind
}

// strata returns the strata that have any patterns. It also prepares the question for sampling.
func (q *question) strata() (all []*stratum) {
	for id, u := range q.units {
		switch {
		case !slices.Contains(q.kinds, u.kind):
		case q.span == wholeYear:
			q.all.add(int32(id), u.rate)
		case q.span == anyMoment:
			// A unit is down for the share x/(1+x) of the time, which is the chance of an event at the rate ln(1+x).
			q.all.add(int32(id), math.Log1p(u.rate*u.window))
		}
	}
	q.fewest = math.MaxInt
	for i, g := range q.groups {
		q.fewest = min(q.fewest, g.intact-q.keep)
		if q.byBytes {
			q.byData.add(int32(i), g.bytes*g.count)
		}
	}
	if !q.sectors {
		q.fewest++
	}
	periods := []stratum{{early: q.asIs}}
	if q.span == wholeYear {
		periods = []stratum{{horizon: 1}, {early: true, horizon: min(q.healed, 1)}}
	}
	p := patterns{question: q}
	for _, period := range periods {
		for _, kind := range q.kinds {
			for _, sector := range []bool{false, true} {
				s := &stratum{kind: kind, sector: sector, early: period.early, horizon: period.horizon}
				for i := range q.groups {
					if stake := q.stake(s, &q.groups[i]); stake > 0 {
						s.groups.add(int32(i), stake*p.prepare(s, &q.groups[i]))
					}
				}
				if s.groups.total() > 0 {
					all = append(all, s)
				}
			}
		}
	}
	return all
}

// stake returns the factor by which a group's patterns count in a stratum.
func (q *question) stake(s *stratum, g *group) float64 {
	switch {
	case s.sector && (!q.sectors || s.kind.isTemporary()),
		q.span == wholeYear && s.early && !g.isDegraded(),
		q.span == wholeYear && !s.early && g.isDegraded() && q.healed >= 1:
		return 0
	case q.byBytes && s.sector:
		return g.count * min(g.flaws*q.ObjectSize, g.bytes) / q.bytes
	case q.byBytes:
		return g.count * g.bytes / q.bytes
	case s.sector:
		return g.count * g.flawChance()
	}
	return g.count
}

// planted returns the score of one sample with a planted pattern.
func (q *question) planted(s *stratum, p *patterns) float64 {
	i := s.groups.pick(q.rand)
	g := &q.groups[i]
	p.prepare(s, g)
	picked := p.pick()
	q.advance(math.Inf(1))
	replay := q.replayMoment
	if q.span == wholeYear {
		replay = q.replayYear
	}
	weight := replay(s, g, &picked)
	if weight == 0 {
		return 0
	}
	if left, _ := q.count(g); left > q.keep || (left == q.keep) != s.sector || !q.isShort(g, s.sector) {
		return 0
	}
	if q.byBytes {
		return weight
	}
	others, _ := q.casualties(i, math.MaxInt)
	return weight / float64(1+others)
}

// shards returns how many shards a group has in the stratum's period, if nothing fails.
func (s *stratum) shards(g *group) int {
	if s.early {
		return g.intact
	}
	return len(g.osds)
}

// replayYear runs a random year with a pattern in it, up to the trigger. It returns the weight of the sample, or 0
// unless nothing was lost before, and the pattern is all that has happened to the group.
func (q *question) replayYear(s *stratum, g *group, p *pattern) float64 {
	end := q.rand.Float64() * s.horizon
	if !s.early && g.isDegraded() && end < q.healed {
		return 0 // an early stratum counts this case
	}
	last := len(p.units) - 1
	events, weight := q.schedule(g, s.shards(g), p, p.units[:last], s.horizon)
	if events = append(events, hit{unit: p.units[last]}); weight == 0 || end+events[0].at < 0 {
		return 0
	}
	units := q.unitsFor(g)
	next := units.wait(q.rand)
	for i, e := range events {
		for ; next < end+e.at; next += units.wait(q.rand) {
			if lost, _ := q.step(units.pick(q.rand), next, g); lost {
				return 0
			}
		}
		if !q.apply(e.unit, end+e.at, p) {
			return 0
		}
		if i < last {
			if lost, _ := q.isLoss(g); lost {
				return 0
			}
		}
	}
	if !q.isOwnedBy(g, p.units) {
		return 0
	}
	return weight
}

// replayMoment sets up a random moment at which a pattern's units are down. It returns the weight of the sample, or 0
// if other units affect the group.
func (q *question) replayMoment(s *stratum, g *group, p *pattern) float64 {
	events, weight := []hit{{unit: q.power}}, 1.0
	if q.span == anyMoment {
		if events, weight = q.schedule(g, s.shards(g), p, p.units, math.Inf(1)); weight == 0 {
			return 0
		}
	}
	for _, e := range events {
		q.begin(e.unit, e.at)
	}
	q.randomMoment()
	if _, taken := q.count(g); taken > 0 {
		return 0
	}
	for _, u := range p.units {
		q.strike(u, p)
	}
	return weight
}

// randomMoment takes each unit down with the probability that it is down at a random moment.
func (q *question) randomMoment() {
	q.now, q.early, q.recent, q.latest = 0, q.asIs, 0, none
	for t := q.all.wait(q.rand); t < 1; t += q.all.wait(q.rand) {
		q.work += eventWork
		if u := q.all.pick(q.rand); q.begin(u, -q.units[u].window*q.rand.Float64()) {
			q.strike(u, &pattern{})
		}
	}
}

// plain returns whether an ordinary random sample has a casualty, and its cause.
func (q *question) plain() (lost bool, cause Cause) {
	q.advance(math.Inf(1))
	if q.span != wholeYear {
		q.randomMoment()
		if q.span == afterOutage {
			q.begin(q.power, 0)
			q.strike(q.power, &pattern{})
		}
		return q.isLoss(nil)
	}
	var g *group
	if q.byBytes {
		g = &q.groups[q.byData.pick(q.rand)]
	}
	units := q.unitsFor(g)
	for t := units.wait(q.rand); t < 1 && !lost; t += units.wait(q.rand) {
		lost, cause = q.step(units.pick(q.rand), t, g)
	}
	return lost, cause
}

// unitsFor returns the units that matter to a sample about group g.
func (q *question) unitsFor(g *group) *lottery {
	if !q.byBytes {
		return &q.all
	}
	own := &lottery{}
	own.add(q.power, q.units[q.power].rate)
	for _, kind := range q.kinds {
		for i := 0; i < len(g.osds) && kind != PowerFailure; i++ {
			if u := q.unitOf[kind][g.osds[i]]; u != none && !slices.Contains(own.ids, u) {
				own.add(u, q.units[u].rate)
			}
		}
	}
	return own
}

// step applies an ordinary failure, and reports whether it causes a loss.
func (q *question) step(u int32, t float64, g *group) (bool, Cause) {
	if !q.apply(u, t, &pattern{}) {
		return false, 0
	}
	return q.isLoss(g)
}

// isLoss reports whether the latest event has caused a loss that matters to a sample about group g.
func (q *question) isLoss(g *group) (bool, Cause) {
	if q.span == wholeYear && q.units[q.latest].kind.isTemporary() {
		return false, 0
	}
	if q.byBytes {
		left, taken := q.count(g)
		return taken > 0 && left < q.keep && q.isShort(g, false), 0
	}
	n, cause := q.casualties(none, 1)
	return n > 0, cause
}
