package balance

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// A nested rule, such as one that puts two shards on each of three hosts, lets no single shard move to a fourth host.
// The replicas in one bucket can only leave it together.

// companionEffort is about how many ordinary candidates could be examined in the time that checking the rule takes here.
const companionEffort = 4

// shift is the move of one replica.
type shift struct{ from, to *osd }

// companions returns the other moves without which the rule forbids moving a PG's replica. It returns nil if that move
// is legal alone, or if no other moves make it so. choose picks their targets.
func (s *search) companions(p *pg, from, to *osd, choose func(*pg, func(*osd) bool) *osd) []shift {
	r, at := p.pool.rule, p.position(from)
	if !r.isNested || slices.Contains(p.osds, to.id) {
		return nil
	}
	s.effort += companionEffort
	mapping := slices.Clone(p.osds)
	mapping[at] = to.id
	t := r.takeAt(at)
	if t == nil || t.Path(from.id) == nil || t.Path(to.id) == nil || r.Allows(mapping) {
		return nil
	}
	level := 0
	for t.Path(from.id)[level] == t.Path(to.id)[level] {
		level++
	}
	isIn := func(bucket crush.ItemID, id osdmap.OSDID) bool {
		return t.Path(id) != nil && t.Path(id)[level] == bucket
	}
	oldBucket, newBucket := t.Path(from.id)[level], t.Path(to.id)[level]

	var along []shift
	for i, id := range t.Part(mapping) {
		if isIn(oldBucket, id) {
			along = append(along, shift{from: s.osd(id)})
			mapping[t.First+i] = osdmap.NoOSD
		}
	}
	if len(along) == 0 || !r.Allows(mapping) {
		return nil
	}
	s.effort += len(s.byFill) / 8 // for the searches below, which mostly just compare buckets
	for i := range along {
		at := p.position(along[i].from)
		along[i].to = choose(p, func(o *osd) bool {
			mapping[at] = o.id
			return isIn(newBucket, o.id) && s.osdmap.IsUp(o.id) && s.hasRoom(o, p) && r.Allows(mapping)
		})
		if along[i].to == nil {
			return nil
		}
	}
	return along
}

// firstTarget returns the first OSD that is accepted, or nil. It starts with the OSDs that have the PG's data or are
// CRUSH's choice, if they stay within their limit, and continues with the emptiest.
func (s *search) firstTarget(p *pg, accepts func(*osd) bool) *osd {
	for _, id := range slices.Concat(p.acting, p.raw) {
		if o := s.osd(id); o != nil && o.load+p.load() <= o.limit && accepts(o) {
			return o
		}
	}
	if i := slices.IndexFunc(s.byFill, accepts); i >= 0 {
		return s.byFill[i]
	}
	return nil
}

// mappingAfter returns a PG's mapping after a candidate. Like the result of cluster.moved, it is valid until the next call.
func (s *search) mappingAfter(from *osd, c *candidate) []osdmap.OSDID {
	mapping := s.moved(c.pg, c.pg.position(from), c.to.id)
	for _, other := range c.along {
		mapping[slices.Index(mapping, other.from.id)] = other.to.id
		c.pg.settle(mapping)
	}
	return mapping
}

// improvesTogether reports whether a candidate that is an improvement by itself remains one with its companions.
func (c *candidate) improvesTogether(from *osd) bool {
	if len(c.along) == 0 {
		return true
	}
	change := make(loadChange)
	change.move(c.pg, from, c.to)
	for _, other := range c.along {
		change.move(c.pg, other.from, other.to)
	}
	return change.compareFills() < 0
}

// cancelTogether cancels the pending moves of replicas that leave a bucket together, wherever that makes the OSDs more
// even. A chain cannot do that, because each of its hops must be legal alone.
func (r *redirector) cancelTogether() {
	for _, pool := range r.pools {
		if !pool.rule.isNested || !pool.hasPending || r.opt.PendingOnly {
			continue
		}
		for i := range pool.pgs {
			p := &pool.pgs[i]
			from, c := r.wayBack(p)
			if from == nil {
				continue
			}
			m := r.setItems(p, r.mappingAfter(from, &c))
			if m == nil {
				return
			}
			m.Reason = "cancels backfills that go together, to move less data"
			r.plan.Redirects, r.progress = true, true
			r.saved += int64(1+len(c.along)) * int64(p.bytes)
			slices.SortFunc(r.byFill, compareFill)
		}
	}
}

// wayBack returns such a move from an OSD that does not have a PG's data to one that does, or a nil OSD.
func (r *redirector) wayBack(p *pg) (*osd, candidate) {
	r.effort++
	if !p.movable() || p.missing(p.acting) < 2 {
		return nil, candidate{}
	}
	isPending := func(o *osd) bool { return o != nil && o.group != nil && !slices.Contains(p.acting, o.id) }
	holder := func(p *pg, accepts func(*osd) bool) *osd {
		for _, id := range p.acting {
			o := r.osd(id)
			if o != nil && o.group != nil && r.osdmap.IsUp(id) && !slices.Contains(p.osds, id) && accepts(o) {
				return o
			}
		}
		return nil
	}
	for _, id := range p.osds {
		from, c := r.osd(id), candidate{pg: p}
		isWayBack := func(to *osd) bool {
			c.to, c.along = to, r.companions(p, from, to, holder)
			allPending := !slices.ContainsFunc(c.along, func(other shift) bool { return !isPending(other.from) })
			return len(c.along) > 0 && allPending && r.isPossible(from, &c)
		}
		if isPending(from) && holder(p, isWayBack) != nil {
			return from, c
		}
	}
	return nil, candidate{}
}
