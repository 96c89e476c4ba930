package osd

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// The omap sizes that primaries report stay correct after writes, removals, a split and a change of primaries. The PG
// has more objects than a primary can measure in one store read.
func TestOmapBytes(t *testing.T) {
	t.Parallel()
	m := newMini(t, 3)
	m.pgs = 1
	m.begin()
	var names []string
	for i := range 1200 {
		names = append(names, fmt.Sprint("o", i))
	}
	change := func(names []string, step wire.StepOp, value string) {
		t.Helper()
		if err := errors.Join(m.burst(names, step, []byte(value))...); err != nil {
			t.Fatal(err)
		}
	}
	want := func(what string, bytes int) {
		t.Helper()
		m.run(what, time.Minute, func() bool {
			pool, _ := m.atlas.newest().Pool(1)
			sum := 0
			for seed := range pool.PGNum {
				id := osdmap.PGID{Pool: 1, Seed: seed}
				replica := m.primary(id).core.PG(id)
				if replica == nil || replica.Stat().Omap != wire.OmapCounted {
					return false
				}
				sum += int(replica.Stat().OmapBytes)
			}
			return sum == bytes
		})
	}
	entry := len(burstKey) + len("value")
	change(names, wire.StepSetOmap, "value")
	want("written", 1200*entry)
	change(names[:10], wire.StepSetOmap, "v")
	want("overwritten", 1200*entry-10*len("alue"))
	change(names[:5], wire.StepRemove, "")
	change(names[5:10], wire.StepClearOmap, "")
	want("removed", 1190*entry)

	primary := m.primary(osdmap.PGID{Pool: 1})
	m.kill(primary)
	m.atlas.down(primary.id)
	m.hint()
	want("counted by the next primary", 1190*entry)
	m.atlas.split(2, nil)
	m.hint()
	want("split", 1190*entry)
}
