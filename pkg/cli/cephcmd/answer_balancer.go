package cephcmd

import (
	"time"

	"zeph/pkg/status"
)

// cephBalancer reports the balancer's state. Zeph's balancer has no stored plans.
var cephBalancer = &cephAnswer{plain: alwaysJSON, json: answerFrom("balancer status", func(b *status.Balancer) any {
	started := ""
	if b.PlannedMS != 0 {
		started = time.UnixMilli(int64(b.PlannedMS)).UTC().Format(time.ANSIC)
	}
	return object{
		"active": b.Active, "mode": b.Mode, "plans": []string{}, "last_optimize_started": started,
		"optimize_result": b.Reason, "no_optimization_needed": b.State == status.BalancerResting,
	}
})}
