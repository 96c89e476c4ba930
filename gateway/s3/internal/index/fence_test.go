package index

import (
	"slices"
	"testing"

	"zeph/pkg/client"
)

// testFence checks that a change which has seen a stamp cannot commit after a fence.
func testFence(t *testing.T, pool client.Pool) {
	x, other := create(t, pool, 1), New(pool, 1)
	var seen []string
	change := func(stamp string, meanwhile func()) {
		mustChange(t, x, "a", func(r *Rows) error {
			if _, err := r.Get(kind, ""); err != nil {
				return err
			}
			seen = append(seen, r.Stamp())
			meanwhile()
			r.SetStamp(stamp)
			r.Set(kind, "", []byte(stamp))
			return nil
		})
	}
	change("one", func() {})
	change("two", func() {
		if len(seen) <= 3 { // the second fence finds no stamp, and must still make the change start again
			if err := other.Fence(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
	// After each conflict, the change is called once with the outdated rows in order to find out what to read.
	if got := slices.Compact(slices.Clone(seen)); seen[len(seen)-1] != "" || !slices.Equal(got[:2], []string{"", "one"}) {
		t.Errorf("the changes saw the stamps %q", seen)
	}
	seen = nil
	if change("three", func() {}); !slices.Equal(seen, []string{"two"}) {
		t.Errorf("the last change saw the stamps %q", seen)
	}
}
