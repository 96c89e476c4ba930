package osdmap

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/crush"
)

// oldWeights reads from osd_xinfo the weight that each OSD had before it was marked out automatically. The rest of
// osd_xinfo, which records past OSD failures, is ignored.
func oldWeights(o *dumpObject) map[OSDID]crush.Weight {
	weights := make(map[OSDID]crush.Weight)
	xinfo, _ := o.fields["osd_xinfo"].List()
	for _, value := range xinfo {
		x := dumpObject{r: o.r}
		x.fields, _ = value.Object()
		weights[OSDID(x.tryInteger("osd", MaxOSDs-1))] = crush.Weight(min(x.tryInteger("old_weight", 1<<32-1), int64(crush.One)))
	}
	return weights
}

// osds reads the OSDs. idKey is the JSON key of an OSD's id.
func (r *dumpReader) osds(o *dumpObject, m *Map, idKey string, read func(*dumpObject) *OSD) {
	o.required("osds")
	for _, e := range o.objects("osds") {
		id := OSDID(e.integer(idKey, 0, max(0, int64(m.maxOSD)-1)))
		for len(m.osds) <= int(id) {
			m.osds = append(m.osds, nil)
		}
		if m.osds[id] != nil {
			e.fail(e.value, e.path, "%v appears twice", id)
		}
		m.osds[id] = read(e)
	}
	m.osds = trimOSDs(m.osds)
	if !o.has("max_osd") {
		m.maxOSD = int32(len(m.osds))
	}
}

// readOSD reads one OSD from a Ceph dump. The gid (incarnation id) is left unset, because Ceph's maps have no gids, and
// the closest equivalent, the address nonce, is not unique.
func (e *dumpObject) readOSD(oldWeights map[OSDID]crush.Weight) *OSD {
	osd := &OSD{
		Up:              e.integer("up", 0, 1) == 1,
		Weight:          e.weight("weight"),
		PrimaryAffinity: crush.One,
		UpFrom:          e.tryEpoch("up_from"),
		UpThru:          e.tryEpoch("up_thru"),
		DownAt:          e.tryEpoch("down_at"),
		LostAt:          e.tryEpoch("lost_at"),
	}
	if e.has("primary_affinity") {
		osd.PrimaryAffinity = e.weight("primary_affinity")
	}
	osd.Store, _ = ParseUUID(e.tryText("uuid"))
	state := e.tryTexts("state")
	osd.Destroyed = slices.Contains(state, "destroyed")
	if slices.Contains(state, "autoout") {
		osd.OldWeight = oldWeights[OSDID(e.tryInteger("osd", MaxOSDs-1))]
	}
	osd.Addrs = e.readAddrs()
	return osd
}

// readAddrs reads an OSD's addresses, skipping invalid ones. An OSD may have several addresses that would get the same
// name, such as one for IPv4 and one for IPv6, so every name after the first gets a numeric suffix.
func (e *dumpObject) readAddrs() []Addr {
	var addrs []Addr
	seen := make(map[string]int)
	add := func(name, addr string) {
		a := Addr{name, addr}
		if seen[name]++; seen[name] > 1 {
			a.Name = fmt.Sprintf("%s.%d", name, seen[name])
		}
		if len(addrs) < maxAddrs && checkAddrs([]Addr{a}) == nil {
			addrs = append(addrs, a)
		}
	}
	for _, kind := range []string{"public", "cluster", "heartbeat_back", "heartbeat_front"} {
		if !e.has(kind + "_addrs") { // releases before Ceph 14 print a single address instead of a list
			host, _, _ := strings.Cut(e.tryText(kind+"_addr"), "/")
			add(kind, host)
			continue
		}
		vector := dumpObject{r: e.r}
		vector.fields, _ = e.fields[kind+"_addrs"].Object()
		list, _ := vector.fields["addrvec"].List()
		for _, value := range list {
			a := dumpObject{r: e.r}
			a.fields, _ = value.Object()
			add(kind+"."+a.tryText("type"), a.tryText("addr"))
		}
	}
	return sortAddrs(addrs)
}
