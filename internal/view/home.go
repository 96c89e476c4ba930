package view

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Home returns each PG's home OSDs: those that would hold its replicas if all OSDs that are marked in were also up. The
// web UI compares them with the acting OSDs to draw the missing replicas.
func Home(m *osdmap.Map) (map[string][]osdmap.OSDID, error) {
	m, err := placement.InUp(m)
	if err != nil {
		return nil, err
	}
	t, err := placement.NewTable(m)
	if err != nil {
		return nil, err
	}
	home := make(map[string][]osdmap.OSDID)
	for p := range m.Pools() {
		for seed, mapping := range t.Pool(p.ID) {
			home[osdmap.PGID{Pool: p.ID, Seed: uint32(seed)}.String()] = mapping.Up
		}
	}
	return home, nil
}
