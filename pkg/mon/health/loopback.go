package health

import (
	"cmp"
	"slices"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// loopbackAdvice returns the advice for OSDs that advertise a loopback address while the monitors do not, or "" if
// there are none. Such a cluster works on one machine, so this is not a check of its own, but the likely cause once
// something cannot reach an OSD. Only the OSDs that match are considered.
func loopbackAdvice(v *soft.View, match func(osdmap.OSDID, osdmap.Addr) bool) string {
	if !slices.ContainsFunc(v.Monmap, func(m wire.MonInfo) bool { return !osdmap.IsLoopback(m.Control) }) {
		return ""
	}
	var ids []osdmap.OSDID
	setting := "--cluster-network or --cluster-addr"
	for id, o := range v.Map.OSDs() {
		if !o.Up && v.OSD(id).BootWaitReason(v.Now.Mono) == "" {
			continue
		}
		if !slices.ContainsFunc(o.Addrs, func(a osdmap.Addr) bool { return osdmap.IsLoopback(a.Addr) && match(id, a) }) {
			continue
		}
		ids = append(ids, id)
		if public, _ := o.Addr("public.data"); osdmap.IsLoopback(public) {
			setting = "--public-network (ZEPH_PUBLIC_NETWORK) or --public-addr"
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return "other machines cannot reach the loopback address of " + status.OSDNames(ids) + ": set " + setting + ", and restart"
}

// peersAdvice returns the advice for OSDs that cannot reach each other: to fix loopback addresses if there are any, and
// otherwise the given advice.
func peersAdvice(v *soft.View, otherwise string) string {
	return cmp.Or(loopbackAdvice(v, func(osdmap.OSDID, osdmap.Addr) bool { return true }), otherwise)
}
