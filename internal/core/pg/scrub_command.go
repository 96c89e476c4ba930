package pg

import (
	"fmt"
	"strings"

	"zeph/internal/core"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// handleCommand executes a scrub command: it either starts a scrub or lists the last scrub's findings.
func (s *scrubber) handleCommand(to core.Request, c *wire.Command) {
	switch c.Name {
	case "pg list-inconsistent":
		s.listInconsistent(to)
		return
	case "pg scrub", "pg deep-scrub", "pg repair":
	default:
		s.host.fail(to, wire.NoHandler.Errorf("unknown command %q", c.Name))
		return
	}
	if s.scheduled && s.step < scrubRepairing { // operator requests take priority
		s.interrupt()
	}
	if s.step != scrubIdle || s.requested || s.carriedScrub != nil {
		s.host.fail(to, wire.Denied.Errorf("pg %v is already being scrubbed", s.cfg.PG))
		return
	}
	s.request(scrubKind{deep: c.Name != "pg scrub", repair: c.Name == "pg repair", byOperator: true})
	s.host.replyJSON(to, fmt.Sprintf("pg %v: %s started", s.cfg.PG, strings.TrimPrefix(c.Name, "pg ")), struct{}{})
}

// listInconsistent replies with the inconsistent objects that the last scrub found.
func (s *scrubber) listInconsistent(to core.Request) {
	if s.learnSchedule().repeatDeep {
		s.host.fail(to, wire.Denied.Errorf("pg %v: an earlier primary found %s; "+
			"the next deep scrub will list them by name",
			s.cfg.PG, units.CountText(int(s.own.info.Inconsistent), "inconsistent object")))
		return
	}
	date, _ := scrubDates(&s.own.info)
	reply := status.Inconsistent{
		PG: s.cfg.PG.String(), ScrubMS: osdmap.UnixMilli(date), Objects: []status.InconsistentOne{},
	}
	for _, inc := range s.last.listed {
		reply.Objects = append(reply.Objects, inc.one())
	}
	reply.Unlisted = s.last.left - uint64(len(s.last.listed))
	s.host.replyJSON(to, "", reply)
}
