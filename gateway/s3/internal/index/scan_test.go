package index

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/client"
)

// testMerge compares merged scans with a sorted list. The pages are small, some keys are long, and after each row that
// the scan returns, a value of a random key moves between the two kinds.
func testMerge(t *testing.T, pool client.Pool) {
	const other = 'o'
	x, random := create(t, pool, 2), rand.New(rand.NewPCG(3, 4))
	head := strings.Repeat("k", headBytes)
	names := []string{"a", "a\x01", "b", "c", head, head + "a", head + strings.Repeat("l", 110), head + strings.Repeat("m", 110), head + "z", "z"}
	var all []string
	for i, key := range names {
		subs := []string{}
		for n := range []int{1, 30, 2}[i%3] {
			subs, all = append(subs, fmt.Sprintf("%02d", n)), append(all, rowKey(kind, key, fmt.Sprintf("%02d", n)))
		}
		mustChange(t, x, key, func(r *Rows) error {
			r.Set(kind, "", []byte(subs[0]))
			for _, sub := range subs[1:] {
				r.Set(other, sub, []byte(sub))
			}
			return nil
		})
	}
	// move demotes the key's first value in favor of an earlier one that the test ignores, or undoes that.
	move := func(r *Rows) error {
		value, err := r.Get(kind, "")
		if string(value) == "00" {
			r.Set(kind, "", []byte("-"))
			r.Set(other, "00", value)
		} else {
			r.Set(kind, "", []byte("00"))
			r.Set(other, "00", nil)
		}
		return err
	}
	for i := range 12 {
		start := Position{}
		if i > 1 {
			start = Position{Key: names[i-2], Sub: []string{"", "00", "07"}[random.IntN(3)]}
		}
		want := slices.DeleteFunc(slices.Clone(all), func(row string) bool { return row <= start.from(kind) })
		scan := x.Scan(t.Context(), kind, "", start).Merge(other, func(r Row) string { return string(r.Value) })
		for _, p := range scan.parts {
			p.page = 1
		}
		var got []string
		for row, err := range scan.Rows() {
			if err != nil {
				t.Fatal(err)
			}
			if row.Sub != "-" {
				got = append(got, rowKey(kind, row.Key, row.Sub))
			}
			if i%4 == 1 {
				mustChange(t, x, names[random.IntN(len(names))], move)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the scan after %.5q/%s returned %d rows, want %d", start.Key, start.Sub, len(got), len(want))
		}
	}
}
