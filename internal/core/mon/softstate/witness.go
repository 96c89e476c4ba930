package softstate

import (
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// witnessPatience is how long recovered monitors wait for the remaining OSDs after the last one has responded.
const witnessPatience = 10 * time.Second

// NoteWitness records that an OSD has no map from after a recovery's starting point. The epoch of an empty store is 0.
func (s *State) NoteWitness(id osdmap.OSDID, epoch osdmap.Epoch, now time.Duration) {
	if o := s.OSD(id); epoch > 0 && !o.witness {
		o.witness, s.witnessAt = true, now
	}
	s.witnessAt = max(s.witnessAt, 1)
}

// Witnesses returns the OSDs that may have received epochs which a recovery has lost. It splits them into the ones that
// have shown that they did not, and the rest.
func (v *View) Witnesses() (heard, silent []osdmap.OSDID) {
	for id, o := range v.Map.OSDs() {
		leftBefore := !o.Up && o.Weight == 0 && o.DownAt <= v.Unconfirmed
		switch {
		case o.GID == 0 || v.IsGivenUp(id) || leftBefore:
		case v.OSD(id).witness:
			heard = append(heard, id)
		default:
			silent = append(silent, id)
		}
	}
	return heard, silent
}

// IsMissingWitness reports whether recovered monitors have waited for an OSD for witnessPatience without any sign of it.
func (v *View) IsMissingWitness(id osdmap.OSDID) bool {
	s := v.OSD(id)
	return v.Unconfirmed != 0 && !s.witness && s.BeaconAt == 0 && v.Ahead[id] == 0 && v.Now.After(v.Since+witnessPatience)
}

// Doubt explains why the monitors may have lost recent changes, or returns "" if nothing suggests that.
func (v *View) Doubt() string {
	if v.HasLostEpochs() {
		return v.OutdatedSummary() + "; see zeph health detail"
	}
	if v.Unconfirmed == 0 {
		return ""
	}
	awaited := "an OSD to start"
	if _, silent := v.Witnesses(); len(silent) > 0 {
		awaited = status.OSDNames(silent)
	}
	return "the monitors' recovery is unconfirmed, so they may have lost recent changes: " +
		"they are waiting for " + awaited + "; see zeph health detail"
}

// AwaitsWitnesses reports whether a recovery is unconfirmed, and any OSD is known that can confirm it. Otherwise the
// operator must be able to add one.
func (v *View) AwaitsWitnesses() bool {
	if v.Unconfirmed == 0 {
		return false
	}
	_, silent := v.Witnesses()
	return len(silent) > 0 || v.witnessAt != 0
}

// MayConfirm reports whether the OSDs have confirmed a recovery (protocol 14.12). The disaster that took the monitors
// often took OSDs too, so after witnessPatience, a majority of them is enough.
func (v *View) MayConfirm() bool {
	if v.Unconfirmed == 0 || v.witnessAt == 0 || v.HasLostEpochs() {
		return false
	}
	heard, silent := v.Witnesses()
	majoritySuffices := len(heard) > len(silent) && v.Now.After(v.witnessAt+witnessPatience)
	return len(silent) == 0 || majoritySuffices
}
