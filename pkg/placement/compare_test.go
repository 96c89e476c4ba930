package placement

import (
	"slices"
	"testing"

	"zeph/pkg/crush"
)

// TestAlgorithmsPlaceDistinctNodes checks that every algorithm returns the requested number of nodes, all different.
func TestAlgorithmsPlaceDistinctNodes(t *testing.T) {
	t.Parallel()
	algos, err := Algorithms(small(t).Crush(), 0)
	if err != nil {
		t.Fatal(err)
	}
	for i, a := range algos {
		if a.Name() != AlgorithmNames()[i] {
			t.Errorf("algorithm %d is %s, but AlgorithmNames has %s", i, a.Name(), AlgorithmNames()[i])
		}
		for x := range uint32(500) {
			for _, n := range []int{1, 3, 5} {
				got := a.Place(nil, x, n)
				sorted := slices.Sorted(slices.Values(got))
				if len(got) != n || len(slices.Compact(sorted)) != n {
					t.Fatalf("%s: x %d: %v, want %d nodes", a.Name(), x, got, n)
				}
			}
		}
	}
}

// TestTrialShowsDifferences checks the expected differences between placement algorithms: only CRUSH separates failure
// domains, modulo hashing moves nearly everything, and rendezvous hashing moves the least.
func TestTrialShowsDifferences(t *testing.T) {
	t.Parallel()
	scores, err := Trial{Map: small(t).Crush(), Rule: 0, Copies: 3, Inputs: 5000}.Run(neverStopped)
	if err != nil {
		t.Fatal(err)
	}
	by := make(map[string]Score)
	for _, s := range scores {
		by[s.Algorithm] = s
		sameLeast := s.Add.Least == scores[0].Add.Least && s.Remove.Least == scores[0].Remove.Least
		if !sameLeast || s.Add.Least == 0 || s.Remove.Least == 0 || s.Spread < 0 || s.Most < 1 {
			t.Errorf("%+v", s)
		}
	}
	if by["crush"].Shared != 0 || by["rendezvous"].Shared == 0 || by["modulo"].Shared == 0 {
		t.Error("copies in one failure domain: want none with CRUSH, and some with rendezvous and modulo")
	}
	if m := by["modulo"].Add; m.Moved < 10_000 {
		t.Errorf("modulo moves %d of 15000 copies", m.Moved)
	}
	if r := by["rendezvous"].Add; float64(r.Moved) > 1.3*float64(r.Least) {
		t.Errorf("rendezvous moves %d copies, the least possible is %d", r.Moved, r.Least)
	}
	if c := by["crush"].Add; c.Moved > 3*c.Least {
		t.Errorf("CRUSH moves %d copies, the least possible is %d: want at most 3 times as many in 3 levels", c.Moved, c.Least)
	}
}

func TestCompareNeedsDevices(t *testing.T) {
	t.Parallel()
	m := small(t).Crush()
	if _, err := (Trial{Map: m, Rule: 9, Copies: 3, Inputs: 10}).Run(neverStopped); err == nil {
		t.Error("a rule that does not exist was accepted")
	}
	for id := range crush.ItemID(17) {
		var err error
		if m, err = m.Reweight(id, 0); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := (Trial{Map: m, Rule: 0, Copies: 3, Inputs: 10}).Run(neverStopped); err == nil {
		t.Error("a cluster with one device was accepted")
	}
}

// TestWhyEndsInTheMapping checks that, in the explanation that Why returns, the items accepted by the last choose step
// equal the raw mapping.
func TestWhyEndsInTheMapping(t *testing.T) {
	t.Parallel()
	m := small(t)
	mp, err := New(m)
	if err != nil {
		t.Fatal(err)
	}
	for pool := range m.Pools() {
		if pool.Name == "two" {
			continue // its rule has two emit steps
		}
		for _, name := range []string{"a", "b", "cat.jpg", "日本語"} {
			e, err := mp.Why(&pool, Object{Name: name})
			if err != nil {
				t.Fatal(err)
			}
			got := make([]crush.ItemID, len(e.Mapping.Raw))
			for _, s := range e.Steps {
				for _, ev := range s.Events {
					if j := ev.Decision; j != nil && j.Leaf && j.Outcome == crush.Accepted {
						got[j.Position] = j.Item
					}
					if d := ev.Draw; d != nil {
						longest := slices.MinFunc(d.Straws, func(a, b crush.Straw2Draw) int { return int(a.Quotient) - int(b.Quotient) })
						if longest.Item != d.Winner {
							t.Fatalf("%d was chosen, but %d has the longest straw", d.Winner, longest.Item)
						}
					}
				}
			}
			for i, id := range e.Mapping.Raw {
				if got[i] != crush.ItemID(id) {
					t.Fatalf("%s/%s: the explanation ends with %v, the mapping is %v", pool.Name, name, got, e.Mapping.Raw)
				}
			}
		}
	}
}

func neverStopped() error { return nil }
