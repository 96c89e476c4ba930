package wire

import "zeph/pkg/osdmap"

// Maps carries the osdmap changes that a peer is missing, as encoded by package osdmap.
type Maps struct {
	Oldest  osdmap.Epoch `cbor:"1,keyasint,omitzero"`  // epoch of the oldest change that the sender still has
	Newest  osdmap.Epoch `cbor:"2,keyasint"`           // epoch of the sender's map
	Changes [][]byte     `cbor:"3,keyasint,omitempty"` // one per epoch, in order and without gaps

	// Creation time of the map that the first of Changes applies to, in milliseconds since 1970.
	Made osdmap.UnixMilli `cbor:"4,keyasint,omitzero"`
	// Digest of that map.
	Digest uint64 `cbor:"64,keyasint,omitzero"`
}

// GetMaps requests the changes after an epoch, or a full map.
type GetMaps struct {
	After  osdmap.Epoch `cbor:"1,keyasint,omitzero"` // newest epoch that the requester has
	Whole  bool         `cbor:"2,keyasint,omitzero"` // requests a full map instead of changes
	Epoch  osdmap.Epoch `cbor:"3,keyasint,omitzero"` // epoch of the full map; 0: the newest
	Offset uint64       `cbor:"4,keyasint,omitzero"` // offset into the encoded map at which the reply should start
	Mons   uint64       `cbor:"5,keyasint,omitzero"` // version of the requester's monmap

	// Made is the creation time of the requester's map of epoch After. Only OSDs send it.
	Made osdmap.UnixMilli `cbor:"6,keyasint,omitzero"`
	// Verify is an epoch that a client knows to have been committed, but that no monitor seems to have. The leader
	// replies to such a request.
	Verify osdmap.Epoch `cbor:"7,keyasint,omitzero"`
	// Creation time of the client's cluster, as in Command.
	Created osdmap.UnixMilli `cbor:"8,keyasint,omitzero"`
	// Digest of the requester's map of epoch After. Only OSDs send it.
	Digest uint64 `cbor:"64,keyasint,omitzero"`
}

// GetMapsReply is the reply to a GetMaps. It carries either as many changes as fit, or part of a full map as bulk data.
// If the requested changes have been trimmed, Changes is empty and Oldest is greater than GetMaps.After+1.
type GetMapsReply struct {
	Oldest  osdmap.Epoch `cbor:"1,keyasint,omitzero"`  // epoch of the oldest change that this daemon still has
	Newest  osdmap.Epoch `cbor:"2,keyasint"`           // epoch of this daemon's map
	Changes [][]byte     `cbor:"3,keyasint,omitempty"` // one per epoch, in order and without gaps
	Epoch   osdmap.Epoch `cbor:"4,keyasint,omitzero"`  // epoch of the full map
	Size    uint64       `cbor:"5,keyasint,omitzero"`  // size of the encoded map, in bytes
	Monmap  Monmap       `cbor:"6,keyasint,omitzero"`  // sent by monitors if the requester's monmap is older

	// Made is the creation time of the map of epoch After, in milliseconds since 1970, or 0 if unknown. If the
	// requester's map of that epoch has a different creation time, that map belongs to a diverged history, and these
	// changes do not apply to it.
	Made osdmap.UnixMilli `cbor:"7,keyasint,omitzero"`
	// Lost means that a disaster recovery has discarded the epoch GetMaps.Verify, so the client must go back to Newest.
	Lost bool `cbor:"8,keyasint,omitzero"`
	// Doubt is set while the monitors may have lost epochs, and explains why. Pools may be missing from the map.
	Doubt string `cbor:"9,keyasint,omitzero"`
	// Digest of the map of epoch After, or 0 if unknown. Like Made, it reveals a diverged history.
	Digest uint64 `cbor:"64,keyasint,omitzero"`
}

// MapHint announces a newer osdmap epoch and the current monitor leader.
type MapHint struct {
	Epoch  osdmap.Epoch `cbor:"1,keyasint"`
	Leader string       `cbor:"2,keyasint,omitzero"` // entity name; empty: unknown
	Mons   uint64       `cbor:"3,keyasint,omitzero"` // version of the monmap, which changes independently of the osdmap
}

// Monmap lists the monitors. As in Ceph, it is separate from the osdmap, because a client must know the monitors before
// it can fetch the osdmap.
type Monmap struct {
	Version uint64    `cbor:"1,keyasint,omitzero"`  // a newer monmap has a higher version
	Mons    []MonInfo `cbor:"2,keyasint,omitempty"` // sorted by name
}

// IsZero reports whether the monmap is unset.
func (m Monmap) IsZero() bool { return m.Version == 0 && len(m.Mons) == 0 }

// MonInfo is one monitor of a Monmap.
type MonInfo struct {
	Name    string      `cbor:"1,keyasint"`           // monitor name, such as "a"
	Store   osdmap.UUID `cbor:"2,keyasint"`           // store id; with Name, it identifies the monitor
	Control string      `cbor:"3,keyasint"`           // endpoint for control-class messages
	Bulk    string      `cbor:"4,keyasint,omitempty"` // endpoint for bulk-class messages
	Hints   string      `cbor:"5,keyasint,omitempty"` // endpoint that publishes hints
}
