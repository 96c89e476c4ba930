package pg

import (
	"bytes"
	"math"
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An object's projected state includes neither its data nor its omap. A write that compares either of them must
// therefore wait at the head of the object's queue until all earlier writes are stored. Its comparisons are then
// evaluated when the object is loaded from the store (7.10).

// comparesContent reports whether any of the steps compares the object's data or omap.
func comparesContent(steps []wire.Step) bool {
	return slices.ContainsFunc(steps, func(s wire.Step) bool { return s.Op.ComparesContent() })
}

// resolve evaluates a write's data and omap comparisons against the store. It returns a copy of the write in which they
// are replaced by version checks, which projected.plan can evaluate. A comparison that succeeded becomes a check for
// the object's current version, and one that failed becomes a check for an impossible version. resolve does I/O, so it
// runs outside the PG's state machine.
func (p *projected) resolve(r store.Reader, k store.Key, w *wire.Write, bulk []byte) (*wire.Write, error) {
	resolved := *w
	resolved.Steps = slices.Clone(w.Steps)
	for i := range resolved.Steps {
		s := &resolved.Steps[i]
		var want []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			want, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		if !s.Op.ComparesContent() {
			continue
		}
		have, err := p.content(r, k, s)
		if err != nil {
			return nil, err
		}
		s.Version = p.version
		if !bytes.Equal(have, want) {
			s.Version = wire.PGVersion{Seq: math.MaxUint64}
		}
	}
	return &resolved, nil
}

// content returns the stored bytes that a step compares.
func (p *projected) content(r store.Reader, k store.Key, s *wire.Step) (have []byte, err error) {
	if s.Op == wire.StepHadOmap {
		if p.exists {
			have, _, err = p.get(nil, r, k, wire.Step{Op: wire.StepGetOmap, Name: s.Name})
		}
		return have, err
	}
	if n := min(s.Length, p.size-min(s.Offset, p.size)); n > 0 {
		have, _, err = r.Read(nil, k, s.Offset, n)
	}
	return append(have, make([]byte, s.Length-uint64(len(have)))...), err
}
