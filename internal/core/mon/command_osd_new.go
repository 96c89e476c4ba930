package mon

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// reservedFor is the name of the per-OSD setting that holds the store UUID passed to "osd new". The setting exists only
// until the OSD's first boot, when the UUID is recorded in the osdmap.
const reservedFor = "reserved_for_store"

// osdNew creates an OSD with the given id, or with the lowest free id. Repeating the command with the same store UUID
// returns the same id, so a caller that retries after an interruption does not leak an id.
func osdNew(_ *view, d *draft, a args) (outcome, error) {
	id := d.freeID()
	if text := a.text("id"); text != "" {
		var ok bool
		if id, ok = osdNumbered(text); !ok {
			return outcome{}, fmt.Errorf("osd %q: expected an id such as 3 or osd.3", text)
		}
	}
	var store osdmap.UUID
	if text := a.text("store"); text != "" {
		var err error
		if store, err = osdmap.ParseUUID(text); err != nil {
			return outcome{}, fmt.Errorf("store: %w", err)
		}
	}
	if err := d.checkRetired(store); err != nil {
		return outcome{}, err
	}
	if owner, ok := d.osdWithStore(store); ok {
		if a.text("id") != "" && id != owner {
			return outcome{}, wire.Exists.Errorf("store %v belongs to %v", store, owner)
		}
		return outcome{text: fmt.Sprintf("%v has this store", owner), value: &status.OSDNew{ID: owner}, unchanged: true}, nil
	}
	switch o, exists := d.m.OSD(id); {
	case o.Up:
		return outcome{}, wire.Exists.Errorf("%s", d.idInUse(id))
	case exists && !o.Destroyed && o.GID != 0:
		return outcome{}, wire.Exists.Errorf("%v exists, with store %v; %s", id, o.Store, d.adviseReplace(id))
	case exists:
		return outcome{text: fmt.Sprintf("%v has no store yet", id), value: &status.OSDNew{ID: id}, unchanged: true}, nil
	}
	if !store.IsZero() {
		d.config = append(slices.Clip(d.config), configEdit{Who: id.String(), Name: reservedFor, Value: store.String()})
	}
	err := d.edit(func(c *osdmap.Change) {
		c.OSDs[id] = osdmap.OSDChange{Create: true}
		if int(id) >= d.m.MaxOSD() {
			n := int32(id) + 1
			c.MaxOSD = &n
		}
	})
	return outcome{text: fmt.Sprintf("%v was created", id), value: &status.OSDNew{ID: id}}, err
}

// osdWithStore returns the OSD that has booted with the given store, or whose id is reserved for it.
func (d *draft) osdWithStore(store osdmap.UUID) (osdmap.OSDID, bool) {
	if store.IsZero() {
		return 0, false
	}
	for id, o := range d.m.OSDs() {
		if o.Store == store {
			return id, true
		}
	}
	for _, e := range d.st.editConfig(d.config) {
		if e.Name != reservedFor || e.Value != store.String() {
			continue
		}
		// Check that the OSD has never booted, because older releases left the reservation in the state.
		id, _ := osdNamed(e.Who)
		if o, exists := d.m.OSD(id); exists && o.UpFrom == 0 {
			return id, true
		}
	}
	return 0, false
}

// endReservation removes the setting that reserves an OSD id for a particular store.
func (d *draft) endReservation(id osdmap.OSDID) {
	if d.st.setFor(reservedFor, id.String()) != "" {
		d.config = append(slices.Clip(d.config), configEdit{Who: id.String(), Name: reservedFor, Remove: true})
	}
}
