package health

import (
	"fmt"
	"path"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func checkUnfound(v *softstate.View, pgs []pgWithState, mayName func(pool string) bool) *check {
	c := &check{
		Code: "OBJECT_UNFOUND", Severity: status.Err,
		Why: "no reachable OSD has the newest version of these objects, so operations on them block",
	}
	total, first := uint64(0), osdmap.PGID{}
	corrupt, othersMayHave := uint64(0), mayReturn(v)
	var d details
	for _, one := range pgs {
		pool, pg := one.pool, one.pg
		if p := v.PGs[pg]; p != nil && p.Unfound > 0 {
			if d.all == 0 {
				first = pg
			}
			total += p.Unfound
			corrupt += min(p.Unfound, p.Unreadable.Corrupt)
			othersMayHave = othersMayHave || len(p.Blocked) > 0
			d.add("pg %v of %s: %s%s", pg, pool.Name, units.CountText(int(p.Unfound), "unfound object"),
				unreadableText(pool, p, mayName))
		}
	}
	if total == 0 {
		return nil
	}
	c.Count = int(total)
	c.Summary, c.Detail = fmt.Sprintf("%s unfound, in %s", units.CountText(int(total), "object"), units.CountText(d.all, "PG")), d.list()
	c.Next = []advice{run("zeph pg unfound list %v", first)}
	if len(v.Down) > 0 && othersMayHave {
		c.Next = append(c.Next, startDown(v, ", because one of them may have the objects"))
		c.Next = append(c.Next, ifFailed(v, softstate.Awaited)...) // the PG gives up no object while it waits for an OSD
	}
	pool, _ := v.Map.Pool(first.Pool)
	if pool.K > 0 {
		c.Why = fmt.Sprintf("the reachable OSDs have fewer than the %d shards that reads of these objects need, "+
			"so operations on them block", pool.K)
	}
	switch {
	case corrupt == total:
		c.Why = whyCorrupt(corrupt, othersMayHave)
	case corrupt > 0:
		c.Why += "; " + whyCorrupt(corrupt, othersMayHave)
	}
	areLost := corrupt == total && !othersMayHave
	if areLost && pool.K == 0 { // before the advice to remove an object, which would remove those too
		c.Why += ", or an OSD has an older version"
		c.Next = append(c.Next, say("go back to older versions, if any exist").run("zeph pg unfound revert %v", first))
	}
	c.Next = append(c.Next, adviseOnLost(v, pgs, mayName, func(p *softstate.PG) bool { return p.Unfound > 0 })...)
	if areLost {
		c.Next = append(c.Next,
			say("or delete all of the PG's unfound objects, with their attributes and omaps").
				run("zeph pg unfound delete %v", first))
		return c
	}
	if pool.K > 0 {
		c.Next = append(c.Next,
			say("if they are permanently lost, delete them").run("zeph pg unfound delete %v", first))
		return c
	}
	c.Next = append(c.Next,
		say("if they are permanently lost, revert to their previous versions").
			run("zeph pg unfound revert %v", first),
		say("or delete them").run("zeph pg unfound delete %v", first))
	return c
}

func checkCorrupt(v *softstate.View, pgs []pgWithState, mayName func(pool string) bool) *check {
	c := &check{
		Code: "PG_DAMAGED", Severity: status.Err,
		Why: "a scrub found replicas that are corrupt or differ; reads stay correct as long as one replica is intact",
	}
	total, first := uint64(0), osdmap.PGID{}
	corrupt := uint64(0)
	var repairable []osdmap.PGID
	var d details
	for _, one := range pgs {
		pool, pg, state := one.pool, one.pg, one.state
		p := v.PGs[pg]
		if p == nil || (p.PGStat.Damaged == 0 && !status.HasState(state, "inconsistent")) {
			continue
		}
		if d.all == 0 {
			first = pg
		}
		total += p.PGStat.Damaged
		corrupt += p.Unreadable.Corrupt
		if p.PGStat.Damaged > p.Unreadable.Corrupt {
			repairable = append(repairable, pg)
		}
		text := units.CountText(int(p.PGStat.Damaged), "inconsistent object")
		if p.Unreadable.Corrupt > 0 {
			text += unreadableText(pool, p, mayName)
		}
		d.add("pg %v of %s is %s: %s", pg, pool.Name, state, text)
	}
	if d.all == 0 {
		return nil
	}
	c.Count = int(total)
	c.Summary, c.Detail = fmt.Sprintf("%s inconsistent, in %s", units.CountText(int(total), "object"), units.CountText(d.all, "PG")), d.list()
	c.Next = []advice{
		run("zeph pg list-inconsistent %v", first),
		say("repair the corrupt replicas from an intact one").run("zeph pg repair %v", first),
	}
	if pool, _ := v.Map.Pool(first.Pool); pool.K > 0 {
		c.Why = fmt.Sprintf("a scrub found shards that are corrupt or do not match their parity; "+
			"an object can be rebuilt from %d intact shards", pool.K)
		c.Next[1] = say("rebuild the corrupt shards from the others").run("zeph pg repair %v", first)
	}
	if corrupt > 0 {
		c.Why = whyCorrupt(corrupt, mayReturn(v))
		c.Next = c.Next[:1]
		if mayReturn(v) {
			c.Next = append(c.Next, startDown(v, ", because one of them may have the objects"))
		}
		lost := adviseOnLost(v, pgs, mayName, func(p *softstate.PG) bool { return p.PGStat.Damaged > 0 })
		c.Next = append(c.Next, lost...)
		if len(repairable) > 0 || len(lost) == 0 {
			c.Next = append(c.Next,
				say("repair the objects that still have intact data").
					run("zeph pg repair %v", append(repairable, first)[0]))
		}
		c.Next = append(c.Next, say("docs/operate/recover.md explains how to replace lost objects from a backup"))
	}
	return c
}

// unreadableText returns a suffix for a PG's detail line that names an unreadable object, if the primary reports one.
func unreadableText(pool *osdmap.Pool, p *softstate.PG, mayName func(pool string) bool) string {
	u := &p.Unreadable
	name := "an object"
	switch {
	case u.Object != "" && mayName(pool.Name):
		name = userObjectOf(pool, u).String()
	case u.Corrupt == 0:
		return ""
	}
	if u.Clone {
		name = "a snapshot of " + name
	}
	if u.Corrupt > 1 {
		name += fmt.Sprintf(" and %d more", u.Corrupt-1)
	}
	switch {
	case u.Corrupt > 0 && pool.K > 0:
		return "; too many shards of " + name + " are corrupt"
	case u.Corrupt > 0:
		return "; every reachable replica of " + name + " is corrupt"
	case p.Unfound > 1:
		return ", such as " + name
	}
	return ", " + name
}

// objectPath returns an object's name with its pool and namespace.
func objectPath(pool *osdmap.Pool, namespace, name string) string {
	return path.Join(pool.Name, printable(namespace)) + "/" + printable(name)
}

// whyCorrupt explains what it means that objects have too few intact replicas or shards.
func whyCorrupt(objects uint64, othersMayHave bool) string {
	why := "the running OSDs have only corrupt data for " + units.CountText(int(objects), "object") + ", so reads fail"
	if othersMayHave {
		return why + "; an OSD that is down or unreachable may have intact data"
	}
	return why + "; that data is lost, unless you have a backup"
}

// mayReturn reports whether an OSD is down that may still have its data.
func mayReturn(v *softstate.View) bool {
	for id := range v.Down {
		if o, _ := v.Map.OSD(id); !o.Destroyed {
			return true
		}
	}
	return false
}
