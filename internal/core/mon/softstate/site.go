package softstate

import (
	"cmp"
	"slices"

	"zeph/pkg/osdmap"
)

// Machine identifies the machine on which an OSD has booted.
type Machine struct {
	Name string `json:"name"` // the host name
	Host string `json:"host"` // the CRUSH host that a new OSD would get there: from --crush-location, or else Name
}

// Site records where an OSD runs, and where it ran when its CRUSH host was chosen.
type Site struct {
	Bucket string  `json:"bucket"` // the OSD's CRUSH host at its last boot
	Home   Machine `json:"home"`   // the machine that Bucket stands for
	Now    Machine `json:"now"`    // the machine of its last boot
}

// Booted returns the site after a boot on machine m, while the OSD is in the given CRUSH host. s is zero if there is no
// record yet, in which case the OSD is assumed to be where it belongs.
func (s Site) Booted(m Machine, bucket string) Site {
	switch {
	case s == Site{}, bucket == m.Host:
		s.Home = m
	case s.Bucket != bucket: // an operator has chosen the bucket since the last boot
		s.Home = s.Now
	}
	s.Bucket, s.Now = bucket, m
	return s
}

// hasMoved reports whether the OSD has changed machines without its CRUSH host being changed. Both names must differ:
// a container has a new host name after each start, and --crush-location is often given only for the first boot.
func (s Site) hasMoved(bucket string) bool {
	return s.Bucket == bucket && s.Now.Name != s.Home.Name && s.Now.Host != s.Home.Host
}

// Stray is an OSD that has moved to a machine whose other OSDs are in a different CRUSH host.
type Stray struct {
	OSD      osdmap.OSDID
	Machine  Machine
	Neighbor osdmap.OSDID // an OSD on that machine, preferably one that has not moved
	Settled  bool         // Neighbor has not moved, so its CRUSH host stands for the machine
}

// Strays returns the OSDs that are up and, since they have moved, make CRUSH count one machine as two hosts. A new
// machine name alone is harmless, and OSDs below different roots never hold replicas of the same PG.
func (v *View) Strays() []Stray {
	hasMoved := func(id osdmap.OSDID) bool { return v.Sites[id].hasMoved(v.Tree.Name(id, "host")) }
	var moved []osdmap.OSDID
	for id, s := range v.Sites {
		if s.Now != s.Home && v.Map.IsUp(id) && hasMoved(id) {
			moved = append(moved, id)
		}
	}
	if len(moved) == 0 {
		return nil
	}
	slices.Sort(moved)
	byName, byHost := make(map[string][]osdmap.OSDID), make(map[string][]osdmap.OSDID)
	for id := range v.Map.OSDs() {
		m := v.Sites[id].Now // zero if the OSD last booted under a leader of an older release
		host := cmp.Or(m.Host, v.Tree.Name(id, "host"))
		name := cmp.Or(m.Name, host)
		byName[name], byHost[host] = append(byName[name], id), append(byHost[host], id)
	}
	var strays []Stray
	for _, id := range moved {
		s := v.Sites[id]
		others := slices.DeleteFunc(slices.Concat(byHost[s.Now.Host], byName[s.Now.Name]), func(other osdmap.OSDID) bool {
			host := v.Tree.Name(other, "host")
			sharedBefore := v.Sites[other].Home.Name == s.Home.Name // then only the machine's name has changed
			return host == "" || host == s.Bucket || sharedBefore || v.Tree.Name(other, "root") != v.Tree.Name(id, "root")
		})
		if len(others) > 0 {
			i := slices.IndexFunc(others, func(other osdmap.OSDID) bool { return !hasMoved(other) })
			strays = append(strays, Stray{id, s.Now, others[max(i, 0)], i >= 0})
		}
	}
	return strays
}
