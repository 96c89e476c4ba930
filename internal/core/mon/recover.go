package mon

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/pkg/osdmap"
)

// recoveryGap is the amount by which disaster recovery advances epochs, versions and pool ids. The lost monitors may
// have committed more than was recovered, and OSDs or clients may have seen those commits. They never accept an older
// map or monitor list, and must not find an id reused. The gap does not show that nothing was lost; see confirm.go.
const recoveryGap = 1000

// versionGap is the same for the state's version. At ten changes a second, using it up would take thirteen years.
const versionGap = 1 << 32

// Recovery describes how a cluster continues after losing most or all of its monitors: with a single monitor,
// permanently excluding the others.
type Recovery struct {
	Mon     Mon              // the sole remaining monitor, which may be a new one
	Without []string         // member ids of the monitors to exclude; see MemberID
	Time    osdmap.UnixMilli // the current time
	OSDs    *Rebuilt         // maps and settings from OSDs; if nil, the monitor's own are used
	Backup  *State           // if not nil, replaces the monitor's own state
	Auth    *Auth            // if not nil, supplies the first entities to a state that has no auth database
}

// Recover returns the state after a recovery. s is the monitor's own state, which is empty for a new monitor.
func Recover(s core.State, r *Recovery) (core.State, error) {
	next := *s.(*State)
	if r.Backup != nil {
		next = *r.Backup
	}
	next.version++
	next.time = max(next.time+1, r.Time) // creation times tell the new epochs from the lost ones
	for _, id := range r.Without {
		if !slices.Contains(next.excluded, id) && id != MemberID(r.Mon.Name, r.Mon.Store) {
			next.excluded = append(slices.Clip(next.excluded), id)
		}
	}
	text := fmt.Sprintf("mon.%s was recovered and is now the only monitor", r.Mon.Name)
	above, pool := next.Epoch(), next.poolIDAfter(next.m)
	unconfirmed := cmp.Or(next.unconfirmed(), next.Epoch()) // the newest epoch that OSDs are known to have been given
	if o := r.OSDs; o != nil {
		common := min(next.Epoch(), o.Epoch)
		diverged := next.unconfirmed() != 0 || next.differsAt(common, o.maps.identityAt(common))
		if next.useMaps(o) {
			unconfirmed = 0
		}
		unconfirmed = max(unconfirmed, o.Seen)
		if len(o.Missing) == 0 {
			unconfirmed = 0
		}
		next.useSettings(o, diverged)
		// OSDs that still contradict the state show that again.
		next.config = slices.DeleteFunc(slices.Clone(next.config), func(e configEdit) bool { return e.Who == aheadTarget })
		next.mons = []Mon{r.Mon}
		next.monsVersion = max(next.monsVersion, o.monmap)
		above = max(above, o.Seen)
		text = fmt.Sprintf("mon.%s was recovered from OSDs, with the maps up to epoch %d", r.Mon.Name, o.Epoch)
	}
	if r.Backup != nil {
		text += ", with the keys and cluster log from a backup"
		next.mons = []Mon{r.Mon}
	}
	if next.auth == nil && r.Auth != nil { // without a database, the monitor would admit everyone until it had created one
		next.auth = next.auth.edited(r.Auth.firstEdit("mon."+r.Mon.Name), next.version, next.time)
	}
	next.monsVersion += recoveryGap
	if next.m != nil {
		next.record(unconfirmedKey, uint32(unconfirmed))
		if unconfirmed != 0 {
			next.record(recoveredAtKey, uint32(next.Epoch()))
		}
		next.record(firstPoolKey, uint32(max(pool, next.poolIDAfter(next.m))+recoveryGap))
		next.configVersion += recoveryGap
	}
	next.time = next.nextModified(r.Time, recoverySpread)
	next.redate(r.Time)
	above += recoveryGap
	// A recovery without OSDs may turn out to be stale. The recovery from OSDs that corrects it must then reach a
	// higher epoch even in a new directory, because clients have taken the stale maps.
	if r.OSDs == nil {
		above -= recoveryGap / 2
	}
	if err := next.skipTo(above); err != nil {
		return nil, err
	}
	if next.auth != nil {
		// Tickets carry the version, so later revocations must outrank those of every lost history. Two recoveries from
		// one backup start from the same version, but OSDs follow the second only if it has a higher epoch.
		next.version = max(next.version+versionGap, uint64(next.Epoch())*versionGap)
	}
	if err := next.addLine(wireLine{Epoch: next.Epoch(), Level: "warn", Who: "mon." + r.Mon.Name, Text: text, Channel: "cluster"}); err != nil {
		return nil, err
	}
	next.trimLines()
	return &next, nil
}

// skipTo advances the map to the given epoch by appending one empty change per epoch. OSDs apply these changes one by
// one, which leaves no gap in their past intervals (protocol 3.4).
func (s *State) skipTo(to osdmap.Epoch) error {
	for s.m != nil && s.m.Epoch() < to {
		c := s.m.Next(s.time)
		b, err := c.Encode()
		if err != nil {
			return err
		}
		if s.m, err = s.m.Apply(c); err != nil {
			return err
		}
		s.changes = s.changes.appended(b)
		s.digests = s.digests.appended(s.digestAt(c.Base)) // an empty change preserves the digest
	}
	return nil
}

// useMaps adopts the OSDs' maps, unless the monitor's own history already includes them. It reports whether it did.
func (s *State) useMaps(o *Rebuilt) bool {
	h := o.maps
	if s.includes(h.newest) {
		return false
	}
	times := list[osdmap.UnixMilli]{}
	var digests []uint64
	if base := h.base.Epoch(); s.digestAt(base) != 0 && !s.differsAt(base, identityOf(h.base)) {
		times = s.timesBefore(base)
		digests = s.digests.slice()[:uint64(base)-s.digests.start]
	}
	s.base, s.m, s.changes, s.trimmed = h.base, h.newest, listOf(uint64(h.base.Epoch())+1, h.changes), times
	s.digests = s.computeDigests(digests)
	s.time = max(s.time, h.newest.Modified()+1)
	return true
}

// includes reports whether a map is part of the monitor's history, as far as that can be determined.
func (s *State) includes(m *osdmap.Map) bool {
	if own, ok := s.MapAt(m.Epoch()); ok {
		return sameMap(own, m)
	}
	if s.differsAt(m.Epoch(), identityOf(m)) {
		return false
	}
	if s.digestAt(m.Epoch()) != 0 {
		return true
	}
	return s.Epoch() > m.Epoch() && mapsync.CheckDescent(m, s.base) == nil
}

// useSettings adopts the OSDs' settings, unless the monitor's own are newer. If the histories may have diverged,
// their versions cannot be compared.
func (s *State) useSettings(o *Rebuilt, diverged bool) {
	if o.settings == nil {
		return
	}
	ownAreNewer := o.settings.Version < s.configVersion && !diverged
	if ownAreNewer {
		return
	}
	s.config = nil
	for _, e := range o.settings.Set {
		s.config = append(s.config, configEdit{Who: e.Who, Name: e.Name, Value: e.Value})
	}
	// A mute's end is in the lost state's time, which OSDs do not know, and which a wrong clock may have put years ahead.
	s.config = slices.DeleteFunc(s.config, isTimedMute)
	slices.SortFunc(s.config, compareConfig)
	s.configVersion = max(s.configVersion, o.settings.Version)
}

// Excludes reports whether disaster recovery has permanently excluded a monitor, given its member id. Without the
// exclusion, lost monitors that come back could form a second cluster.
func (s *State) Excludes(member string) bool { return slices.Contains(s.excluded, member) }
