package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// checkMismatch finds the PGs whose backfill keeps ending with the wrong number of objects (protocol 10.20).
func checkMismatch(v *softstate.View, pgs []pgWithState) *check {
	var d details
	var next []advice
	n := 0
	for _, one := range pgs {
		p := v.PGs[one.pg]
		if p == nil || p.Mismatch == (wire.CountMismatch{}) {
			continue
		}
		m := p.Mismatch
		n++
		d.add("pg %v: backfill leaves %v with %s, but the primary has %d",
			one.pg, m.OSD, units.CountText(int(m.Target), "object"), m.Primary)
		if next == nil {
			next = []advice{
				run("zeph pg query %v", one.pg),
				say("if the disk of %v is faulty, use another OSD", m.OSD).
					run("zeph osd out %d", int32(m.OSD)),
				say("otherwise report the bug, and upgrade the OSDs; a restart repeats the backfill at once"),
			}
		}
	}
	if n == 0 {
		return nil
	}
	return &check{
		Code: "PG_BACKFILL_MISMATCH", Severity: status.Warn, Count: n, Detail: d.list(), Next: next,
		Summary: "the backfill of " + units.CountText(n, "PG") + " ends with the wrong number of objects",
		Why: "a recount and a second pass did not help, which points to a faulty disk or a bug in Zeph. The old " +
			"replicas are kept and stay in use, and the backfill is repeated at least once an hour",
	}
}
