package clustercmd

import (
	"maps"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
)

// Lowering osd.replicas must be advised only if that removes exactly the drained OSDs.
func TestChartAdvice(t *testing.T) {
	t.Parallel()
	all := maps.All(map[osdmap.OSDID]osdmap.OSD{0: {}, 1: {}, 2: {}, 3: {}, 4: {}})
	for _, c := range []struct {
		drained []osdmap.OSDID
		want    string
	}{
		{[]osdmap.OSDID{4}, "osd.replicas=4"},
		{[]osdmap.OSDID{3, 4}, "osd.replicas=3"},
		{[]osdmap.OSDID{3}, "kubectl drain"},
		{[]osdmap.OSDID{0, 4}, "kubectl drain"},
		{[]osdmap.OSDID{2, 3, 4}, "kubectl drain"},
	} {
		if got := chartAdvice(c.drained, all); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %q, want %q", c.drained, got, c.want)
		}
	}
}
