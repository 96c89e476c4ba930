package osd

import (
	"slices"
	"time"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// gatherPeers chooses the OSDs to ping: those that share PGs with this one, plus a few neighbors. The neighbors ensure
// that OSDs without PGs are monitored too.
func (h *heartbeats) gatherPeers() {
	if h.phase != up && !h.listens() {
		return
	}
	h.gather = h.nextDue(time.Second)
	m := h.cur.Map()
	wanted := make([]bool, m.MaxOSD())
	want := func(id osdmap.OSDID) {
		if id >= 0 && int(id) < len(wanted) && id != h.cfg.ID && m.IsUp(id) {
			wanted[id] = true
		}
	}
	for _, s := range h.pgs.order {
		s.pg.EachPeer(want)
	}
	if h.near.of != m {
		h.near.of, h.near.osds = m, neighbours(m, h.cfg.ID)
	}
	for _, id := range h.near.osds {
		want(id)
	}
	var peers []*peer
	for id, yes := range wanted {
		if yes {
			peers = append(peers, h.peerFor(osdmap.OSDID(id)))
		}
	}
	h.peers = peers
}

// peerFor returns the peer for an OSD's current incarnation, creating it if necessary.
func (h *heartbeats) peerFor(id osdmap.OSDID) *peer {
	o, _ := h.cur.Map().OSD(id)
	if p := h.peer(id); p != nil && p.gid == wire.GID(o.GID) {
		return p
	}
	first := h.now.Mono + time.Duration(h.rand.IntN(int(h.set.HeartbeatInterval)))
	if h.listens() {
		first = h.now.Mono
	}
	return &peer{id: id, gid: wire.GID(o.GID), next: first, heard: h.now.Mono, progress: h.now.Mono}
}

// neighbours returns the OSDs that an OSD pings even if it shares no PG with them. The hosts are arranged in a ring,
// and each OSD pings the corresponding OSDs on the previous and next hosts. Each host's OSDs are therefore monitored
// from two other hosts, provided that the cluster has at least three.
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
