package mapsync

import (
	"errors"
	"fmt"

	"zeph/pkg/osdmap"
)

// CheckDescent returns an error if no sequence of changes can lead from old to the later map next. It is the fallback
// for when the changes and their creation times are gone, and a nil result is no proof that next descends from old.
func CheckDescent(old, next *osdmap.Map) error {
	switch {
	case next.Created() != old.Created() || next.Modified() < old.Modified():
		return errors.New("its timestamps do not fit")
	case next.PoolMax() < old.PoolMax():
		return fmt.Errorf("it never had pool %d", old.PoolMax())
	case old.Requires()&^next.Requires() != 0:
		return fmt.Errorf("it does not require %v", old.Requires()&^next.Requires())
	}
	for p := range next.Pools() {
		if p.ID > old.PoolMax() && p.Created > old.Epoch() {
			continue
		}
		if was, ok := old.Pool(p.ID); !ok || was.Created != p.Created || was.PGNum > p.PGNum {
			return fmt.Errorf("its pool %d is a different pool", p.ID)
		}
		for _, s := range next.Snaps(p.ID) {
			if s.ID <= old.Epoch() && !old.HasSnap(p.ID, s.ID) {
				return fmt.Errorf("it still has snapshot %q of pool %d", s.Name, p.ID)
			}
		}
	}
	for id, o := range next.OSDs() {
		if o.GID == 0 || o.UpFrom > old.Epoch() {
			continue
		}
		if was, _ := old.OSD(id); was.GID != o.GID || was.UpThru > o.UpThru {
			return fmt.Errorf("it has an earlier state of %v", id)
		}
	}
	return nil
}
