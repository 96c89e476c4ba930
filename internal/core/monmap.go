package core

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// NewMonmap is an effect that replaces the list of monitors that the daemon started with. The runtime subscribes to the
// notifications ("hints") that the new monitors publish, and contacts them first the next time the daemon starts.
type NewMonmap struct {
	Monmap wire.Monmap
}

// MonDests returns a Dest for each monitor of a monmap, without a gid. It skips monitors with an invalid name or
// without an address.
func MonDests(m *wire.Monmap) []Dest {
	var all []Dest
	for i := range m.Mons {
		mon := &m.Mons[i]
		e, err := wire.ParseEntity("mon." + mon.Name)
		if err != nil || mon.Control == "" {
			continue
		}
		d := Dest{Peer: Peer{Entity: e}}
		for _, a := range []osdmap.Addr{{Name: "bulk", Addr: mon.Bulk}, {Name: "control", Addr: mon.Control}, {Name: "hints", Addr: mon.Hints}} {
			if a.Addr != "" {
				d.Addrs = append(d.Addrs, a)
			}
		}
		all = append(all, d)
	}
	return all
}
