package pg

import (
	"cmp"
	"time"

	"zeph/pkg/wire"
)

// A scrub's stamp also tells replicas which result is the newer one, so it never decreases. After a clock has been
// ahead, the stamps therefore stay ahead, and each is stored with its lead over the scrub's date (12.5).

const (
	// leastLead is the smallest lead that is recorded, in milliseconds. The clocks of two primaries always differ a bit.
	leastLead = 60_000

	// farAhead is how far in the future a scrub must be dated before its real date counts as unknown.
	farAhead = 24 * time.Hour
)

// scrubDates returns the dates of the last scrub and the last deep scrub, or 0 if there was none.
func scrubDates(info *wire.PGInfo) (light, deep uint64) {
	return info.Scrubbed - min(info.Scrubbed, info.ScrubLead), info.DeepScrubbed - min(info.DeepScrubbed, info.DeepLead)
}

// stampScrub records that a scrub has just ended.
func (c *localReplica) stampScrub(deep bool) {
	info, now := &c.info, uint64(max(c.now.Wall, 1))
	info.Scrubbed, info.ScrubLead = max(now, info.Scrubbed+1), 0
	if lead := info.Scrubbed - now; lead >= leastLead {
		info.ScrubLead = lead
	}
	if deep {
		info.DeepScrubbed, info.DeepLead = info.Scrubbed, info.ScrubLead
	}
}

// noteBorn dates a PG that has yet to be deep-scrubbed, so that restarts cannot put its first scrubs off forever.
func (c *localReplica) noteBorn() {
	if c.info.Born == 0 && c.info.DeepScrubbed == 0 {
		c.info.Born = uint64(max(c.now.Wall, 0))
	}
}

// mergeScrubs merges in another replica's scrub history. Stamps that releases up to 0.5 stored have no leads.
func (c *localReplica) mergeScrubs(theirs *wire.PGInfo) {
	info := &c.info
	switch {
	case theirs.Scrubbed > info.Scrubbed:
		info.Scrubbed, info.ScrubLead, info.Inconsistent = theirs.Scrubbed, theirs.ScrubLead, theirs.Inconsistent
	case theirs.Scrubbed == info.Scrubbed:
		info.ScrubLead = max(info.ScrubLead, theirs.ScrubLead)
	}
	switch {
	case theirs.DeepScrubbed > info.DeepScrubbed:
		info.DeepScrubbed, info.DeepLead = theirs.DeepScrubbed, theirs.DeepLead
	case theirs.DeepScrubbed == info.DeepScrubbed:
		info.DeepLead = max(info.DeepLead, theirs.DeepLead)
	}
	if theirs.Born != 0 {
		info.Born = min(cmp.Or(info.Born, theirs.Born), theirs.Born)
	}
}

// isOverdue reports whether, by this OSD's wall clock, the last scrub is older than the limit or of unknown age. Its
// date is 0 if there was none.
func (s *scrubber) isOverdue(date uint64, limit time.Duration) bool {
	since := cmp.Or(date, s.own.info.Born)
	age := int64(s.now.Wall) - int64(since)
	return since != 0 && (age > limit.Milliseconds() || age < -farAhead.Milliseconds())
}
