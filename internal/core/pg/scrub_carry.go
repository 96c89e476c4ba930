package pg

// An operator's scrub starts over in the next interval if this OSD is still the primary (12.3). No message passes the
// request on to another primary, so in that case the OSD and the monitors log that it was dropped.

// stop keeps an operator's request when the interval or round ends.
func (s *scrubber) stop() {
	switch {
	case s.byOperator:
		s.carriedScrub = new(s.scrubKind)
	case s.postponed != nil && s.postponed.byOperator:
		s.carriedScrub = s.postponed
	}
}

// resumeCarried requests the scrub that an earlier interval has left. It waits for peering, which may reveal the need
// for a more urgent one.
func (s *scrubber) resumeCarried() {
	if s.peering.isActive() {
		s.request(*s.carriedScrub)
		s.carriedScrub = nil
	}
}

// dropCarriedScrub is called when another OSD becomes the primary.
func (pg *PG) dropCarriedScrub() {
	if pg.carriedScrub != nil {
		pg.host.logWarn("pg dropped a requested scrub, because its primary has changed; request it again")
		pg.carriedScrub = nil
	}
}
