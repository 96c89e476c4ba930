package health

import (
	"fmt"
	"strings"

	"zeph/internal/shell"
	"zeph/pkg/mon/soft"
	"zeph/pkg/units"
)

// snapAdvice returns advice on freeing the space held by snapshots, for each pool that has snapshots.
func snapAdvice(v *soft.View) (next []string) {
	const most = 3
	for p := range v.Map.Pools() {
		if snaps := v.Map.Snaps(p.ID); len(snaps) > 0 && len(next) < most {
			u, oldest := v.PoolUse(&p), shell.Quote(snaps[0].Name)
			if strings.HasPrefix(snaps[0].Name, "-") {
				oldest = "-- " + oldest
			}
			next = append(next, fmt.Sprintf("deleting objects that are in a snapshot frees no space; snapshots keep %s in pool %s, "+
				"and this removes the oldest: zeph snap rm %s %s",
				units.SizeText(u.InSnapshots()), p.Name, shell.Quote(p.Name), oldest))
		}
	}
	return next
}
