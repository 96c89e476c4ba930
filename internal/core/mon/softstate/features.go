package softstate

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Peer is a daemon or client, with the features that it supports.
type Peer struct {
	Name     string // such as osd.3
	Software string // binary name and version; may be empty
	Known    bool   // the peer has reported to this leader; if false, Features is 0
	Features osdmap.Features
	Age      time.Duration // time since the peer's last report or request; if !Known, how long the leader has waited
}

// Daemons returns all monitors, and the OSDs that are up in m, which may be newer than the view's map.
func (v *View) Daemons(m *osdmap.Map) []Peer {
	var list []Peer
	for _, mon := range v.Monmap {
		p := Peer{Name: "mon." + mon.Name, Age: v.Now.Mono - v.Since}
		if mon.Name == v.Self.Name {
			p = Peer{Name: p.Name, Software: v.Self.Software, Known: true, Features: osdmap.SupportedFeatures()}
		} else if s := v.Mons[mon.Name]; s != nil {
			p = Peer{p.Name, s.Software, true, osdmap.SupportedFeatures() &^ s.Lacks, v.Now.Mono - s.LastContact}
		}
		list = append(list, p)
	}
	for id, o := range m.OSDs() {
		if !o.Up {
			continue
		}
		p := Peer{Name: id.String()}
		if s := v.OSD(id); s.Up && s.GID == wire.GID(o.GID) {
			p.Age = v.Now.Mono - v.LastContact(s)
			if s.BeaconAt != 0 {
				p.Software, p.Known, p.Features = s.Beacon.Software, true, osdmap.SupportedFeatures()&^s.Lacks
			}
		}
		list = append(list, p)
	}
	return list
}

// OldClients returns the recently active clients that do not support every client feature, sorted by name. A client
// counts as recently active if any daemon has served it within the given duration. The own argument lists the clients
// that the leader itself has served.
func (v *View) OldClients(own []wire.OldClient, within time.Duration) []Peer {
	var list []Peer
	add := func(reports []wire.OldClient, at time.Duration) {
		for _, r := range reports {
			if age := v.Now.Mono - at + r.Age.Duration(); age <= within {
				list = append(list, Peer{r.Entity, r.Software, true, r.Features, age})
			}
		}
	}
	add(own, v.Now.Mono)
	for _, s := range v.Mons {
		add(s.OldClients, s.LastContact)
	}
	for _, s := range v.OSDs {
		add(s.Beacon.OldClients, s.BeaconAt)
	}
	identity := func(a, b Peer) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Software, b.Software),
			cmp.Compare(a.Features, b.Features))
	}
	slices.SortStableFunc(list, func(a, b Peer) int { return cmp.Or(identity(a, b), cmp.Compare(a.Age, b.Age)) })
	return slices.CompactFunc(list, func(a, b Peer) bool { return identity(a, b) == 0 })
}
