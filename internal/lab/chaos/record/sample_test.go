package record

import (
	"testing"

	"zeph/internal/sim/scenario"
)

// The condition "health is ok" holds only if the monitor leader has reports from all OSDs and those reports show no
// problem.
func TestHealthIsOK(t *testing.T) {
	ok := scenario.Condition{Of: "health", Is: "ok"}
	for _, test := range []struct {
		sample Sample
		want   bool
	}{
		{Sample{Leader: "a"}, true},
		{Sample{}, false},
		{Sample{Leader: "a", Health: []string{"OSD_DOWN"}}, false},
		{Sample{Leader: "a", HealthUnknown: true}, false},
	} {
		if got := ok.Holds(&test.sample); got != test.want {
			t.Errorf("%+v: %v, expected %v", test.sample, got, test.want)
		}
	}
}
