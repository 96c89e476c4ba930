package mem

import (
	"context"
	"fmt"

	"zeph/pkg/store"
)

// Verify returns an object's digests and all corruption in it.
func (s *Store) Verify(k store.Key) (store.Verified, error) {
	o, err := s.get(k)
	if err != nil {
		return store.Verified{}, err
	}
	return s.verify(o), nil
}

// EachVerified calls yield for each object with an intact record, in order.
func (s *Store) EachVerified(yield func(store.Key, store.Verified)) {
	for _, o := range s.objects {
		if !o.broken {
			yield(o.key, s.verify(o))
		}
	}
}

func (s *Store) verify(o *object) store.Verified {
	sums := o.sum(s.cfg.Filler)
	v := store.Verified{Info: o.stat(), Data: sums.data, Attrs: sums.attrs, Omap: sums.omap}
	for off := uint64(0); ; {
		e := o.corrupt(off, o.size())
		if e == nil {
			break
		}
		v.Damage = append(v.Damage, e)
		off = e.Off + e.Len
	}
	for _, key := range o.damagedRows {
		v.Damage = append(v.Damage, &store.CorruptError{Part: store.PartOmap, Key: o.key, Why: "row " + key + ": simulated"})
	}
	s.damaged += uint64(len(v.Damage))
	return v
}

// Fsck reports corruption and statistics that do not match the objects.
func (s *Store) Fsck(_ context.Context, depth store.Depth, report func(store.Finding)) error {
	if s.dead != "" {
		return s.deadError()
	}
	for _, o := range s.objects {
		if o.broken {
			report(store.Finding{Part: store.PartObject, Key: o.key, Text: o.brokenError().Error()})
			continue
		}
		if o.key.Pool > 0 && s.owner(o.key) == nil {
			report(store.Finding{Part: store.PartObject, Key: o.key, Text: "belongs to no pg"})
		}
		if e := o.corrupt(0, o.size()); e != nil && depth == store.Deep {
			report(store.Finding{Part: store.PartData, Key: o.key, Text: e.Error()})
		}
		for _, key := range o.damagedRows {
			report(store.Finding{Part: store.PartOmap, Key: o.key, Text: "row " + key + ": simulated"})
		}
	}
	for _, w := range s.kept {
		if w.corrupt {
			report(store.Finding{Part: store.PartObject, Key: w.Key, Text: "kept write " + w.Version.String() + ": simulated"})
		}
	}
	for _, p := range s.pgs {
		s.fsckPG(p, report)
	}
	return nil
}

func (s *Store) fsckPG(p *pg, report func(store.Finding)) {
	id := p.state.Span.PG
	if p.broken {
		report(store.Finding{Part: store.PartPG, PG: id, Text: "simulated"})
		return
	}
	for _, key := range p.damagedRows {
		report(store.Finding{Part: store.PartRows, PG: id, Text: "row " + key + ": simulated"})
	}
	for _, v := range p.damagedLog {
		report(store.Finding{Part: store.PartLog, PG: id, Text: "entry " + v.String() + ": simulated"})
	}
	if p.lostLog > 0 {
		report(store.Finding{Part: store.PartLog, PG: id, Text: fmt.Sprintf("%d entries: missing: simulated", p.lostLog)})
	}
	if got, want := p.state.Stats, s.counted(p); got != want {
		report(store.Finding{Part: store.PartPG, PG: id, Text: fmt.Sprintf("statistics are %+v, its objects give %+v", got, want)})
	}
}

// counted recomputes a PG's statistics from its objects.
func (s *Store) counted(p *pg) store.PGStats {
	var sum pg
	for _, o := range s.objects {
		if p.state.Span.Has(o.key) {
			sum.count(o, +1)
		}
	}
	return sum.state.Stats
}
