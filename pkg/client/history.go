package client

import (
	"context"
	"fmt"
	"iter"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mapsync"
	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// MapAt returns the osdmap of an earlier epoch. The monitors keep a few hundred old maps (see the mon_min_osdmap_epochs
// setting). For any other epoch the error is wire.NotFound, and its text gives the available range.
func (c *Client) MapAt(ctx context.Context, epoch osdmap.Epoch) (*osdmap.Map, error) {
	if m := c.now.Load(); m != nil && m.Epoch() == epoch {
		return m, nil
	}
	if epoch == 0 {
		return nil, wire.NotFound.Errorf("epoch 0: the first osdmap has epoch 1")
	}
	var f mapsync.Follower
	for f.BeginWhole(epoch); ; {
		r, part, err := c.getOldMaps(ctx, *f.Request(0, 0))
		if err != nil {
			return nil, err
		}
		switch encoded, err := f.AddPart(r, part); {
		case err != nil:
			return nil, err
		case encoded != nil:
			return osdmap.DecodeMap(encoded)
		}
	}
}

// Maps iterates over the osdmaps from first to last. If the monitors have trimmed the start of that range, it starts at
// the oldest map available. It fetches only that map in full, and computes the rest from incremental changes.
func (c *Client) Maps(ctx context.Context, first, last osdmap.Epoch) iter.Seq2[*osdmap.Map, error] {
	return func(yield func(*osdmap.Map, error) bool) {
		r, _, err := c.getOldMaps(ctx, wire.GetMaps{After: first})
		if err == nil && mapsync.Trimmed(r, first) {
			first, r.Changes = r.Oldest-1, nil
		}
		var m *osdmap.Map
		if err == nil {
			m, err = c.MapAt(ctx, first)
		}
		for err == nil && yield(m, nil) && m.Epoch() < last {
			if len(r.Changes) == 0 {
				r, _, err = c.getOldMaps(ctx, wire.GetMaps{After: m.Epoch()})
			}
			if err == nil && len(r.Changes) == 0 {
				err = wire.NotFound.Errorf("epoch %d: the monitors have the maps from %d to %d", m.Epoch()+1, r.Oldest-1, r.Newest)
			}
			if err == nil {
				m, err = applyChange(m, r.Changes[0])
				r.Changes = r.Changes[1:]
			}
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

func applyChange(m *osdmap.Map, b []byte) (*osdmap.Map, error) {
	change, err := osdmap.DecodeChange(b)
	if err != nil {
		return nil, err
	}
	return m.Apply(change)
}

func (c *Client) getOldMaps(ctx context.Context, ask wire.GetMaps) (*wire.GetMapsReply, []byte, error) {
	d, err := c.do(ctx, func(tok core.Token, timeout time.Duration) core.Event {
		return objecter.GetOldMaps{Token: tok, Ask: ask, Timeout: timeout}
	})
	if err != nil {
		return nil, nil, err
	}
	r, ok := d.Body.(*wire.GetMapsReply)
	if !ok {
		return nil, nil, fmt.Errorf("get osdmaps: unexpected reply of type %T", d.Body)
	}
	return r, d.Bulk, nil
}
