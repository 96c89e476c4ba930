package osdmap

import (
	"fmt"
	"strings"

	"zeph/internal/text/shell"
	"zeph/pkg/crush"
)

// CheckCrush validates a proposed replacement for the cluster's CRUSH map. It returns an error if the replacement omits
// a pool's rule or an OSD that may hold data. An OSD may hold data if it is marked in and has a nonzero CRUSH weight.
func (m *Map) CheckCrush(next *crush.Map) error {
	held := next.Holds()
	weights := weightsOf(m.crush)
	var lost []string
	for id, o := range m.OSDs() {
		isHeld := int(id) < len(held) && held[id]
		if !isHeld && o.Weight > 0 && weights[crush.ItemID(id)] > 0 {
			lost = append(lost, id.String())
		}
		if name := next.ItemName(crush.ItemID(id)); isHeld && name != id.String() {
			return fmt.Errorf("device %d is called %q in the new crush map: it must be called %v", int32(id), name, id)
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("the new crush map is missing %s, which may have data: drain first (zeph osd drain %s)",
			strings.Join(lost, ", "), strings.ReplaceAll(strings.Join(lost, " "), "osd.", ""))
	}
	for _, p := range m.pools {
		if _, ok := next.Rule(p.Rule); !ok {
			return fmt.Errorf("the new crush map is missing rule %d (%s), which pool %s uses: choose a different rule for it first (zeph pool set %s rule RULE)",
				p.Rule, m.ruleName(p.Rule), p.Name, shell.Quote(p.Name))
		}
	}
	return nil
}

// weightsOf returns the weights of the devices in the hierarchy.
func weightsOf(m *crush.Map) map[crush.ItemID]crush.Weight {
	weights := make(map[crush.ItemID]crush.Weight)
	if m == nil {
		return weights
	}
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			if it.ID.IsDevice() {
				weights[it.ID] = max(weights[it.ID], it.Weight)
			}
		}
	}
	return weights
}
