package soft

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Report is an OSD's message that it cannot reach another one.
type Report struct {
	From       osdmap.OSDID // the OSD that sent the report
	GID        wire.GID     // its run
	Reason     wire.Reason
	Class      wire.Class    // the class that is blocked, if Reason is wire.Blocked
	Since      time.Duration // when the other OSD became unreachable
	RepeatedAt time.Duration // when it last arrived
}

// Failure stores a failure report, or removes one that is withdrawn. It reports whether it has stored one.
func (s *State) Failure(m *osdmap.Map, now time.Duration, f *wire.Failure) bool {
	if !IsUp(m, f.OSD, f.GID) || !IsUp(m, f.Target, f.TargetGID) {
		return false // reports by or about a run that is not up are void (protocol 15.2)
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

// DescribeReason returns why an OSD is reported, for people.
func DescribeReason(r wire.Reason, c wire.Class) string {
	if r == wire.Blocked {
		return "answers pings, but receives nothing by class " + c.String()
	}
	return r.String()
}
