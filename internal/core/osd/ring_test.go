package osd

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// layout assigns an OSD to a bucket of each level, from the widest down.
type layout func(id int) []int

// tree returns the CRUSH hierarchy of a layout, with only what the ring reads.
func (l layout) tree(osds int) *crush.Map {
	m := &crush.Map{Buckets: []crush.Bucket{{ID: -1}}}
	index := map[string]int{}
	for id := range osds {
		parent, path := 0, l(id)
		for depth := range path {
			name := fmt.Sprint(path[:depth+1])
			if index[name] == 0 {
				index[name] = len(m.Buckets)
				b := crush.Bucket{ID: crush.ItemID(-1 - len(m.Buckets))}
				m.Buckets[parent].Items = append(m.Buckets[parent].Items, crush.Item{ID: b.ID})
				m.Buckets = append(m.Buckets, b)
			}
			parent = index[name]
		}
		m.Buckets[parent].Items = append(m.Buckets[parent].Items, crush.Item{ID: crush.ItemID(id)})
	}
	return m
}

func firstOSDs(n int) (osds []osdmap.OSDID) {
	for id := range osdmap.OSDID(n) {
		osds = append(osds, id)
	}
	return osds
}

// requireBounded checks that links are mutual, and that no OSD has too many or too few.
func requireBounded(t *testing.T, links [][]osdmap.OSDID, picks int) {
	t.Helper()
	for id, list := range links {
		if len(list) > picks+maxPickers(picks) || len(list) < min(picks, len(links)-1) {
			t.Fatalf("osd.%d has the neighbors %v", id, list)
		}
		for i, other := range list {
			if int(other) == id || slices.Index(list, other) != i || !slices.Contains(links[other], osdmap.OSDID(id)) {
				t.Fatalf("osd.%d has the neighbors %v, and %v has %v", id, list, other, links[other])
			}
		}
	}
}

// Whichever bucket fails, each of its OSDs has enough reporters outside it, at whichever level those are counted.
func TestRingSurvivesFailureDomains(t *testing.T) {
	t.Parallel()
	for name, l := range map[string]layout{
		"three hosts":             func(id int) []int { return []int{id % 3} },
		"hosts of four":           func(id int) []int { return []int{id / 4} },
		"thirteen hosts":          func(id int) []int { return []int{id % 13} },
		"two racks":               func(id int) []int { return []int{id % 2, id % 10} },
		"three racks, ten hosts":  func(id int) []int { return []int{id % 10 % 3, id % 10} },
		"twenty racks":            func(id int) []int { return []int{id / 5 % 20, id / 5} },
		"three zones of 3 racks":  func(id int) []int { return []int{id % 3, id % 9, id % 27} },
		"one room above the rest": func(id int) []int { return []int{0, id % 4, id % 12} },
	} {
		for _, size := range []struct{ osds, reporters int }{{13, 2}, {30, 2}, {100, 2}, {1000, 2}, {100, 3}, {300, 4}} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				picks := picksFor(size.reporters)
				links := link(l.tree(size.osds), firstOSDs(size.osds), picks)
				requireBounded(t, links, picks)
				if fewest := slices.MinFunc(links, func(a, b []osdmap.OSDID) int { return len(a) - len(b) }); len(fewest) < 6 {
					t.Errorf("an OSD has only the neighbors %v", fewest)
				}
				var paths [][]int
				for id := range links {
					paths = append(paths, l(id))
				}
				for depth := range l(0) {
					for id := range links {
						checkReporters(t, paths, links[id], id, depth, size.reporters)
					}
				}
			})
		}
	}
}

// checkReporters checks the neighbors that remain if an OSD's bucket at the given depth fails.
func checkReporters(t *testing.T, paths [][]int, neighbours []osdmap.OSDID, id, depth, reporters int) {
	t.Helper()
	for level := depth; level < len(paths[id]); level++ {
		countDomains := func(osds []osdmap.OSDID) int {
			var domains []int
			for _, other := range osds {
				path := paths[other]
				if path[depth] != paths[id][depth] && len(domains) < reporters && !slices.Contains(domains, path[level]) {
					domains = append(domains, path[level])
				}
			}
			return len(domains)
		}
		if n := countDomains(neighbours); n < reporters && n < countDomains(firstOSDs(len(paths))) {
			t.Fatalf("osd.%d at %v has the neighbors %v: without level %d, only %d domains of level %d",
				id, paths[id], neighbours, depth, n, level)
		}
	}
}

// The bound also holds if the failure domains are too uneven to watch each other, or if there are none.
func TestRingOfUnevenCluster(t *testing.T) {
	t.Parallel()
	lopsided := layout(func(id int) []int { return []int{min(id, 2)} })
	for _, tree := range []*crush.Map{lopsided.tree(200), lopsided.tree(20), nil} {
		for _, osds := range []int{1, 2, 5, 200} {
			requireBounded(t, link(tree, firstOSDs(osds), minPicks), minPicks)
		}
	}
}

// An OSD that goes down costs the others few new connections, however many they are.
func TestRingIsStable(t *testing.T) {
	t.Parallel()
	const osds, trials = 300, 30
	tree := layout(func(id int) []int { return []int{id % 3, id % 30} }).tree(osds)
	before, opened := link(tree, firstOSDs(osds), minPicks), 0
	for down := range trials {
		up := slices.Delete(firstOSDs(osds), down, down+1)
		for i, list := range link(tree, up, minPicks) {
			for _, other := range list {
				if !slices.Contains(before[up[i]], other) {
					opened++
				}
			}
		}
	}
	if all := osds * 2 * minPicks; opened/trials > all/20 {
		t.Errorf("a failure opens %d of %d links on average", opened/trials, all)
	}
}

// An OSD that is down and waits to boot has neighbors too, and a shared ring gives each OSD its own.
func TestRingIncludesItsOSD(t *testing.T) {
	t.Parallel()
	a := newAtlas(t, 20, 2)
	for id := range osdmap.OSDID(19) {
		a.up(id, wire.GID(100+id))
	}
	var shared Ring
	for _, id := range []osdmap.OSDID{0, 19, 1, 19} {
		tree, members := a.newest().Crush(), ringMembers(a.newest(), id)
		got, want := shared.neighbours(tree, members, id, minPicks), new(Ring).neighbours(tree, members, id, minPicks)
		if !slices.Equal(got, want) || len(got) < minPicks || slices.Contains(got, 19) {
			t.Errorf("%v has the neighbors %v, expected %v", id, got, want)
		}
	}
}

// While OSDs keep booting, an OSD keeps its neighbors, but not forever.
func TestNeighboursWaitForCalm(t *testing.T) {
	t.Parallel()
	a := newAtlas(t, 60, 2)
	n := neighbourhood{env: newEnv(Config{})}
	n.phase, n.scale.IsLarge = up, true
	var adoptedAt []int
	for second := 1; second < 60; second++ {
		if second <= 40 {
			a.up(osdmap.OSDID(second), wire.GID(100+second))
			var err error
			if n.cur, err = n.cfg.Atlas.Table(a.newest()); err != nil {
				t.Fatal(err)
			}
		}
		n.now.Mono = time.Duration(second) * time.Second
		before := n.of
		if n.current(); n.of != before {
			adoptedAt = append(adoptedAt, second)
		}
	}
	if want := []int{31, 43}; !slices.Equal(adoptedAt, want) {
		t.Errorf("new neighbors after %v seconds, expected %v", adoptedAt, want)
	}
}

func TestMinReporters(t *testing.T) {
	t.Parallel()
	all := wire.AllSettings{Set: []wire.SetFor{
		{Who: "mon", Name: "mon_osd_min_down_reporters", Value: "3"},
		{Who: "mon.a", Name: "mon_osd_min_down_reporters", Value: "5"},
		{Who: "osd", Name: "osd_max_backfills", Value: "9"},
	}}
	if set, unset := picksFor(minReporters(&all)), picksFor(minReporters(new(wire.AllSettings))); set != 10 || unset != minPicks {
		t.Errorf("%d picks for five reporters, and %d by default", set, unset)
	}
}
