package mon

import (
	"encoding/base64"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// install sends the crush set command with an edited copy of an epoch's CRUSH map.
func (w *world) install(opts options) {
	st := w.mons[w.leader].state.(*State)
	m, ok := st.MapAt(osdmap.Epoch(opts.number("from", uint64(st.Epoch()))))
	if !ok {
		w.t.Fatalf("no such epoch: %v", opts)
	}
	next, err := m.Crush(), error(nil)
	if name := opts["without"]; name != "" {
		id, _ := next.ItemNamed(name)
		next, err = next.Remove(id)
	}
	if text := opts["weight"]; text != "" && err == nil {
		var weight crush.Weight
		if weight, err = crush.ParseWeight(text); err == nil {
			next, err = next.Reweight(0, weight)
		}
	}
	if err != nil {
		w.t.Fatal(err)
	}
	if opts["rules"] == "no" {
		next = next.Clone()
		next.Rules = nil
	}
	b, err := next.MarshalBinary()
	if err != nil {
		w.t.Fatal(err)
	}
	w.command([]string{"crush", "set"}, options{"map": base64.StdEncoding.EncodeToString(b), "base": m.Crush().Fingerprint()})
}
