package mon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
)

// The monitors remember the names of pools that were renamed or removed, so that a daemon that creates its pool at its
// first start can tell that from a later start. Each name is a setting of the pseudo-daemon formerTarget, like a pool's
// autoscale mode. Its value is the epoch before the change and the pool's id.
const (
	formerTarget = "pool.former"
	formerPrefix = "former_name/"
	formerFormat = "%010d %d" // sorts by age

	maxFormerNames = 256 // beyond this, the oldest name is forgotten
)

// retireName records that a pool is losing its name.
func (d *draft) retireName(p *osdmap.Pool) {
	key := formerPrefix + p.Name
	others := slices.DeleteFunc(slices.Clone(d.st.config), func(e configEdit) bool {
		return e.Who != formerTarget || !strings.HasPrefix(e.Name, formerPrefix) || e.Name == key
	})
	if len(others) >= maxFormerNames {
		oldest := slices.MinFunc(others, func(a, b configEdit) int { return cmp.Compare(a.Value, b.Value) })
		d.store(formerTarget, oldest.Name, "")
	}
	d.store(formerTarget, key, fmt.Sprintf(formerFormat, d.st.m.Epoch(), p.ID))
}

// checkFirstUse returns an error if an earlier pool had the given name.
func (d *draft) checkFirstUse(name string) error {
	var epoch osdmap.Epoch
	var id osdmap.PoolID
	if _, err := fmt.Sscanf(d.st.setFor(formerPrefix+name, formerTarget), "%d %d", &epoch, &id); err != nil {
		return nil
	}
	if p, ok := d.m.Pool(id); ok {
		return fmt.Errorf("pool %s (id %d) was renamed to %s", name, id, p.Name)
	}
	return fmt.Errorf("pool %s (id %d) was removed", name, id)
}
