package mon

import (
	"fmt"
	"time"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
)

// monRemoval is the removal of a monitor that waits until all OSDs have the newest list of monitors.
type monRemoval struct {
	asker
	args  args
	until time.Duration // when it fails
}

// removalWait is how long the removal of a monitor waits until all OSDs have the newest list of monitors. OSDs send beacons
// more often than this, and a client waits longer than this for an answer.
const removalWait = 2 * time.Second

// withOldMonmap returns the OSDs that respond and do not have the newest list of monitors. Just after the start of a leader,
// these are all OSDs that have not sent it a beacon yet.
func withOldMonmap(v *soft.View) []osdmap.OSDID {
	var list []osdmap.OSDID
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if s.Up && s.Beacon.Mons < v.MonmapVersion && !v.Now.After(v.LastContact(s)+soft.ContactLifetime) {
			list = append(list, id)
		}
	}
	return list
}

// delayRemoval makes a removal wait if an OSD does not have the newest list of monitors. It reports whether the removal waits.
// An OSD that knows only removed monitors could not find the cluster any more.
func (l *leader) delayRemoval(a asker, args args) bool {
	if args.isTrue("force") || len(withOldMonmap(l.view())) == 0 {
		return false
	}
	l.removals = append(l.removals, monRemoval{a, args, l.c.now.Mono + removalWait})
	return true
}

// retryRemovals carries out the removals that no longer have to wait.
func (l *leader) retryRemovals() {
	list := l.removals
	l.removals = nil
	for _, r := range list {
		switch unaware := withOldMonmap(l.view()); {
		case len(unaware) == 0:
			monRemove(l, r.asker, r.args)
		case l.c.now.After(r.until):
			l.c.fail(r.asker, commandError(r.args.cmd, fmt.Errorf("%v does not know all remaining monitors yet; repeat the command in a moment, or add --force: then you may have to restart that osd", unaware[0])))
		default:
			l.removals = append(l.removals, r)
		}
	}
}
