package osddaemon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/guard"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// ignoredOptions returns a warning for each option that differs from the OSD's entry in the CRUSH map. These options
// apply only to a new OSD, because an operator may have changed the entry since.
func (s *settings) ignoredOptions(m *crush.Map) []string {
	id := osdmap.OSDID(s.id)
	var weight *crush.Weight
	if w, err := crush.ParseWeight(s.weight); err == nil {
		weight = &w
	}
	warnings := guard.IgnoredOptions(m, id, s.class, weight)
	ignored := fmt.Sprintf("--crush-location is ignored, because %v keeps its location, %s",
		id, locationText(locationOf(m, crush.ItemID(id))))
	commands, err := moveCommands(m, crush.ItemID(id), parseLocation(s.location))
	if err != nil {
		return append(warnings, fmt.Sprintf("%s; it also does not fit the map: %v", ignored, err))
	}
	if len(commands) > 0 {
		return append(warnings, ignored+"; to change it, which moves data: "+strings.Join(commands, " && "))
	}
	return warnings
}

// moveCommands returns the commands that put an item below all the wanted buckets. If only its rack differs, for
// example, its host has to move. New buckets stay below the item's current ones.
func moveCommands(m *crush.Map, item crush.ItemID, want crush.Location) (commands []string, err error) {
	byLevel := func(a, b crush.Place) int {
		x, _ := m.TypeNamed(a.Type)
		y, _ := m.TypeNamed(b.Type)
		return cmp.Compare(x, y)
	}
	want = slices.SortedFunc(slices.Values(want), byLevel)
	for i, place := range want {
		if current := locationOf(m, item); !slices.Contains(current, place) {
			isReplaced := func(p crush.Place) bool { return byLevel(p, want[len(want)-1]) <= 0 }
			to := upToExisting(m, slices.Concat(want[i:], slices.DeleteFunc(current, isReplaced)))
			commands = append(commands, "zeph crush move "+m.ItemName(item)+" "+locationText(to))
			if m, err = m.Move(item, to); err != nil {
				return nil, err
			}
		}
		item, _ = m.ItemNamed(place.Name)
	}
	return commands, nil
}

// upToExisting shortens a location to end at its first existing bucket, whose own location a move does not change.
func upToExisting(m *crush.Map, at crush.Location) crush.Location {
	for i, place := range at {
		if _, exists := m.ItemNamed(place.Name); exists {
			return at[:i+1]
		}
	}
	return at
}

// locationOf returns the buckets that contain an item, innermost first.
func locationOf(m *crush.Map, item crush.ItemID) crush.Location {
	for _, parent := range m.Parents()[item] {
		if b, _ := m.Bucket(parent); !b.IsShadow() {
			return append(crush.Location{{Type: m.TypeName(b.Type), Name: b.Name}}, locationOf(m, parent)...)
		}
	}
	return nil
}

// parseLocation parses a --crush-location that has been validated.
func parseLocation(text string) (at crush.Location) {
	for word := range strings.FieldsSeq(text) {
		kind, name, _ := strings.Cut(word, "=")
		at = append(at, crush.Place{Type: kind, Name: name})
	}
	return at
}

func locationText(at crush.Location) string {
	var words []string
	for _, place := range at {
		words = append(words, place.Type+"="+place.Name)
	}
	return strings.Join(words, " ")
}
