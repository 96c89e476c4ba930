package pg

import (
	"bytes"
	"math"
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The projected state has neither data nor omap. A write that compares them therefore waits at the head of its queue
// until the earlier writes are stored, and its comparisons are resolved when the object is loaded (7.10).

// comparesContent reports whether a step compares the object's data or omap.
func comparesContent(steps []wire.Step) bool {
	return slices.ContainsFunc(steps, func(s wire.Step) bool { return s.Op == wire.StepHadOmap || s.Op == wire.StepHadData })
}

// resolve returns a copy of the write in which each comparison with stored content has a version: the object's if the
// comparison holds, and otherwise one that no object has. plan can then treat it like a condition on the version. It
// runs outside the core.
func (p *projected) resolve(r store.Reader, k store.Key, w *wire.Write, bulk []byte) (*wire.Write, error) {
	resolved := *w
	resolved.Steps = slices.Clone(w.Steps)
	for i := range resolved.Steps {
		s := &resolved.Steps[i]
		var want []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			want, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		if !comparesContent(resolved.Steps[i : i+1]) {
			continue
		}
		have, err := p.content(r, k, s)
		if err != nil {
			return nil, err
		}
		if s.Version = p.version; !bytes.Equal(have, want) {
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
