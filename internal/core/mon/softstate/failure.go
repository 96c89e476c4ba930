package softstate

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Report is one OSD's report that it cannot reach another.
type Report struct {
	From       osdmap.OSDID // the OSD that sent the report
	GID        wire.GID     // the sender's incarnation
	Reason     wire.Reason
	Class      wire.Class    // the traffic class that is blocked, if Reason is wire.Blocked
	Since      time.Duration // when the other OSD became unreachable
	RepeatedAt time.Duration // when the reporter last sent this report
}

// Failure stores a failure report, or removes a withdrawn one. It returns true if a report was stored.
func (s *State) Failure(m *osdmap.Map, now time.Duration, f *wire.Failure) bool {
	if !IsUp(m, f.OSD, f.GID) || !IsUp(m, f.Target, f.TargetGID) {
		return false // ignore reports by or about an incarnation that is not up (protocol 15.2)
	}
	o := s.OSD(f.Target)
	i, found := slices.BinarySearchFunc(o.Reports, f.OSD, func(r *Report, id osdmap.OSDID) int { return cmp.Compare(r.From, id) })
	if f.Withdraw {
		if found {
			o.Reports = slices.Delete(o.Reports, i, i+1)
		}
		return false
	}
	r := &Report{f.OSD, f.GID, f.Reason, f.Class, now - time.Duration(f.For)*time.Millisecond, now}
	if found {
		o.Reports[i] = r
	} else {
		o.Reports = slices.Insert(o.Reports, i, r)
	}
	return true
}

// DescribeReason describes why an OSD was reported.
func DescribeReason(r wire.Reason, c wire.Class) string {
	if r == wire.Blocked {
		return "replies to pings, but receives no traffic of class " + c.String()
	}
	return r.String()
}
