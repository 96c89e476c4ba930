package osd

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// neighbourhood keeps the list of OSDs that this one pings whatever its PGs are doing.
type neighbourhood struct {
	*env
	osds []osdmap.OSDID
	of   *osdmap.Map // the osdmap that osds were computed from; nil if they are outdated

	// These fields are used only in a large cluster.
	reporters int            // mon_osd_min_down_reporters, or 0 if it has its default
	seen      *osdmap.Map    // the osdmap that members were taken from
	members   []osdmap.OSDID // see ringMembers
	// When members first and last changed since osds were computed. firstChange is 0 if they have not.
	firstChange, lastChange time.Duration
}

// A new neighbor costs two handshakes on each side. While OSDs keep coming or going, as when a cluster starts or a rack
// fails, the next osdmap would replace it again, and peering needs the CPU. So the OSD keeps its old neighbors until
// the members have not changed for settleTime, but for at most maxSettleTime.
const settleTime, maxSettleTime = 3 * time.Second, 30 * time.Second

// current returns the neighbors, after updating them if that is due. Some of them may be down.
func (n *neighbourhood) current() []osdmap.OSDID {
	m := n.cur.Map()
	switch {
	case n.of == m:
	case !n.scale.IsLarge:
		n.osds, n.of = neighbours(m, n.cfg.ID), m
	default:
		n.noteMembers(m)
		settledAt := min(n.lastChange+settleTime+n.scale.Lateness, n.firstChange+maxSettleTime)
		// An OSD that is down needs neighbors at once, to find out whether it may boot (protocol 15.8).
		if n.firstChange == 0 || n.now.After(settledAt) || n.phase != up {
			n.osds, n.of = n.cfg.Ring.neighbours(m.Crush(), n.members, n.cfg.ID, picksFor(n.reporters)), m
			n.firstChange = 0
		}
	}
	return n.osds
}

// noteMembers records when the members of the ring change.
func (n *neighbourhood) noteMembers(m *osdmap.Map) {
	if n.seen == m {
		return
	}
	n.seen = m
	if members := ringMembers(m, n.cfg.ID); !slices.Equal(members, n.members) {
		n.members, n.lastChange = members, n.now.Mono
		n.firstChange = cmp.Or(n.firstChange, max(n.now.Mono, 1))
	}
}

// ringMembers returns the OSDs that are up and the given one, which takes part even if it is down, sorted by id.
func ringMembers(m *osdmap.Map, id osdmap.OSDID) (osds []osdmap.OSDID) {
	for other := range osdmap.OSDID(m.MaxOSD()) {
		if other == id || m.IsUp(other) {
			osds = append(osds, other)
		}
	}
	return osds
}

// setReporters records the number of failure domains that must report an OSD.
func (n *neighbourhood) setReporters(reporters int) { n.reporters, n.of = reporters, nil }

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
