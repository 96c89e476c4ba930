package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
)

// snapAdvice returns advice on freeing the space held by snapshots, for each pool that has snapshots.
func snapAdvice(v *softstate.View) (next []advice) {
	const most = 3
	for p := range v.Map.Pools() {
		if snaps := v.Map.Snaps(p.ID); len(snaps) > 0 && len(next) < most {
			u := v.PoolUse(&p)
			next = append(next, say("deleting objects that are in a snapshot frees no space; snapshots keep %s in pool %s, "+
				"and this removes the oldest", units.SizeText(u.InSnapshots()), p.Name).
				run("zeph snap rm %s", snapArguments(p.Name, snaps[0].Name)))
		}
	}
	return next
}
