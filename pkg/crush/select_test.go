package crush

import (
	"fmt"
	"strings"
	"testing"
)

func TestSelectDevices(t *testing.T) {
	t.Parallel()
	m := &Map{
		Types: []Type{{ID: 1, Name: "host"}, {ID: 2, Name: "rack"}},
		Buckets: []Bucket{
			{ID: -1, Name: "r1", Type: 2, Items: []Item{{ID: -3}, {ID: -2}}},
			{ID: -2, Name: "h1", Type: 1, Items: []Item{{ID: 1}, {ID: 0}}},
			{ID: -3, Name: "7", Type: 1, Items: []Item{{ID: 2}}},
			{ID: -4, Name: "empty", Type: 1},
		},
	}
	for words, want := range map[string]string{
		"9 osd.3": "[9 3]", "r1": "[0 1 2]", "2 host=h1 1": "[2 0 1]", "7": "[7]", "host=7": "[2]",
		"rack=h1": "expected an id", "h9": "expected an id", "-1": "expected an id", "h1 empty": "empty contains no OSDs",
	} {
		if got := fmt.Sprint(m.SelectDevices(strings.Fields(words)...)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", words, got, want)
		}
	}
	if got := fmt.Sprint((*Map)(nil).SelectDevices("3", "h1")); !strings.Contains(got, "expected an id") {
		t.Errorf("without a map: %s", got)
	}
}
