package mon

import (
	"slices"
	"strings"

	"zeph/pkg/osdmap"
)

// RecoveredKeys describes the keys that a recovery takes from a backup or from the monitor's directory.
type RecoveredKeys struct {
	// Time is the time of a backup's state. For a directory it is the time of the newest key, because the directory
	// may itself have been recovered from a backup.
	Time     osdmap.UnixMilli `json:"time_ms"`
	Unknown  []osdmap.OSDID   `json:"unknown_osds,omitempty"`  // OSDs that are locked out
	Outdated []osdmap.OSDID   `json:"outdated_osds,omitempty"` // the part of Unknown that has an old key to remove first
}

// Keys describes the keys that Recover would use, given the monitor's own state. It returns nil if there are none.
func (r *Recovery) Keys(own *State) *RecoveredKeys {
	s := own
	if r.Backup != nil {
		s = r.Backup
	}
	if s == nil || s.auth == nil {
		return nil
	}
	k := &RecoveredKeys{Time: s.time}
	if r.Backup == nil {
		k.Time = 0
		for _, e := range s.auth.Entities {
			k.Time = max(k.Time, e.Changed)
		}
	}
	k.Time = s.leads().dateOf(k.Time)
	if r.OSDs == nil {
		return k
	}
	for id, o := range r.OSDs.Map().OSDs() {
		if o.Destroyed || o.Store.IsZero() || !s.isMissingKey(id, o.Store, r.OSDs) {
			continue
		}
		k.Unknown = append(k.Unknown, id)
		if s.auth.entity(id.String()) != nil {
			k.Outdated = append(k.Outdated, id)
		}
	}
	return k
}

// isMissingKey reports whether the state is missing the key of an OSD's store. If the key was not read, it assumes that
// every new store has registered a new key, provided that the cluster's OSDs have keys at all.
func (s *State) isMissingKey(id osdmap.OSDID, store osdmap.UUID, from *Rebuilt) bool {
	if key, ok := from.keys[store]; ok {
		e := s.auth.entity(id.String())
		return e == nil || e.Public != key
	}
	isOSD := func(e authEntity) bool { return strings.HasPrefix(e.Name, "osd.") }
	osdsHaveKeys := slices.ContainsFunc(s.auth.Entities, isOSD)
	if s.m == nil || !osdsHaveKeys {
		return false
	}
	was, _ := s.m.OSD(id)
	return was.Store != store
}
