package softstate_test

import (
	"testing"

	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
)

// If the last OSD that is up dies, the others wait for its ping replies. It must be marked down, or they would wait for
// up to 16 minutes.
func TestWaitingOSDsCountAsUp(t *testing.T) {
	c := softtest.New()
	var others []osdmap.OSDID
	for id := range c.Map.OSDs() {
		if id != 0 {
			others = append(others, id)
		}
	}
	c.Down(others...)
	silent := []osdmap.OSDID{0}
	if c.View().WhySilentStayUp(silent) == "" {
		t.Fatal("the last OSD may be marked down, although the leader hears from no other")
	}
	for _, id := range others {
		s := c.State.OSD(id)
		s.BootWaits, s.BootWaitsAt = "it gets no ping replies", c.Now.Mono
	}
	if why := c.View().WhySilentStayUp(silent); why != "" {
		t.Errorf("the silent OSD stays up while all others wait for it: %s", why)
	}
}
