package pg

import "zeph/pkg/wire"

// AttrMemory counts the attributes that the PGs of an OSD have loaded for writes in progress. A write of one byte keeps
// all of its object's attributes in memory, so the size of the requests does not bound them.
type AttrMemory struct{ used int }

const (
	maxLoadedAttrs = 32 << 20 // bytes for each OSD
	fewAttrs       = 4 << 10  // an object with no more bytes of attributes is covered by the limit on operations
)

// chargeAttrs counts the attributes that have just been loaded for an object, or returns an error if there is no room.
// Each PG may load one object regardless, so that writes in a stuck PG do not block the others.
func (qu *queue) chargeAttrs(o *object, p *projected) *wire.Error {
	qu.releaseAttrs(o)
	n := 0
	for _, a := range p.attrs {
		n += len(a.Name) + len(a.Value)
	}
	switch {
	case n <= fewAttrs:
		return nil
	case qu.attrBytes > 0 && qu.cfg.Attrs.used+n > maxLoadedAttrs:
		return wire.Busy.Errorf("%v holds %d MiB of attributes for writes in progress", qu.cfg.OSD, maxLoadedAttrs>>20)
	}
	o.attrBytes = n
	qu.attrBytes += n
	qu.cfg.Attrs.used += n
	return nil
}

// releaseAttrs undoes chargeAttrs.
func (qu *queue) releaseAttrs(o *object) {
	qu.attrBytes -= o.attrBytes
	qu.cfg.Attrs.used -= o.attrBytes
	o.attrBytes = 0
}

// releaseAllAttrs is for a primary that stops.
func (qu *queue) releaseAllAttrs() {
	for _, o := range qu.objects {
		qu.releaseAttrs(o)
	}
}
