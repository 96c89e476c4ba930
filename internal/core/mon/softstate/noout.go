package softstate

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// FlagGroups describes the OSDs and buckets that have their own noout flag.
func (v *View) FlagGroups() []status.FlagGroup {
	var groups []status.FlagGroup
	m := v.Map.Crush()
	for _, name := range v.NoOut {
		g := status.FlagGroup{Name: name, Flags: []string{"noout"}, OSDs: []osdmap.OSDID{}}
		if item, ok := groupItem(m, name); ok {
			if b, isBucket := m.Bucket(item); isBucket {
				g.Type = m.TypeName(b.Type)
			}
			for _, id := range m.DevicesBelow(item) {
				g.OSDs = append(g.OSDs, osdmap.OSDID(id))
			}
		}
		groups = append(groups, g)
	}
	return groups
}

// groupItem returns the CRUSH item with the given name. It tries a lookup by name before parsing an OSD id, because a
// bucket's name may be numeric.
func groupItem(m *crush.Map, name string) (crush.ItemID, bool) {
	if item, ok := m.ItemNamed(name); ok {
		return item, true
	}
	item, err := m.Select(name)
	return item, err == nil
}

// NoOutOf returns the name of the CRUSH item whose noout flag applies to an OSD, or "" if there is none. The names
// argument lists the items that have the flag, and the result is the first one that is the OSD itself or one of its
// ancestor buckets.
func NoOutOf(m *osdmap.Map, names []string, id osdmap.OSDID) string {
	for _, name := range names {
		if item, ok := groupItem(m.Crush(), name); ok && slices.Contains(m.Crush().DevicesBelow(item), crush.ItemID(id)) {
			return name
		}
	}
	return ""
}
