package softstate

import (
	"maps"
	"slices"
	"time"

	"zeph/pkg/osdmap"
)

// lockout is the latest request of an OSD that was rejected because the monitors do not know its key.
type lockout struct {
	at          time.Duration
	hasOtherKey bool // the monitors have another key for the OSD
}

// lockoutLifetime is how long a rejection counts. A running OSD repeats its request every second or two.
const lockoutLifetime = 10 * time.Second

// NoteUnknownKey records that an OSD has presented a key that the monitors do not know.
func (s *State) NoteUnknownKey(id osdmap.OSDID, hasOtherKey bool, now time.Duration) {
	if id >= 0 && int(id) < osdmap.MaxOSDs {
		s.lockouts[id] = lockout{now, hasOtherKey}
	}
}

// NoteKnownKey records that an OSD has authenticated.
func (s *State) NoteKnownKey(id osdmap.OSDID) { delete(s.lockouts, id) }

// IsLockedOut reports whether an OSD is running, but cannot join because the monitors do not know its key. That happens
// after they were recovered from an older state (protocol 14.23). A destroyed OSD is rightly rejected.
func (v *View) IsLockedOut(id osdmap.OSDID) bool {
	l, ok := v.lockouts[id]
	if !ok || v.Now.After(l.at+lockoutLifetime) {
		return false
	}
	if o, _ := v.Map.OSD(id); o.Destroyed {
		return false
	}
	beacon := v.OSD(id).BeaconAt
	return beacon == 0 || v.Now.After(beacon+ContactLifetime) // otherwise the rejected process is not the OSD
}

// LockedOut returns the OSDs that are locked out, in ascending order. They need not be in the map.
func (v *View) LockedOut() []osdmap.OSDID {
	all := slices.Sorted(maps.Keys(v.lockouts))
	return slices.DeleteFunc(all, func(id osdmap.OSDID) bool { return !v.IsLockedOut(id) })
}

// HasOtherKey reports whether the monitors have an old key for an OSD that is locked out.
func (v *View) HasOtherKey(id osdmap.OSDID) bool { return v.lockouts[id].hasOtherKey }

// waitReason returns why an OSD that is down has not booted although it is running, or "".
func (v *View) waitReason(id osdmap.OSDID) string {
	if v.IsLockedOut(id) {
		return "the monitors do not know its key, so it must register a new one"
	}
	return v.OSD(id).BootWaitReason(v.Now.Mono)
}
