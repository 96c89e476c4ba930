package mon

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The monitors record the machine on which each OSD boots. This lets them distinguish a disk that has moved from a
// CRUSH location that an operator chose. Like the fitted weights, the records are stored as settings of a
// pseudo-daemon.

const siteTarget = "site"

// maxHostName is the length of the longest DNS name. It bounds the size of a record.
const maxHostName = 255

// sites returns the record of each OSD that has one.
func (s *State) sites() map[osdmap.OSDID]softstate.Site {
	return osdRecords[softstate.Site](s, siteTarget)
}

// osdRecords decodes the settings of a pseudo-daemon that are named after OSDs, and hold JSON.
func osdRecords[T any](s *State, target string) map[osdmap.OSDID]T {
	all := make(map[osdmap.OSDID]T)
	for _, e := range s.config {
		if e.Who != target {
			continue
		}
		var record T
		if id, isOSD := osdNamed(e.Name); isOSD && json.Unmarshal([]byte(e.Value), &record) == nil {
			all[id] = record
		}
	}
	return all
}

// recordSite updates the record of a booting OSD, which is in the given CRUSH host.
func (d *draft) recordSite(old softstate.Site, b *wire.Boot, bucket string) {
	m := softstate.Machine{Name: b.Host}
	for _, place := range b.Location {
		if host, ok := strings.CutPrefix(place, "host="); ok {
			m.Host = host
		}
	}
	m.Host = cmp.Or(m.Host, m.Name)
	site := old.Booted(m, bucket)
	if site == old || m.Name == "" || max(len(m.Name), len(m.Host)) > maxHostName {
		return
	}
	text, _ := json.Marshal(site) // cannot fail for strings
	d.config = append(slices.Clip(d.config), configEdit{Who: siteTarget, Name: b.OSD.String(), Value: string(text)})
}
