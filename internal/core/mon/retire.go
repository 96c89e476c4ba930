package mon

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// retiredTarget is the pseudo-daemon whose settings record retired stores, which must not boot again. Each setting is
// named after a store's UUID.
const retiredTarget = "retired"

// osdRetire is like osdPurge, but also bars the OSDs' stores from booting. An OSD that has only been purged rejoins the
// cluster when it restarts, so a removed host would receive data again after its next reboot.
func osdRetire(v *view, d *draft, a args) (outcome, error) {
	ids, _ := a.osds(d.m) // the error is ignored here because osdPurge reports it
	for _, id := range ids {
		if o, _ := d.m.OSD(id); !o.Store.IsZero() {
			d.config = append(slices.Clip(d.config), configEdit{Who: retiredTarget, Name: o.Store.String(), Value: id.String()})
		}
	}
	return osdPurge(v, d, a)
}

// checkRetired returns an error if a store has been retired.
func (d *draft) checkRetired(store osdmap.UUID) *wire.Error {
	osd := d.st.setFor(store.String(), retiredTarget)
	for _, e := range d.config {
		if e.Who == retiredTarget && e.Name == store.String() {
			osd = e.Value
		}
	}
	if osd == "" {
		return nil
	}
	return wire.WrongStore.Errorf("%s was removed from the cluster with zeph host rm; "+
		"disable its daemon, or erase its data directory to add it as a new OSD", osd)
}
