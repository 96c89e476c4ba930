package zephtest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestListAcrossSplit lets a pool split twice during one listing, and resumes another listing after the splits.
func TestListAcrossSplit(t *testing.T) {
	t.Parallel()
	bubble.Test(t, func(t *testing.T) {
		c := zephtest.Start(t, 1, 3)
		pool := c.Pool("demo")
		for i := range 100 {
			if _, err := pool.Put(t.Context(), fmt.Sprint("object", i), strings.NewReader("x"), client.PutOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		// list lists the pool's objects. After the nth object, it raises pg_num to splits[n] if that entry exists.
		list := func(opt client.ListOptions, splits map[int]int) (names []string) {
			for info, err := range pool.List(t.Context(), opt) {
				if err != nil {
					t.Fatal(err)
				}
				names = append(names, info.Name)
				if pgs := splits[len(names)]; pgs > 0 {
					c.Command(nil, "pool set", client.Args{"name": "demo", "pg_num": fmt.Sprint(pgs)})
					c.Wait("the split", func(s *status.Status) bool { return s.PGs.Total == pgs })
				}
			}
			return names
		}
		want := list(client.ListOptions{}, nil)
		if got := list(client.ListOptions{}, map[int]int{1: 13, 40: 26}); len(want) != 100 || !slices.Equal(got, want) {
			t.Errorf("across the splits: %q\nbefore: %q", got, want)
		}
		if got := list(client.ListOptions{After: want[29]}, nil); !slices.Equal(got, want[30:]) {
			t.Errorf("after %s: %q", want[29], got)
		}
	})
}
