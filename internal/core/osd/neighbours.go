package osd

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// neighbours returns the OSDs that an OSD of a small cluster pings even if it shares no PG with them. The hosts are
// arranged in a ring, and each OSD pings the corresponding OSDs on the previous and next hosts. Each host's OSDs are
// therefore monitored from two other hosts, provided that the cluster has at least three.
func neighbours(m *osdmap.Map, id osdmap.OSDID) []osdmap.OSDID {
	ring, mine := ringOf(m, id)
	if mine < 0 {
		return nil
	}
	own := ring[mine]
	i := slices.Index(own, id)
	if len(ring) == 1 {
		return others(id, own[(i+1)%len(own)], own[(i+len(own)-1)%len(own)])
	}
	var found []osdmap.OSDID
	for _, step := range []int{1, len(ring) - 1} {
		host := ring[(mine+step)%len(ring)]
		if i >= len(host) {
			found = append(found, host[i%len(host)])
		}
		for j := i; j < len(host); j += len(own) {
			found = append(found, host[j])
		}
	}
	return others(id, found...)
}

// others returns list, sorted and deduplicated, with id removed.
func others(id osdmap.OSDID, list ...osdmap.OSDID) []osdmap.OSDID {
	slices.Sort(list)
	return slices.DeleteFunc(slices.Compact(list), func(o osdmap.OSDID) bool { return o == id })
}

// ringOf groups the OSDs that are up by host. The OSD with the given id is included even if it is down. The result
// named mine is the index of that OSD's group, or -1 if it has none.
func ringOf(m *osdmap.Map, id osdmap.OSDID) (ring [][]osdmap.OSDID, mine int) {
	hosts := hostsOf(m.Crush())
	at := map[crush.ItemID]int{}
	mine = -1
	for other, o := range m.OSDs() {
		if !o.Up && other != id {
			continue
		}
		host := hosts[crush.ItemID(other)]
		n, known := at[host]
		if !known {
			n = len(ring)
			at[host] = n
			ring = append(ring, nil)
		}
		ring[n] = append(ring[n], other)
		if other == id {
			mine = n
		}
	}
	return ring, mine
}

// hostsOf maps each OSD to its host bucket. An OSD that is not in a host is mapped to some other bucket that contains
// it.
func hostsOf(m *crush.Map) map[crush.ItemID]crush.ItemID {
	hosts := map[crush.ItemID]crush.ItemID{}
	if m == nil {
		return hosts
	}
	host, named := m.TypeNamed("host")
	for i := range m.Buckets {
		b := &m.Buckets[i]
		for _, item := range b.Items {
			if _, known := hosts[item.ID]; item.ID >= 0 && (!known || (named && b.Type == host)) {
				hosts[item.ID] = b.ID
			}
		}
	}
	return hosts
}
