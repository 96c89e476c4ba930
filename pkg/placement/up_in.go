package placement

import (
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// ImagineBoot returns the map after the given OSDs have started. As with the monitors, an OSD that was marked out
// automatically gets its weight back, and any other keeps its weight.
func ImagineBoot(m *osdmap.Map, ids []osdmap.OSDID) (*osdmap.Map, error) {
	return applyChange(m, func(c *osdmap.Change) {
		for _, id := range ids {
			boot := osdmap.OSDChange{Up: upIn(m, id).Up}
			if o, _ := m.OSD(id); o.OldWeight != 0 {
				boot.Weight = &o.OldWeight
			}
			c.OSDs[id] = boot
		}
	})
}

// upIn returns the change that creates an OSD if necessary, and marks it up and in. The OSD keeps the store UUID
// recorded in the map, or is given a placeholder UUID if there is none. It is also assigned a new gid, as if it had
// restarted.
func upIn(m *osdmap.Map, id osdmap.OSDID) osdmap.OSDChange {
	one := crush.One
	change := osdmap.OSDChange{Create: !m.Exists(id), Weight: &one}
	if m.IsUp(id) {
		return change
	}
	old, _ := m.OSD(id)
	change.Up = &osdmap.Boot{GID: old.GID + 1, Store: old.Store, Addrs: old.Addrs}
	if change.Up.GID == 0 {
		change.Up.GID = 1
	}
	if change.Up.Store == (osdmap.UUID{}) {
		change.Up.Store = osdmap.UUID{0: 1, 13: byte(id >> 16), 14: byte(id >> 8), 15: byte(id)}
	}
	return change
}

// AllUpIn returns the map as it would be if every OSD below max_osd existed and were up and in. Devices without a CRUSH
// weight get weight 1. "osdmaptool --mark-up-in" does the same.
func AllUpIn(m *osdmap.Map) (*osdmap.Map, error) {
	weighted := m.Crush()
	if weighted != nil {
		for id, held := range weighted.Holds() {
			if !held || id >= m.MaxOSD() || deviceWeight(weighted, crush.ItemID(id)) > 0 {
				continue
			}
			var err error
			if weighted, err = weighted.Reweight(crush.ItemID(id), crush.One); err != nil {
				return nil, err
			}
		}
	}
	return applyChange(m, func(c *osdmap.Change) {
		if weighted != m.Crush() {
			c.Crush = weighted
		}
		for id := range osdmap.OSDID(m.MaxOSD()) {
			c.OSDs[id] = upIn(m, id)
		}
	})
}

// InUp returns the map as it would be if every OSD that is marked in were also up. Weights are unchanged.
func InUp(m *osdmap.Map) (*osdmap.Map, error) {
	down := make(map[osdmap.OSDID]osdmap.OSDChange)
	for id := range m.OSDs() {
		if m.IsIn(id) && m.IsDown(id) {
			change := upIn(m, id)
			change.Weight = nil
			down[id] = change
		}
	}
	if len(down) == 0 {
		return m, nil
	}
	return applyChange(m, func(c *osdmap.Change) { c.OSDs = down })
}

// deviceWeight returns the weight of a device in its bucket, or 0 if no bucket contains it.
func deviceWeight(m *crush.Map, id crush.ItemID) crush.Weight {
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			if it.ID == id && !m.Buckets[i].IsShadow() {
				return it.Weight
			}
		}
	}
	return 0
}
