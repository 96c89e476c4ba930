package softstate

import "zeph/pkg/wire"

// openScrub is a scrub that a primary has reported, and that is not known to have ended. The zero value means none.
type openScrub struct {
	verb     string // the command that requests it
	previous uint64 // date of the last complete scrub
}

// after returns the scrub that is open after a report.
func (s openScrub) after(n *wire.PGStat) openScrub {
	isDeep, isRepair := hasAny(n.State, "deep"), hasAny(n.State, "repair")
	switch {
	case !hasAny(n.State, "active"):
		return s
	case !hasAny(n.State, "scrubbing"):
		return openScrub{}
	case isDeep && isRepair:
		return openScrub{"repair", n.Scrubbed}
	case isDeep:
		return openScrub{"deep-scrub", n.Scrubbed}
	case isRepair:
		return s // only the primary itself starts a light repair, and repeats it if necessary
	}
	return openScrub{"scrub", n.Scrubbed}
}

// DroppedScrub returns "scrub", "deep-scrub" or "repair" if the PG's next report shows that one has ended without a
// result, and otherwise "".
func (p *PG) DroppedScrub(n *wire.PGStat) string {
	if p.scrub.verb == "" || n.Interval < max(p.Interval, p.splitAt) {
		return ""
	}
	if p.scrub.after(n).verb != "" || n.Scrubbed != p.scrub.previous {
		return ""
	}
	return p.scrub.verb
}
