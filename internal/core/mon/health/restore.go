package health

import (
	"fmt"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/restoremark"
	"zeph/pkg/status"
)

// checkRestores finds the pools that zeph backup restore has marked. The monitors cannot tell whether it still runs.
func checkRestores(v *softstate.View) *check {
	c := &check{
		Code: "POOL_RESTORE_UNFINISHED", Severity: status.Warn,
		Why: "objects may be missing, and until a restore has reached its end, backups leave its pools out",
		Next: []advice{
			run("zeph pool ls"),
			say("unless the restore is still running, repeat its command, with an intact copy if the generation " +
				"is corrupt"),
			say("or keep the pools as they are").run("zeph backup abandon"),
		},
	}
	var d details
	for p := range v.Map.Pools() {
		mark, ok := restoremark.Parse(p.Application)
		if !ok {
			continue
		}
		state := "has not finished"
		if mark.Failed {
			state = "has ended without some objects"
		}
		c.Summary = fmt.Sprintf("the restore of pool %s %s", p.Name, state)
		if mark.Waits {
			state += ", and S3 gateways wait for it"
		}
		d.add("pool %s: the restore of the generation with the id %s %s", p.Name, mark.Generation, state)
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools are not completely restored", d.all)
	}
	return c
}
