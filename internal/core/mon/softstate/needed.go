package softstate

import (
	"fmt"
	"maps"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Need is how much the PGs depend on an OSD that is down.
type Need uint8

// The degrees of need.
const (
	NotNeeded Need = iota // the OSDs that are up have all its data
	MayHold               // it may hold data that no other OSD has, so "osd replace" requires --force
	Awaited               // PGs or unfound objects wait for it until it starts or is marked lost
)

// Needs returns the need for each OSD that is down, omitting the OSDs that are not needed. It also omits the ones that
// are locked out, because nobody should be advised to give up their disks.
func (v *View) Needs() map[osdmap.OSDID]Need {
	var down []osdmap.OSDID
	for id, o := range v.Map.OSDs() {
		if !o.Up && !o.Destroyed && !o.Store.IsZero() && !v.IsLockedOut(id) {
			down = append(down, id)
		}
	}
	if len(down) == 0 {
		return nil
	}
	needs := make(map[osdmap.OSDID]Need)
	for _, id := range down {
		if len(v.OrphansOf(id)) > 0 {
			needs[id] = MayHold
		}
	}
	for pool := range v.Map.Pools() {
		for seed := range pool.PGNum {
			pg := osdmap.PGID{Pool: pool.ID, Seed: seed}
			if r := v.RiskOf(&pool, pg); r.Why == "" || r.Brief {
				continue
			}
			p, stale := v.PGs[pg], status.HasState(v.PGState(pg), "stale")
			for _, id := range down {
				switch o, _ := v.Map.OSD(id); {
				case p == nil: // no OSD is left to say who served the PG
					needs[id] = max(needs[id], MayHold)
				case !stale && slices.Contains(p.Blocked, id) && o.LostAt <= o.UpFrom:
					needs[id] = Awaited
				case slices.Contains(p.Acting, id), o.DownAt > p.Clean && !status.HasState(p.State, "clean"):
					needs[id] = max(needs[id], MayHold)
				}
			}
		}
	}
	return needs
}

// WithNeed returns the OSDs that have exactly this need, in ascending order.
func WithNeed(needs map[osdmap.OSDID]Need, n Need) []osdmap.OSDID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(needs)), func(id osdmap.OSDID) bool { return needs[id] != n })
}

// IfFailed returns what to do if the disks of OSDs with this need have failed, or "" if they are not needed. Health,
// status and "osd replace" all give this advice.
func (n Need) IfFailed(ids ...osdmap.OSDID) string {
	disk, it, has := "the disk of "+status.OSDNames(ids)+" has", "it", "has"
	if len(ids) > 1 {
		disk, it, has = "the disks of "+status.OSDNames(ids)+" have", "they", "have"
	}
	switch n {
	case Awaited:
		return fmt.Sprintf("if %s failed, give up the writes that only %s %s: %s", disk, it, has, n.GiveUpCommand(ids...))
	case MayHold:
		return fmt.Sprintf("if %s failed, give up the data that only %s %s: %s", disk, it, has, n.GiveUpCommand(ids...))
	}
	return ""
}

// GiveUpCommand returns the command with which IfFailed ends.
func (n Need) GiveUpCommand(ids ...osdmap.OSDID) string {
	list := ""
	for _, id := range ids {
		list += fmt.Sprintf("%d ", int32(id))
	}
	switch n {
	case Awaited:
		return "zeph osd lost " + list + "--yes"
	case MayHold:
		return "zeph osd replace " + list + "--yes --force"
	}
	return ""
}
