package record

import (
	"testing"

	"zeph/pkg/scenario"
)

// The health is ok only if a leader has the reports of all OSDs, and finds no fault in them.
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
