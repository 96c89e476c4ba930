package clustercmd

import (
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

func TestRedate(t *testing.T) {
	t.Parallel()
	const ahead = 1_000_000
	var l mapLog
	for e := range osdmap.Epoch(5) {
		l.Epochs = append(l.Epochs, mapEpoch{Epoch: e + 1, TimeMS: ahead + osdmap.UnixMilli(e)})
	}
	l.redate(map[osdmap.Epoch]osdmap.UnixMilli{2: 11, 4: ahead + 500})
	var got []osdmap.UnixMilli
	for _, e := range l.Epochs {
		got = append(got, e.TimeMS)
	}
	if want := []osdmap.UnixMilli{10, 11, 12, ahead + 3, ahead + 4}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
