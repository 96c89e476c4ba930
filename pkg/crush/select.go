package crush

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Select resolves a command-line argument to an item: "3" and "osd.3" name a device, and "h1" and "host=h1" name a
// bucket. A device need not be in the map, and m may be nil.
func (m *Map) Select(word string) (ItemID, error) {
	if n, err := strconv.ParseUint(strings.TrimPrefix(word, "osd."), 10, 31); err == nil {
		return ItemID(n), nil
	}
	kind, name, typed := strings.Cut(word, "=")
	if !typed {
		name = word
	}
	if m != nil {
		id, _ := m.ItemNamed(name)
		if b, ok := m.Bucket(id); ok && (!typed || m.TypeName(b.Type) == kind) {
			return id, nil
		}
	}
	return None, fmt.Errorf("osd %q: expected an id such as 3 or osd.3, or an existing host, rack or other CRUSH bucket", word)
}

// SelectDevices resolves each word with Select and returns the devices in that order, without duplicates. A bucket
// expands to all devices below it. An empty bucket is an error.
func (m *Map) SelectDevices(words ...string) ([]ItemID, error) {
	var all []ItemID
	seen := make(map[ItemID]bool)
	for _, word := range words {
		item, err := m.Select(word)
		if err != nil {
			return nil, err
		}
		below := m.DevicesBelow(item)
		if len(below) == 0 {
			return nil, fmt.Errorf("%s contains no OSDs", word)
		}
		for _, id := range below {
			if !seen[id] {
				all, seen[id] = append(all, id), true
			}
		}
	}
	return all, nil
}

// DevicesBelow returns the devices in a bucket and in the buckets below it, in ascending order. For a device, it
// returns the device itself.
func (m *Map) DevicesBelow(item ItemID) []ItemID {
	if !item.IsBucket() {
		return []ItemID{item}
	}
	b, ok := m.Bucket(item)
	if !ok {
		return nil
	}
	var ids []ItemID
	for _, it := range b.Items {
		ids = append(ids, m.DevicesBelow(it.ID)...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
