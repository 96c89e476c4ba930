package health

import (
	"fmt"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/status"
)

// withRejected adds the objects that an OSD rejects as malformed (protocol 10.12) to the result of checkCorrupt, which
// may be nil. Names and reasons, which may quote keys, are included only for pools that mayName accepts.
func withRejected(c *check, v *softstate.View, pgs []pgWithState, mayName func(pool string) bool) *check {
	var d details
	var query advice
	total, first := 0, ""
	for _, one := range pgs {
		p := v.PGs[one.pg]
		if p == nil || p.Rejected.Count == 0 {
			continue
		}
		r, what, why := p.Rejected, "an object in pool "+one.pool.Name, ""
		if mayName(one.pool.Name) {
			what, why = "object "+objectPath(one.pool, r.Namespace, r.Object), ": "+printable(r.Why)
		}
		total += int(r.Count)
		if first == "" {
			first, query = what, run("zeph pg query %v", one.pg)
		}
		d.add("pg %v: %s cannot be copied to %v%s", one.pg, what, r.OSD, why)
	}
	if total == 0 {
		return c
	}
	summary := first + " cannot be copied"
	if total > 1 {
		summary = fmt.Sprintf("%s cannot be copied, such as %s", units.CountText(total, "object"), first)
	}
	if c == nil {
		c = &check{
			Code: "PG_DAMAGED", Severity: status.Err, Summary: summary, Next: []advice{query},
			Why: "an OSD rejects these objects as malformed, because of a bug in Zeph. They are " +
				"missing a replica, and writes to them fail",
		}
	} else {
		c.Summary += "; " + summary
	}
	c.Count, c.Detail = c.Count+total, append(c.Detail, d.list()...)
	c.Next = append(c.Next, say("upgrade all OSDs to the same release"),
		say("if that does not help, save and remove the objects that cannot be copied, and report the error"))
	return c
}
