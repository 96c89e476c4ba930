package pg

import "zeph/pkg/core"

// These functions are for simulations. In daemons they do nothing.

// sometimes counts that the PG has reached a rare state.
func (h *host) sometimes(state string) { h.cfg.Rare.Sometimes(state) }

// buggify reports, with a probability in percent, that the caller should do something unusual that is allowed: refuse, ask
// again, or delay. It always returns false unless Settings.Buggify is set. The word is FoundationDB's.
func (h *host) buggify(percent int) bool {
	if h.settings.Buggify == 0 {
		return false
	}
	if h.buggifyRand == nil {
		h.buggifyRand = core.RandFor(h.settings.Buggify, "buggify/"+h.cfg.PG.String()+"/"+h.cfg.OSD.String())
	}
	return h.buggifyRand.IntN(100) < percent
}
