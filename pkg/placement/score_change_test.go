package placement

import (
	"fmt"
	"strings"
	"testing"

	"zeph/pkg/crush"
)

// bucketsOf returns the text of a map with two racks of three hosts of five devices, with an algorithm for each level.
func bucketsOf(host, rack string) string {
	var b strings.Builder
	b.WriteString("tunable choose_local_tries 0\ntunable choose_local_fallback_tries 0\ntunable choose_total_tries 50\n" +
		"tunable chooseleaf_descend_once 1\ntunable straw_calc_version 1\n")
	for id := range 30 {
		fmt.Fprintf(&b, "device %d osd.%[1]d\n", id)
	}
	b.WriteString("type 0 osd\ntype 1 host\ntype 2 rack\ntype 3 root\n")
	id := 0
	level := func(kind, alg, child string, buckets, items, weight int) {
		for i := range buckets {
			id--
			fmt.Fprintf(&b, "%s %[1]s.%d {\nid %d\nalg %s\nhash 0\n", kind, i, id, alg)
			for j := range items {
				fmt.Fprintf(&b, "item %s.%d weight %d\n", child, i*items+j, weight)
			}
			b.WriteString("}\n")
		}
	}
	level("host", host, "osd", 6, 5, 1)
	level("rack", rack, "host", 2, 3, 5)
	level("root", "straw2", "rack", 1, 2, 15)
	return b.String() + "rule r {\nid 0\ntype replicated\nmin_size 1\nmax_size 9\n" +
		"step take root.0\nstep choose firstn 0 type osd\nstep emit\n}\n"
}

// The expected movements come from crushtool --test for 3,000 inputs, after --add-item and --remove-item. In a
// uniform host, the first aborts and the second zeroes the weight of the whole host, so those maps were edited as text.
func TestMovementByBucketType(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		host, rack  string
		add, remove int
	}{
		{"uniform", "straw2", 509, 486},
		{"list", "straw2", 189, 261},
		{"tree", "straw2", 223, 257},
		{"straw", "straw2", 177, 225},
		{"straw2", "straw2", 177, 225},
		{"straw2", "uniform", 234, 261},
		{"uniform", "uniform", 586, 509},
		{"tree", "list", 236, 267},
		{"list", "tree", 220, 293},
	} {
		m, _, err := crush.ParseText([]byte(bucketsOf(tt.host, tt.rack)))
		if err != nil {
			t.Fatal(err)
		}
		scores, err := Trial{Map: m, Copies: 1, Inputs: 3000, Only: []string{"crush"}}.Run(neverStopped)
		if err != nil {
			t.Fatalf("%+v: %v", tt, err)
		}
		if s := scores[0]; s.Add != (Movement{tt.add, 97}) || s.Remove != (Movement{tt.remove, 100}) {
			t.Errorf("%+v: got %+v and %+v", tt, s.Add, s.Remove)
		}
	}
}

func TestFairCopies(t *testing.T) {
	t.Parallel()
	nodes := []Node{{ID: 0, Weight: crush.One}, {ID: 1, Weight: 8 * crush.One}, {ID: 2, Weight: crush.One}}
	for _, tt := range []struct {
		id           crush.ItemID
		copies, want int
	}{{0, 1, 100}, {1, 1, 800}, {1, 2, 1000}, {2, 2, 500}, {0, 3, 1000}, {0, 4, 1000}} {
		if got := (Trial{Copies: tt.copies, Inputs: 1000}).fairCopies(nodes, tt.id); got != tt.want {
			t.Errorf("%+v: got %d", tt, got)
		}
	}
}
