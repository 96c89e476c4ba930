package balance

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

func (in Input) autoOut(id osdmap.OSDID) Input {
	return in.edit(func(c *osdmap.Change) { c.OSDs[id] = osdmap.OSDChange{AutoOut: true} })
}

// transfers returns the moves that pg_temps show, as if none had started.
func (in Input) transfers() (all []Transfer) {
	for pg, m := range in.each {
		to := slices.DeleteFunc(slices.Clone(m.Up), func(id osdmap.OSDID) bool { return slices.Contains(m.Acting, id) })
		if len(to) > 0 {
			all = append(all, Transfer{PG: pg, To: to, Left: in.Bytes(pg), Degraded: len(m.Acting) < len(m.Up)})
		}
	}
	return all
}

// TestRescueConverges repeats short plans on disks with random amounts of room.
func TestRescueConverges(t *testing.T) {
	moves := 0
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 1))
		in := layout{repeat(5, host{1, 1}), []poolSpec{{"hosts", 3, 64, tib}}}.build(seed)
		in.Disks = map[osdmap.OSDID]Disk{}
		for _, o := range Eval(in).OSDs {
			in.Disks[o.ID] = Disk{Size: tib, Used: o.Load, Limit: o.Load + rng.Uint64N(100*gib)}
		}
		in = in.beforeBackfill("osd down 0; osd out 0; osd reweight 5 0.7")
		start := in
		for round := 0; ; round++ {
			r := NewRescue(in, in.transfers(), Options{MaxMoves: 3})
			if r == nil || len(r.Run(math.MaxInt).Moves) == 0 {
				break
			}
			if round == 30 {
				t.Fatalf("seed %d: the search does not end: %+v", seed, r.plan.Moves)
			}
			moves += len(r.plan.Moves)
			in = in.apply(r.plan.Moves)
		}
		if bad := Review(in.Table); len(bad) > 0 {
			t.Errorf("seed %d: illegal upmaps: %+v", seed, bad)
		}
		c := newCluster(in, Options{})
		for pg, was := range start.each {
			now, _ := in.Table.PG(pg)
			for id, disk := range in.Disks {
				had, has := slices.Contains(was.Up, id), slices.Contains(now.Up, id)
				isComplete := slices.Contains(was.Acting, id)
				if had && !has && isComplete {
					t.Errorf("seed %d: pg %v loses its complete replica on %v", seed, pg, id)
				}
				if has && !had && !isComplete && disk.Used+c.osd(id).incoming >= disk.Limit {
					t.Errorf("seed %d: pg %v does not fit on %v either", seed, pg, id)
				}
			}
		}
	}
	if moves < 100 {
		t.Errorf("only %d moves", moves)
	}
}

// TestDormantItemsChangeNoMapping marks OSDs out and in at random, under every kind of rule.
func TestDormantItemsChangeNoMapping(t *testing.T) {
	in := classes.build(1)
	in = in.apply(NewSearch(in, Options{}).Run(math.MaxInt).Moves)
	rng, dormant := rand.New(rand.NewPCG(1, 1)), 0
	for range 20 {
		if id := osdmap.OSDID(rng.IntN(8)); in.Table.Map().IsIn(id) {
			in = in.autoOut(id)
		} else {
			in = in.imagine("osd in " + id.String())
		}
		strict := in.apply(Review(in.Table))
		in = in.apply(ReviewKeepingDormant(in.Table))
		for pg, got := range in.each {
			if want, _ := strict.Table.PG(pg); !slices.Equal(got.Up, want.Up) {
				t.Fatalf("pg %v is on %v instead of %v", pg, got.Up, want.Up)
			}
		}
		dormant += len(Review(in.Table))
	}
	if dormant == 0 {
		t.Error("no item was dormant")
	}
}
