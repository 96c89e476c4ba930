package health

import (
	"cmp"
	"fmt"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func checkScrubs(v *softstate.View, pgs []pgWithState) *check {
	c := &check{
		Code: "PG_NOT_SCRUBBED", Severity: status.Warn,
		Why: "their replicas have not been compared, so a missing or outdated object can go unnoticed",
	}
	return withOverdue(c, v, pgs, scrubKind{
		verb: "scrub", flag: osdmap.FlagNoScrub, poolFlag: osdmap.PoolNoScrub, limit: v.Settings.ScrubOverdue,
		last: func(p *softstate.PG) uint64 { return p.Scrubbed },
	})
}

func checkDeepScrubs(v *softstate.View, pgs []pgWithState) *check {
	c := &check{
		Code: "PG_NOT_DEEP_SCRUBBED", Severity: status.Warn,
		Why: "their replicas have not been read in full, so corruption can go unnoticed",
	}
	return withOverdue(c, v, pgs, scrubKind{
		verb: "deep-scrub", flag: osdmap.FlagNoDeepScrub, poolFlag: osdmap.PoolNoDeepScrub,
		limit: v.Settings.DeepScrubOverdue, last: func(p *softstate.PG) uint64 { return p.DeepScrub },
	})
}

// scrubKind holds what differs between light and deep scrubs.
type scrubKind struct {
	verb     string
	flag     osdmap.Flags
	poolFlag osdmap.PoolFlags
	limit    time.Duration // 0: never overdue
	last     func(*softstate.PG) uint64
}

// farAhead is how far in the future a scrub must be dated before its real date counts as unknown (protocol 12.5).
const farAhead = 24 * time.Hour

// withOverdue completes a check with the PGs whose scrubs are overdue, or returns nil if there are none.
func withOverdue(c *check, v *softstate.View, pgs []pgWithState, kind scrubKind) *check {
	if kind.limit == 0 {
		return nil
	}
	var d details
	var first pgWithState
	for _, one := range pgs {
		p := v.PGs[one.pg]
		if p == nil {
			continue
		}
		last := kind.last(p)
		since := cmp.Or(last, p.Born)
		age := time.Duration(clockOf(v, p)-osdmap.UnixMilli(since)) * time.Millisecond
		if since == 0 || (-farAhead <= age && age <= kind.limit) {
			continue
		}
		if d.all == 0 {
			first = one
		}
		if d.next() {
			d.lines = append(d.lines, overdueText(one, kind.verb, last, age))
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Summary = fmt.Sprintf("%s not been %sbed in time", aboutPGs(d.all, "has", "have"), kind.verb)
	c.Detail, c.Next = d.list(), []advice{run("zeph pg query %v", first.pg)}
	switch {
	case v.Map.Has(kind.flag):
		c.Next = append(c.Next, say("let scheduled scrubs run").run("zeph flag unset no%s", kind.verb))
	case first.pool.Flags&kind.poolFlag != 0:
		c.Next = append(c.Next,
			say("let scheduled scrubs run").
				run("zeph pool set %s no%s false", shellWord(first.pool.Name), kind.verb))
	case !status.HasState(first.state, "clean"):
		c.Next = append(c.Next, say("only clean PGs are scrubbed on schedule, so fix the other problems first"))
	default:
		c.Next = append(c.Next, say("if the scrubs do not catch up, allow more at a time with the setting osd_max_scrubs"))
	}
	c.Next = append(c.Next, say("to start one now").run("zeph pg %s %v", kind.verb, first.pg))
	return c
}

// clockOf returns the clock by which a PG's scrubs are scheduled, so that a wrong clock raises only OSD_CLOCK_SKEW.
func clockOf(v *softstate.View, p *softstate.PG) osdmap.UnixMilli {
	if s := v.OSDs[p.Primary]; s != nil && s.Up && s.Beacon.Clock != 0 {
		return s.Beacon.Clock
	}
	return v.Now.Wall
}

func overdueText(one pgWithState, verb string, last uint64, age time.Duration) string {
	switch {
	case last == 0:
		return fmt.Sprintf("pg %v has never been %sbed", one.pg, verb)
	case age < 0:
		return fmt.Sprintf("pg %v was last %sbed at an unknown time, by a clock that was ahead", one.pg, verb)
	}
	return fmt.Sprintf("pg %v was last %sbed %s ago", one.pg, verb, durationText(age))
}
