package health

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func TestWatch(t *testing.T) {
	t.Parallel()
	const (
		begins = "health: OSD_NEARFULL: osd.1 is nearly full"
		ends   = "health: OSD_NEARFULL is over (osd.1 is nearly full)"
		well   = "health: the cluster is healthy"
	)
	muted := []Mute{{Code: "OSD_NEARFULL", Count: 1, Severity: status.Warn}}
	for _, tc := range []struct {
		name    string
		log     []string // lines logged by earlier leaders
		mutes   []Mute
		seconds string // one digit per second: the number of OSDs that are nearly full at that time
		want    []string
	}{
		{"found once", nil, nil, "0100", nil},
		{"begins and ends", nil, nil, "011100", []string{"2 " + begins, "5 " + ends, "5 " + well}},
		{"missed once", nil, nil, "011011", []string{"2 " + begins}},
		{"logged by an earlier leader", []string{begins}, nil, "111", nil},
		{"ended under an earlier leader", []string{begins, ends}, nil, "11", []string{"1 " + begins}},
		{"ended between leaders", []string{ends, begins}, nil, "00", []string{"1 " + ends, "1 " + well}},
		{"muted, worse once", []string{begins}, muted, "1121", nil},
		{"muted, worse", []string{begins}, muted, "1122", []string{"3 unmute: it got worse: 2 OSDs are nearly full: osd.1, osd.2"}},
		{"muted, over", nil, muted, "000000000000", []string{"11 unmute: the problem has cleared"}},
		{"sticky, over", nil, []Mute{{Code: "OSD_NEARFULL", Sticky: true}}, "000000000000", nil},
		{"sticky, expired", nil, []Mute{{Code: "OSD_NEARFULL", Sticky: true, Until: softtest.New().Now.Wall + 2000}}, "000", []string{"2 unmute: the mute has expired"}},
	} {
		c := softtest.New()
		for _, text := range tc.log {
			c.Log = append(c.Log, wire.LogLine{Channel: "cluster", Text: text})
		}
		var w Watch
		var got []string
		for second, digit := range tc.seconds {
			for id := osdmap.OSDID(1); id <= 2; id++ {
				if c.Beacons[id].Used = 0; rune(id) <= digit-'0' {
					c.Beacons[id].Used = 85 * softtest.GiB
				}
			}
			v := c.View()
			lines, ended := w.Compare(v, new(Checker).Health(v, tc.mutes, mayNameAll), tc.mutes)
			for _, line := range lines {
				got = append(got, fmt.Sprint(second, " ", line.Text))
			}
			for _, m := range ended {
				got = append(got, fmt.Sprint(second, " unmute: ", m.Why))
			}
			c.Pass(time.Second)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s:\n got %q\nwant %q", tc.name, got, tc.want)
		}
	}
}
