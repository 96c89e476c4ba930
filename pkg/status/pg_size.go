package status

import "cmp"

// TransferBytes returns how much is sent to copy one replica or shard of the PG. Clones and holes are sent in full, and
// every shard has the whole omap.
func (p *PG) TransferBytes() uint64 { return p.Bytes/uint64(max(p.K, 1)) + p.OmapBytes }

// DiskBytes returns the space that one replica or shard of the PG occupies. Unless IsMeasured, it is a rough guess.
func (p *PG) DiskBytes() uint64 { return cmp.Or(p.Footprint, p.TransferBytes()) }

// IsMeasured reports whether DiskBytes accounts for padding, the index, holes and the blocks that clones share.
func (p *PG) IsMeasured() bool { return p.Footprint > 0 || p.Objects == 0 }
