package crush

import (
	"fmt"
	"math"
	"slices"
	"testing"
)

// cluster returns a map with racks × hosts × disks of equal weight. The failure domain is the host for rules 0 (firstn)
// and 1 (indep), and the rack for rules 2 and 3.
func cluster(racks, hosts, disks int) *Map {
	m := &Map{Tunables: DefaultTunables(), Types: []Type{{0, "osd"}, {1, "host"}, {3, "rack"}, {11, "root"}}}
	root := Bucket{ID: -1, Name: "default", Type: 11, Alg: Straw2}
	m.Buckets = append(m.Buckets, root)
	osd := ItemID(0)
	for r := range racks {
		rack := len(m.Buckets)
		m.Buckets = append(m.Buckets, Bucket{ID: ItemID(-1 - rack), Name: fmt.Sprintf("r%d", r), Type: 3, Alg: Straw2})
		for h := range hosts {
			host := Bucket{ID: ItemID(-1 - len(m.Buckets)), Name: fmt.Sprintf("r%dh%d", r, h), Type: 1, Alg: Straw2}
			for range disks {
				m.Devices = append(m.Devices, Device{ID: osd, Name: fmt.Sprintf("osd.%d", osd)})
				host.Items = append(host.Items, Item{osd, One})
				osd++
			}
			m.Buckets = append(m.Buckets, host)
			m.Buckets[rack].Items = append(m.Buckets[rack].Items, Item{host.ID, host.Weight()})
		}
		m.Buckets[0].Items = append(m.Buckets[0].Items, Item{m.Buckets[rack].ID, m.Buckets[rack].Weight()})
	}
	for i, step := range []Step{
		{OpChooseleafFirstn, 0, 1}, {OpChooseleafIndep, 0, 1}, {OpChooseleafFirstn, 0, 3}, {OpChooseleafIndep, 0, 3},
	} {
		kind := Replicated
		if !step.Op.IsFirstn() {
			kind = Erasure
		}
		m.Rules = append(m.Rules, Rule{ID: RuleID(i), Name: fmt.Sprintf("rule%d", i), Type: kind, MinSize: 1, MaxSize: 10,
			Steps: []Step{{Op: OpTake, Arg1: -1}, step, {Op: OpEmit}}})
	}
	return m
}

// mapAll returns the mappings of x from 0 to n−1 under one rule.
func mapAll(t testing.TB, m *Map, rule RuleID, count int, n uint32, weights []Weight) [][]ItemID {
	t.Helper()
	mp := newMapper(t, m)
	var s Scratch
	all := make([][]ItemID, n)
	for x := range n {
		all[x] = mp.Map(nil, &s, Query{Rule: rule, X: x, Count: count, Reweight: weights})
	}
	return all
}

// moved returns the number of replicas that are on a different device than before. Their positions do not matter.
func moved(before, after [][]ItemID) int {
	n := 0
	for x := range before {
		for _, id := range after[x] {
			if !slices.Contains(before[x], id) {
				n++
			}
		}
	}
	return n
}

// TestAddingADeviceMovesLittle checks that when a device is added, the fraction of replicas that move is at most the
// new device's share of the weight times the depth of the hierarchy. The depth matters because the device adds weight
// to its ancestor at every level, and each of those changes moves data.
func TestAddingADeviceMovesLittle(t *testing.T) {
	t.Parallel()
	before := cluster(4, 4, 4)
	after, err := before.AddDevice(Device{ID: 64, Name: "osd.64"}, One, Location{{"host", "r1h2"}})
	if err != nil {
		t.Fatal(err)
	}
	checkMoves(t, before, after, One)
}

// TestRemovingADeviceMovesLittle checks that when a device is removed, the fraction of replicas that move is at most
// that device's share of the weight times the depth of the hierarchy.
func TestRemovingADeviceMovesLittle(t *testing.T) {
	t.Parallel()
	before := cluster(4, 4, 4)
	after, err := before.Remove(37)
	if err != nil {
		t.Fatal(err)
	}
	checkMoves(t, before, after, One)
}

func checkMoves(t *testing.T, before, after *Map, changed Weight) {
	const inputs, copies, levels = 20_000, 3, 3
	all := before.Buckets[0].Weight()
	for rule := RuleID(0); rule < 4; rule++ {
		a := mapAll(t, before, rule, copies, inputs, fullWeights(before))
		b := mapAll(t, after, rule, copies, inputs, fullWeights(after))
		n := moved(a, b)
		share := float64(changed) / float64(max(all, after.Buckets[0].Weight()))
		least := share * inputs * copies
		if float64(n) > levels*least || float64(n) < 0.8*least {
			t.Errorf("rule %d: %d of %d copies moved; the device's share is %.0f, %d levels allow %.0f",
				rule, n, inputs*copies, least, levels, levels*least)
		}
	}
}

// TestSpreadIsRandom distributes replicas over 1,000 equal devices, 100 per device on average. The standard deviation
// must be about the square root of the mean, as it is for independent random draws and for Ceph.
func TestSpreadIsRandom(t *testing.T) {
	t.Parallel()
	const devices, copies, inputs = 1000, 3, 33_333
	for _, hash := range []Hash{RJenkins1, XXHash64} {
		m := cluster(5, 20, 10)
		for i := range m.Buckets {
			m.Buckets[i].Hash = hash
		}
		per := make([]float64, devices)
		for _, mapping := range mapAll(t, m, 0, copies, inputs, fullWeights(m)) {
			for _, id := range mapping {
				per[id]++
			}
		}
		mean := float64(copies*inputs) / devices
		variance := 0.0
		for _, n := range per {
			variance += (n - mean) * (n - mean) / devices
		}
		deviation, root := math.Sqrt(variance), math.Sqrt(mean)
		t.Logf("%v: standard deviation %.2f, mean %.2f, square root of the mean %.2f", hash, deviation, mean, root)
		if ratio := deviation / root; ratio < 0.85 || ratio > 1.15 {
			t.Errorf("%v: standard deviation %.2f, mean %.2f: the ratio to its square root is %.2f, want about 1", hash, deviation, mean, ratio)
		}
	}
}

// TestWeightsAreRespected checks that devices get replicas in proportion to their weights, within five standard
// deviations. It places only one replica per input, because multiple replicas must be on distinct devices, which would
// skew the proportions.
func TestWeightsAreRespected(t *testing.T) {
	t.Parallel()
	const inputs = 100_000
	m := cluster(2, 3, 4)
	for i := range m.Devices {
		var err error
		if m, err = m.Reweight(ItemID(i), One/4+Weight(i)*One/3); err != nil {
			t.Fatal(err)
		}
	}
	per := make([]int, len(m.Devices))
	for _, mapping := range mapAll(t, m, 0, 1, inputs, fullWeights(m)) {
		per[mapping[0]]++
	}
	total := m.Buckets[0].Weight().Float()
	for i, n := range per {
		share := (One/4 + Weight(i)*One/3).Float() / total
		sigma := math.Sqrt(inputs * share * (1 - share))
		if diff := math.Abs(float64(n) - share*inputs); diff > 5*sigma {
			t.Errorf("osd.%d has %d, want %.0f ± %.0f", i, n, share*inputs, sigma)
		}
	}
}

// TestReweightKeepsItsShare checks that a device with reweight w keeps a fraction w of its replicas, and gets no new
// ones.
func TestReweightKeepsItsShare(t *testing.T) {
	t.Parallel()
	m := cluster(2, 4, 4)
	weights := fullWeights(m)
	before := mapAll(t, m, 0, 3, 50_000, weights)
	weights[9] = One / 4
	after := mapAll(t, m, 0, 3, 50_000, weights)
	had, kept := 0, 0
	for x := range before {
		if slices.Contains(before[x], 9) {
			had++
		}
		if slices.Contains(after[x], 9) {
			kept++
			if !slices.Contains(before[x], 9) {
				t.Fatalf("x %d: osd.9 got a new copy although its reweight fell", x)
			}
		}
	}
	if share := float64(kept) / float64(had); share < 0.22 || share > 0.28 {
		t.Errorf("kept %d of %d, want a quarter", kept, had)
	}
}

// TestIndepKeepsPositions marks a device out, and checks that the other positions of an indep mapping keep their
// devices. In rare cases a second position changes too, because its device was chosen to replace the out device.
func TestIndepKeepsPositions(t *testing.T) {
	t.Parallel()
	m := cluster(4, 4, 4)
	weights := fullWeights(m)
	before := mapAll(t, m, 1, 6, 20_000, weights)
	weights[21] = 0
	after := mapAll(t, m, 1, 6, 20_000, weights)
	lost, shifted := 0, 0
	for x := range before {
		for i, id := range before[x] {
			switch {
			case id == 21:
				lost++
			case after[x][i] != id:
				shifted++
			}
		}
	}
	if lost == 0 || shifted > lost/5 {
		t.Errorf("%d positions lost their device, %d others changed", lost, shifted)
	}
}

// TestFirstnShiftsLaterItems marks a device out and checks the firstn mappings that contained it. The remaining devices
// keep their order, those after the out device shift forward, and a replacement is added.
func TestFirstnShiftsLaterItems(t *testing.T) {
	t.Parallel()
	m := cluster(4, 4, 4)
	weights := fullWeights(m)
	before := mapAll(t, m, 0, 3, 20_000, weights)
	weights[21] = 0
	after := mapAll(t, m, 0, 3, 20_000, weights)
	hit, stayed, up := 0, 0, 0
	for x := range before {
		i := slices.Index(before[x], 21)
		if i < 0 {
			if !slices.Equal(before[x], after[x]) {
				t.Fatalf("x %d: %v became %v without osd.21", x, before[x], after[x])
			}
			continue
		}
		hit++
		rest := slices.Delete(slices.Clone(before[x]), i, i+1)
		common := slices.DeleteFunc(slices.Clone(after[x]), func(id ItemID) bool { return !slices.Contains(rest, id) })
		if slices.Equal(rest, common) {
			stayed++
		}
		if slices.Equal(rest, after[x][:2]) {
			up++
		}
	}
	t.Logf("%d mappings lost osd.21: in %d the others stay in order, in %d they also move up", hit, stayed, up)
	if hit == 0 || stayed < hit*9/10 || up < hit/2 {
		t.Errorf("%d mappings lost osd.21: in %d the others stay in order, in %d they also move up", hit, stayed, up)
	}
}

// TestReplicasNeverShareADomain checks mappings with more replicas than failure domains, and with many devices out.
// Such mappings may be too short (firstn) or have holes (indep), but must never put two replicas in one domain.
func TestReplicasNeverShareADomain(t *testing.T) {
	t.Parallel()
	m := cluster(3, 3, 2)
	parents := m.Parents()
	host := func(id ItemID) ItemID { return parents[id][0] }
	rack := func(id ItemID) ItemID { return parents[host(id)][0] }
	for out := range 17 {
		weights := fullWeights(m)
		for i := range out {
			weights[i*7%18] = 0
		}
		for rule := RuleID(0); rule < 4; rule++ {
			domain := host
			if rule >= 2 {
				domain = rack
			}
			for x, mapping := range mapAll(t, m, rule, 5, 200, weights) {
				if firstn := rule%2 == 0; firstn && slices.Contains(mapping, None) || !firstn && len(mapping) != 5 {
					t.Fatalf("rule %d x %d: %v", rule, x, mapping)
				}
				seen := make(map[ItemID]bool)
				for _, id := range mapping {
					if id == None {
						continue
					}
					if weights[id] == 0 {
						t.Fatalf("rule %d x %d: osd.%d is out", rule, x, id)
					}
					if seen[domain(id)] {
						t.Fatalf("rule %d x %d: %v shares %s", rule, x, mapping, m.ItemName(domain(id)))
					}
					seen[domain(id)] = true
				}
			}
		}
	}
}
