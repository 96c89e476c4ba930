package balance

import (
	"math"
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

func TestPrimariesEndWithinOneOfTheirShare(t *testing.T) {
	t.Parallel()
	in := layout{repeat(6, host{1, 2, 4}), []poolSpec{{"hosts", 3, 512, tib}, {"hosts", 2, 32, tib}}}.build(1)
	in = in.edit(func(c *osdmap.Change) { c.OSDs[2] = osdmap.OSDChange{PrimaryAffinity: new(crush.Weight(0))} })
	opt := Options{Primaries: true}
	after := verify(t, in, opt, Optimize(in, opt))
	type key struct {
		pool osdmap.PoolID
		osd  osdmap.OSDID
	}
	surplus := make(map[key]float64)
	for pg, m := range after.each {
		surplus[key{pg.Pool, m.UpPrimary}]++
		willing := 0.0
		for _, id := range m.Up {
			willing += float64(count(id != 2))
		}
		for _, id := range m.Up {
			surplus[key{pg.Pool, id}] -= float64(count(id != 2)) / willing
		}
	}
	for k, n := range surplus {
		if math.Abs(n) > 1.001 || k.osd == 2 && n != 0 {
			t.Errorf("pool %d: %v is %.2f primaries from its share", k.pool, k.osd, n)
		}
	}
	dataOnly := in.apply(Optimize(in, Options{}).Moves)
	if moves := placement.CompareTables(dataOnly.Table, after.Table, nil); moves.Copies > 0 {
		t.Errorf("balancing the primaries moves %d replicas", moves.Copies)
	}
}

func TestPrimariesStayInTheFirstTake(t *testing.T) {
	t.Parallel()
	in := layout{classes.hosts, []poolSpec{{"hybrid", 3, 64, tib}, {"ec", 4, 64, tib}}}.build(1)
	for _, m := range Optimize(in, Options{Primaries: true}).Moves {
		if m.Kind == SetPrimary {
			t.Errorf("%+v: the rule wants an SSD as primary, and shards keep their position", m)
		}
	}
}
