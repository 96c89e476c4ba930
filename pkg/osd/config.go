package osd

import (
	"errors"
	"fmt"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Config identifies an OSD and configures it. Zero values mean defaults. The identity must match the store.
type Config struct {
	ID   osdmap.OSDID
	FSID osdmap.UUID // id of its cluster; zero: any, the store has it
	Seed uint64      // for all random numbers, including gids; must be unique in the cluster

	Mons          []core.Dest   // the monitors, in any order
	MonmapVersion uint64        // version of the monmap that Mons comes from; 0: unknown
	Addrs         []osdmap.Addr // its endpoints: one for each of the six names, such as public.data

	Location []string // in the CRUSH map, as type=name; only used for a new OSD
	Weight   uint32   // CRUSH weight in 16.16 fixed point; only used for a new OSD
	Class    string   // device class; only used for a new OSD
	Host     string   // name of its machine, shown to users
	Software string   // name and version of the program, shown to users

	// ZeroWeight gives a new OSD the CRUSH weight 0, which Weight cannot express. Older monitors use Weight instead.
	ZeroWeight bool

	// Moved is set if the store is in another folder or machine than when this OSD was last up: it is a copy, or its disk was moved. So the earlier
	// run may still serve from the original. It has stopped when the core emits core.Ready.
	Moved bool

	// HasKey is set if the OSD can prove to its peers who it is. Then it serves only proven peers until a monitor tells which of them
	// must have keys.
	HasKey bool

	Settings Settings // used until the monitors send others

	Started []ShownSetting // the settings of the process, shown to operators

	Rare core.Rare // records which rare cases a simulation has reached; nil: not recorded

	Atlas *placement.Atlas // cache of computed maps, may be shared with other OSDs on the same goroutine; nil: a new one

	// Deprecated: use MonmapVersion.
	Know uint64
}

// Validate returns all errors of the configuration.
func (c *Config) Validate() error {
	var errs []error
	if c.ID < 0 || int(c.ID) >= osdmap.MaxOSDs {
		errs = append(errs, fmt.Errorf("osd id %d: expected 0 to %d", int32(c.ID), osdmap.MaxOSDs-1))
	}
	if len(c.Mons) == 0 {
		errs = append(errs, errors.New("no monitors"))
	}
	for _, m := range c.Mons {
		if m.Entity.Kind() != wire.Mon {
			errs = append(errs, fmt.Errorf("monitor %q: expected a name such as mon.a", m.Entity))
		}
	}
	return errors.Join(errs...)
}

// Entity returns the name of an OSD in messages.
func Entity(id osdmap.OSDID) wire.Entity {
	return wire.Numbered(wire.OSD, int32(id))
}

// osdOf returns the id of an OSD from its name in messages, and false if the entity is not an OSD.
func osdOf(e wire.Entity) (osdmap.OSDID, bool) {
	n, ok := e.Number(wire.OSD)
	return osdmap.OSDID(n), ok && n < osdmap.MaxOSDs
}
