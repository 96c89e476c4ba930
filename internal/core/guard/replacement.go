package guard

import (
	"fmt"

	"zeph/internal/text/shell"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// IgnoredOptions returns a warning for each option that has no effect, because the OSD is already in the CRUSH map, as
// after a restart or "osd replace". class is empty and weight is nil if the option was not given.
func IgnoredOptions(m *crush.Map, id osdmap.OSDID, class string, weight *crush.Weight) (warnings []string) {
	device, exists := m.Device(crush.ItemID(id))
	for i := range m.Buckets {
		for _, item := range m.Buckets[i].Items {
			if !exists || item.ID != device.ID || m.Buckets[i].IsShadow() {
				continue
			}
			if class != "" && class != device.Class {
				warnings = append(warnings, fmt.Sprintf("--class is ignored, because %v keeps its class; "+
					"to change it: zeph crush rm-device-class %[1]v && zeph crush set-device-class %[2]s %[1]v", id, shell.Quote(class)))
			}
			if weight != nil && *weight != item.Weight {
				warnings = append(warnings, fmt.Sprintf("--weight is ignored, because %v keeps its weight, %v; "+
					"to change it: zeph crush weight %[1]v %[3]v", id, item.Weight, *weight))
			}
			return warnings
		}
	}
	return nil
}
