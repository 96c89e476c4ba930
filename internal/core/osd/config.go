package osd

import (
	"errors"
	"fmt"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// Config holds an OSD's identity and configuration. Zero values select defaults. The identity must match the store.
type Config struct {
	ID   osdmap.OSDID
	FSID osdmap.UUID // cluster id; if zero, the id recorded in the store is used
	Seed uint64      // seeds all random numbers, including gids; must be unique in the cluster

	Mons          []core.Dest   // the monitors, in any order
	MonmapVersion uint64        // version of the monmap that Mons was taken from; 0 if unknown
	Addrs         []osdmap.Addr // the OSD's six named endpoints, such as public.data

	Location []string // CRUSH location as type=name pairs; only used for a new OSD
	Weight   uint32   // CRUSH weight in 16.16 fixed point; only used for a new OSD
	Class    string   // device class; only used for a new OSD
	Host     string   // host name, shown to users
	Software string   // name and version of the binary, shown to users
	Protocol uint32   // wire.Protocol, which keeps the monitors from judging the release by Software

	// ZeroWeight gives a new OSD a CRUSH weight of 0, which cannot be requested through Weight because a zero Weight
	// selects the default.
	ZeroWeight bool

	// Moved is set if the store has been copied or moved to another directory or machine since the OSD was last up. In
	// that case, the earlier incarnation may still be serving from the original store, so the core emits core.Ready
	// only once that incarnation is known to have stopped serving.
	Moved bool

	// VolumeID is equal for OSDs whose stores share a file system. It is 0 if that is unknown.
	VolumeID uint64

	// ARM64 is set if the OSD runs on arm64, where releases up to 0.7 left incomplete replicas (protocol 10.21).
	ARM64 bool
	// Orphans counts the store's objects outside any PG, which the OSD reports to the monitors.
	Orphans []wire.Orphans

	// HasKey is set if the OSD has a key with which to authenticate to its peers. Such an OSD requires every peer to
	// authenticate, until a monitor tells it which kinds of peer are actually required to.
	HasKey bool

	Settings Settings // used until the monitors send their settings

	Started []ShownSetting // the process's startup settings, shown to operators
	Sockets *Sockets       // the buffers of the process's connections, shown to operators; may be nil

	// LogBytes is the memory, in bytes, that the PGs share for their logs and request results; 0 means no limit.
	LogBytes uint64
	// MaxPGs is the number of PGs that the OSD's memory allows, or 0 if it is unknown. Health warns if there are more.
	MaxPGs uint32

	// ShardBytes limits the memory, in bytes, that holds shard data for reads and writes in erasure-coded pools;
	// default 64 MiB.
	ShardBytes uint64
	// Buffer returns n bytes with undefined contents, which the OSD releases with core.Recycle. It may be nil.
	Buffer func(n int) []byte

	Rare core.Rare // records which rare code paths a simulation has covered; may be nil

	// Atlas caches decoded osdmaps and their PG mappings, and may be shared by OSDs on the same goroutine. If it is
	// nil, the OSD creates its own.
	Atlas *placement.Atlas
	Ring  *Ring // likewise
}

// Validate returns all errors in the configuration.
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

// Entity returns the name that an OSD uses in messages.
func Entity(id osdmap.OSDID) wire.Entity {
	return wire.Numbered(wire.OSD, int32(id))
}

// osdOf returns the OSD id of an entity, or false if the entity is not an OSD.
func osdOf(e wire.Entity) (osdmap.OSDID, bool) {
	n, ok := e.Number(wire.OSD)
	return osdmap.OSDID(n), ok && n < osdmap.MaxOSDs
}
