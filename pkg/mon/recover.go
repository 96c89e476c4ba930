package mon

import (
	"fmt"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
)

// recoveryGap is the amount by which disaster recovery advances epochs and versions. The lost monitors may have
// committed more than was recovered, and OSDs or clients may have seen those commits. OSDs and clients never accept an
// older map or monitor list, so the recovered versions must be higher than any that they may hold.
const recoveryGap = 1000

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
	next.time = max(next.time, r.Time)
	for _, id := range r.Without {
		if !slices.Contains(next.excluded, id) && id != MemberID(r.Mon.Name, r.Mon.Store) {
			next.excluded = append(slices.Clip(next.excluded), id)
		}
	}
	text := fmt.Sprintf("mon.%s was recovered and is now the only monitor", r.Mon.Name)
	above := next.Epoch()
	if o := r.OSDs; o != nil {
		next.useMaps(o)
		next.useSettings(o)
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
	if next.auth != nil {
		next.version += recoveryGap // OSDs may have seen newer ticket versions
	}
	// If a backup is the only source, leave the epoch unchanged. The backup may be stale, and the monitors can detect
	// that only by seeing that OSDs hold later epochs; advancing the epoch would hide it.
	if r.Backup == nil || r.OSDs != nil {
		if err := next.skipTo(above + recoveryGap); err != nil {
			return nil, err
		}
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
	}
	return nil
}

// useMaps adopts the OSDs' maps, unless the monitor's own history already includes them.
func (s *State) useMaps(o *Rebuilt) {
	h := o.maps
	if s.Epoch() >= o.Epoch {
		if m, ok := s.MapAt(o.Epoch); !ok || sameMap(m, h.newest) {
			return
		}
	}
	s.base, s.m, s.changes = h.base, h.newest, listOf(uint64(h.base.Epoch())+1, h.changes)
}

// useSettings adopts the OSDs' settings, unless the monitor's own are newer.
func (s *State) useSettings(o *Rebuilt) {
	if o.settings == nil || o.settings.Version < s.configVersion {
		return
	}
	s.config = nil
	for _, e := range o.settings.Set {
		s.config = append(s.config, configEdit{Who: e.Who, Name: e.Name, Value: e.Value})
	}
	slices.SortFunc(s.config, compareConfig)
	s.configVersion = o.settings.Version + 1
}

// Excludes reports whether disaster recovery has permanently excluded a monitor, given its member id. Without the
// exclusion, lost monitors that come back could form a second cluster.
func (s *State) Excludes(member string) bool { return slices.Contains(s.excluded, member) }
