package index

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/client"
)

// testLongKeys compares scans with a sorted list, for random keys around the lengths at which keys are split.
func testLongKeys(t *testing.T, pool client.Pool) {
	x, random := create(t, pool, 3), rand.New(rand.NewPCG(1, 2))
	newKey := func() string {
		key := ""
		for _, end := range []int{headBytes - 2, MaxKey - 1, MaxLongKey - 4}[:1+random.IntN(3)] {
			key += strings.Repeat("k", max(end-len(key), 0))
			key += []string{"", "\x01", "kk", "€", "\U0010FFFF"}[random.IntN(5)]
		}
		return key
	}
	var all []string // the rows, as returned by rowKey
	for range 60 {
		key, subs := newKey(), []string{"", "1", strings.Repeat("s", MaxSub)}[:1+random.IntN(3)]
		mustChange(t, x, key, func(r *Rows) error {
			for _, sub := range subs {
				r.Set(kind, sub, []byte(rowKey(kind, key, sub)))
			}
			return nil
		})
		for _, sub := range subs {
			all = append(all, rowKey(kind, key, sub))
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	for i := range 60 {
		prefix, skip, start := "", Position{Key: newKey(), PastAll: true}, Position{}
		if i%3 == 1 {
			prefix = newKey()
		}
		if i > 0 {
			start = []Position{{Key: newKey(), Sub: "1"}, {Key: newKey(), PastKey: true}, {}}[random.IntN(3)]
		}
		var got, want []string
		for _, row := range all {
			if strings.HasPrefix(row[1:], prefix) && row > start.from(kind) && (len(want) < 5 || row > skip.from(kind)) {
				want = append(want, row)
			}
		}
		scan := x.Scan(t.Context(), kind, prefix, start).Expect(1)
		for row, err := range scan.Rows() {
			if err != nil || string(row.Value) != rowKey(kind, row.Key, row.Sub) {
				t.Fatalf("scan %d: got %q, %v", i, row, err)
			}
			if got = append(got, string(row.Value)); len(got) == 5 {
				scan.SkipTo(skip)
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("scan %d returned %d rows that differ from the %d expected", i, len(got), len(want))
		}
	}
	for _, k := range all {
		row, _ := parseRow(k, nil)
		mustChange(t, x, row.Key, func(r *Rows) error {
			first, err := r.First(kind, "")
			if err == nil && first.Value != nil && string(first.Value) != rowKey(kind, row.Key, first.Sub) {
				t.Errorf("First returned a row of another key: %q", first)
			}
			r.Set(kind, row.Sub, nil)
			return err
		})
	}
	for _, s := range x.shards {
		if now, err := s.state(t.Context(), client.OmapRange{Limit: 1}); err != nil || len(now.Omap[0].Rows) > 0 {
			t.Errorf("%s is not empty: %v", s.name, err)
		}
	}
}
