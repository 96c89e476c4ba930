package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// splitLockedOut separates the OSDs whose keys the monitors do not know from the others.
func splitLockedOut(v *softstate.View, ids []osdmap.OSDID) (locked, others []osdmap.OSDID) {
	for _, id := range ids {
		if v.IsLockedOut(id) {
			locked = append(locked, id)
		} else {
			others = append(others, id)
		}
	}
	return locked, others
}

func lockedOutWhy(locked []osdmap.OSDID) string {
	return "the monitors do not know the keys of " + status.OSDNames(locked) +
		", probably because they were recovered from an older state; that does not affect the data on those disks"
}

// lockedOutAdvice returns the steps with which OSDs register new keys. It returns nil if there are no such OSDs.
func lockedOutAdvice(v *softstate.View, locked []osdmap.OSDID) (next []advice) {
	if len(locked) == 0 {
		return nil
	}
	locked = locked[:min(len(locked), maxDetails)]
	for _, id := range locked {
		if v.HasOtherKey(id) {
			next = append(next, say("remove the outdated key").run("zeph auth rm %v --yes", id))
		}
	}
	return append(next, say("register new keys for %s: delete the file keyring from the OSD's directory, and restart it "+
		"with the client.bootstrap-osd keyring next to its cluster file", status.OSDNames(locked)))
}
