package mon

import (
	"slices"
	"strings"
	"testing"

	"zeph/internal/run/guarded"
)

// TestEveryChangeIsClassified makes the author of a new command decide whether front ends send it under the guard.
func TestEveryChangeIsClassified(t *testing.T) {
	t.Parallel()
	unguarded := strings.Split(""+
		// These always need --yes. The OSD commands also need the OSD to be down, and check its data themselves.
		"pool rm,crush set,osd lost,osd destroy,osd purge,osd replace,osd retire,osd dismiss,"+
		// These take no working OSD from a pool and no access from an administrator.
		"pool quota,pool rename,osd in,osd down,osd new,osd enroll,osd primary-affinity,osd upmap,osd set-group,"+
		"osd unset-group,osd erasure-code-profile set,osd erasure-code-profile rm,crush rule create-replicated,"+
		"crush rule create-erasure,crush rule rm,auth get,auth get-or-create,auth rotate,auth trust,config set,"+
		"config rm,flag set,flag unset,health mute,health unmute,features enable,snap create,snap rm,balancer on,"+
		"balancer off,balancer mode,crush rm,crush tries,backup record,backup copy set", ",")
	for name, c := range commands {
		if c.change != nil && guarded.Covers(name) == slices.Contains(unguarded, name) {
			t.Errorf("%s: list it either in package guarded, or here", name)
		}
	}
}
