package clustercmd

import (
	"slices"
	"testing"
)

func TestVersionsAreOrderedByNumber(t *testing.T) {
	want := []string{"", "zeph-osd 147cb23b", "zeph-osd 0.9.0+58029c82, go1.26", "zeph-osd 0.10.0-dev", "zeph-osd 1.0.0"}
	if got := slices.SortedFunc(slices.Values(slices.Sorted(slices.Values(want))), compareSoftware); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
