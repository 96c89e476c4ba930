package pg

import "zeph/internal/core"

// These hooks are for the simulator. They do nothing in a real daemon.

// sometimes records that the PG has reached a rare state.
func (h *host) sometimes(state string) { h.cfg.Rare.Sometimes(state) }

// buggify returns true with the given probability, telling the caller to do something unusual but legal, such as
// rejecting, retrying or delaying. It always returns false unless Settings.Buggify is set. The name comes from
// FoundationDB.
func (h *host) buggify(percent int) bool {
	if h.settings.Buggify == 0 {
		return false
	}
	if h.buggifyRand == nil {
		h.buggifyRand = core.RandFor(h.settings.Buggify, "buggify/"+h.cfg.PG.String()+"/"+h.cfg.OSD.String())
	}
	return h.buggifyRand.IntN(100) < percent
}
