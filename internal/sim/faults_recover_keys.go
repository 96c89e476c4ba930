package sim

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// revertKeys is called before the monitors go back to the keys of a state. Each store has its own key, so the OSDs with
// newer stores are locked out, and tenants may get their earlier caps back.
func (d *disaster) revertKeys(to *mon.State) {
	c := d.c
	if !c.cfg.UsesKeys() {
		return
	}
	for _, t := range d.clients.tenants {
		for i := range t.grants {
			t.grants[i].ended = 0
		}
	}
	for id, o := range c.osds {
		var known osdmap.OSD
		if m := to.Map(); m != nil {
			known, _ = m.OSD(osdmap.OSDID(id))
		}
		o.isLockedOut = o.isLockedOut || known.Store != c.stores[id]
	}
	if !d.isRegisteringKeys {
		d.isRegisteringKeys = true
		d.after(adviceEvery, adviceEvery, d.registerKeys)
	}
}

var advisedKeys = regexp.MustCompile(`register new keys for ([^:]*):`)

// registerKeys restarts OSDs with new keys until none is locked out. The operator finds those that are running and in
// only through health, and deals with the others as the report of zeph-mon recover says.
func (d *disaster) registerKeys() {
	c := d.c
	d.isRegisteringKeys = slices.ContainsFunc(c.osds, func(o *Node) bool { return o.isLockedOut })
	if !d.isRegisteringKeys {
		return
	}
	d.operator.command(func(done objecter.Done) {
		var health status.Health
		if done.Err == nil && json.Unmarshal(done.Bulk, &health) == nil {
			named := lockedOutIn(&health)
			for id, o := range c.osds {
				isWatched := o.Up() && c.monitorState().Map().IsIn(osdmap.OSDID(id))
				if o.isLockedOut && (!isWatched || slices.Contains(named, o.name)) {
					d.operator.registerKey(o)
				}
			}
		}
		d.after(adviceEvery, adviceEvery, d.registerKeys)
	}, "health")
}

// lockedOutIn returns the names of the OSDs for which health advises new keys.
func lockedOutIn(h *status.Health) (names []string) {
	for _, check := range h.Checks {
		if advice := advisedKeys.FindStringSubmatch(strings.Join(check.Next, "\n")); advice != nil {
			names = append(names, strings.Fields(strings.ReplaceAll(advice[1], ",", " "))...)
		}
	}
	return names
}

// registerKey gives an OSD a key that the monitors know, which takes a restart.
func (op *operator) registerKey(o *Node) {
	o.isLockedOut = false
	if o.Up() {
		op.c.countRareState("a locked-out osd registers a new key")
		o.Crash(false)
		op.c.restart(o)
	}
}
