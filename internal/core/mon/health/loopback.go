package health

import (
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// loopbackAdvice returns advice for OSDs that advertise a loopback address while the monitors do not, or none if there
// are no such OSDs. This setup works on a single machine, so it is not a health check in itself; it is only suggested
// as the likely cause when an OSD is unreachable. Only addresses for which match returns true are considered.
func loopbackAdvice(v *softstate.View, match func(osdmap.OSDID, osdmap.Addr) bool) advice {
	if !slices.ContainsFunc(v.Monmap, func(m wire.MonInfo) bool { return !osdmap.IsLoopback(m.Control) }) {
		return advice{}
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
		return advice{}
	}
	return say("other machines cannot reach the loopback address of %s: set %s, and restart",
		status.OSDNames(ids), setting)
}

// lostAddrAdvice returns advice for the first of the OSDs whose machine no longer has its address, if there is
// one.
func lostAddrAdvice(v *softstate.View, ids ...osdmap.OSDID) advice {
	for _, id := range ids {
		if s := v.OSD(id); s.Beacon.LostAddr != "" && (s.Up || s.BootWaitReason(v.Now.Mono) != "") {
			if v.Self.Deployment == softstate.Compose {
				host := v.Tree.Name(id, "host")
				return say("the container of %v has lost the network of its address %s, so ", id, s.Beacon.LostAddr).
					reconnect(softstate.ComposeService(id, host), host)
			}
			return say("the machine of %s no longer has the address %s: restore it, or restart the OSD with "+
				"the new --public-addr or --cluster-addr, or with --public-network, which follows changes", withHost(v, id), s.Beacon.LostAddr)
		}
	}
	return advice{}
}

// peersAdvice returns advice for OSDs that cannot reach each other. If any OSD advertises a lost or loopback address,
// it suggests fixing that; if not, it returns the default advice given in otherwise.
func peersAdvice(v *softstate.View, otherwise advice) advice {
	all := func(osdmap.OSDID, osdmap.Addr) bool { return true }
	return lostAddrAdvice(v, v.SortedOSDs()...).or(loopbackAdvice(v, all)).or(otherwise)
}
