package softstate

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Clients report OSDs that are up in the map but unreachable. OSDs cannot detect these failures themselves, because
// traffic between OSDs uses different ports and possibly a different network. Clients are not trusted: their reports
// never mark an OSD down, the addresses shown come from the map, and the number of stored reports is limited.

// CutOff is a client's report that it cannot reach an OSD.
type CutOff struct {
	By    wire.GID // the client's incarnation
	OSD   osdmap.OSDID
	GID   wire.GID
	Since time.Duration // when the OSD became unreachable
	At    time.Duration // when the client last sent this report
}

const (
	cutOffFor  = 12 * time.Second // report lifetime; clients resend every 5 s, so this tolerates one lost report
	maxCutOffs = 1000             // maximum number of stored reports; more are ignored
)

// CutOff stores a client's report.
func (s *State) CutOff(m *osdmap.Map, now core.Time, by wire.GID, r *wire.CutOff) {
	if !IsUp(m, r.OSD, r.GID) {
		return // the client's map is stale, which it will see from the epoch in the reply
	}
	s.CutOffs = slices.DeleteFunc(s.CutOffs, func(o CutOff) bool { return o.IsVoid(m, now) })
	report := CutOff{By: by, OSD: r.OSD, GID: r.GID, Since: now.Mono - time.Duration(r.For)*time.Millisecond, At: now.Mono}
	i := slices.IndexFunc(s.CutOffs, func(o CutOff) bool { return o.By == report.By && o.OSD == report.OSD })
	switch {
	case i >= 0:
		s.CutOffs[i] = report
	case len(s.CutOffs) < maxCutOffs:
		s.CutOffs = append(s.CutOffs, report)
	}
}

// IsVoid reports whether r has expired or refers to an OSD incarnation that is no longer up.
func (r *CutOff) IsVoid(m *osdmap.Map, now core.Time) bool {
	return now.After(r.At+cutOffFor) || !IsUp(m, r.OSD, r.GID)
}
