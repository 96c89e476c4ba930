package mon

import (
	"errors"
	"fmt"

	"zeph/internal/text/shell"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func crushSetClass(_ *view, d *draft, a args) (outcome, error) {
	class, err := a.required("class")
	if err != nil {
		return outcome{}, err
	}
	return setClass(d, a, class)
}

func crushRemoveClass(_ *view, d *draft, a args) (outcome, error) { return setClass(d, a, "") }

// setClass sets the device class of the given OSDs, or clears it if class is empty. This can cause data movement if a
// CRUSH rule selects OSDs by class.
func setClass(d *draft, a args, class string) (outcome, error) {
	ids, err := a.existingOSDs(d.m)
	if err != nil {
		return outcome{}, err
	}
	text := "no device class is set for " + status.OSDNames(ids)
	if class != "" {
		text = fmt.Sprintf("device class %s is set for %s", class, status.OSDNames(ids))
	}
	same := true
	for _, id := range ids {
		device, known := d.m.Crush().Device(crush.ItemID(id))
		same = same && known && device.Class == class
	}
	if same {
		return outcome{text: text + " already", unchanged: true}, nil
	}
	m, err := withClass(d.m, d.m.Crush(), ids, class)
	if err != nil {
		return outcome{}, err
	}
	return outcome{text: text}, d.setCrush(m)
}

// withClass returns a copy of m with the device class of the given OSDs changed. It fails if that would leave a pool's
// rule without OSDs.
func withClass(now *osdmap.Map, m *crush.Map, ids []osdmap.OSDID, class string) (*crush.Map, error) {
	var err error
	for _, id := range ids {
		m, err = m.SetClass(crush.ItemID(id), class)
		if errors.Is(err, crush.ErrUnknownItem) {
			return nil, notFound("%v is not in the CRUSH map; add it with zeph crush add %v WEIGHT host=HOST", id, id)
		}
		if err != nil {
			return nil, err
		}
	}
	for p := range now.Pools() {
		rule, _ := m.Rule(p.Rule)
		for _, s := range rule.Steps {
			if s.Op != crush.OpTake {
				continue
			}
			before, wasBucket := now.Crush().Bucket(crush.ItemID(s.Arg1))
			b, isBucket := m.Bucket(crush.ItemID(s.Arg1))
			if isBucket && wasBucket && b.IsShadow() && b.Weight() == 0 && before.Weight() > 0 {
				return nil, fmt.Errorf("rule %s of pool %s uses only OSDs of class %s, and none would be left; first choose another rule: zeph pool set %s rule RULE",
					rule.Name, p.Name, b.Class, shell.Quote(p.Name))
			}
		}
	}
	return m, nil
}
