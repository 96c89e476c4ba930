package status

import (
	"fmt"
	"testing"

	"zeph/pkg/osdmap"
)

func TestForms(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		got  any
		want string
	}{
		{IDs(nil) == nil, "false"},
		{IDs([]osdmap.OSDID{3, osdmap.NoOSD})[1] == -1, "true"},
		{List("") == nil, "false"},
		{len(List("")), "0"},
		{List("noout,noin"), "[noout noin]"},
		{HasState("active+clean", "clean"), "true"},
		{HasState("activating+unclean", "clean"), "false"},
		{OSDNames([]osdmap.OSDID{1, 2}), "osd.1, osd.2"},
		{OSDNames([]osdmap.OSDID{0, 1, 2, 3, 4, 5, 6, 7, 8}), "osd.0, osd.1, osd.2, osd.3, osd.4, osd.5, osd.6, osd.7 and 1 more"},
		{CopiesText(1), "1 copy"},
		{CopiesText(0), "0 copies"},
	} {
		if got := fmt.Sprint(c.got); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
