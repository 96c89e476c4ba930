package health

import (
	"fmt"

	"zeph/pkg/mon/soft"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// checkMismatch finds the PGs whose backfill keeps ending with the wrong number of objects (protocol 10.20).
func checkMismatch(v *soft.View, pgs []pgWithState) *status.Check {
	var d details
	var next []string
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
			next = []string{
				fmt.Sprintf("zeph pg query %v", one.pg),
				fmt.Sprintf("if the disk of %v is faulty, use another OSD: zeph osd out %d", m.OSD, int32(m.OSD)),
				"otherwise report the bug, and upgrade the OSDs; a restart repeats the backfill at once",
			}
		}
	}
	if n == 0 {
		return nil
	}
	return &status.Check{
		Code: "PG_BACKFILL_MISMATCH", Severity: status.Warn, Count: n, Detail: d.list(), Next: next,
		Summary: "the backfill of " + units.CountText(n, "PG") + " ends with the wrong number of objects",
		Why: "a recount and a second pass did not help, which points to a faulty disk or a bug in Zeph. The old " +
			"replicas are kept and stay in use, and the backfill is repeated at least once an hour",
	}
}
