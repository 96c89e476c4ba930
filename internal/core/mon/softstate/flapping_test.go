package softstate

import (
	"slices"
	"testing"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

func TestFlapping(t *testing.T) {
	s := &OSD{Up: true}
	var v View
	v.OSDs = map[osdmap.OSDID]*OSD{2: s}
	const byCommand = 0
	for _, reason := range []wire.Reason{wire.Silent, byCommand, wire.Blocked, wire.Refused} {
		if got := v.Flapping(); got != nil {
			t.Fatalf("before the third failure: %v", got)
		}
		s.Reason = reason
		s.runChanged(&osdmap.OSD{}, v.Now)
		s.runChanged(&osdmap.OSD{Up: true}, v.Now)
		v.Now.Mono += 10 * time.Second
	}
	if got := v.Flapping(); !slices.Equal(got, []status.Flapping{{OSD: 2, Downs: 3, Seconds: 41}}) {
		t.Errorf("after the third failure: %v", got)
	}
	v.Now.Mono += flapWindow
	if got := v.Flapping(); got != nil {
		t.Errorf("much later: %v", got)
	}
}
