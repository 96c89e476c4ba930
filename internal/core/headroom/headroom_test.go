package headroom

import (
	"testing"

	"zeph/pkg/osdmap"
)

// TestRecoveryLeavesRoomForClients fills stores until recovery stops, and checks which writes they still accept.
func TestRecoveryLeavesRoomForClients(t *testing.T) {
	for _, c := range []struct{ size, writers, percent, write uint64 }{
		{4 << 40, 1000, 90, chunkWrite},
		{10 << 30, 100, 87, chunkWrite},
		{1 << 30, 6, 90, chunkWrite},
		{256 << 20, 4, 81, 4<<20 - 64<<10},
		{64 << 20, 4, 77, 1 << 20},
	} {
		l := Limits{osdmap.DefaultRatios(), c.writers}
		step, used := c.size/10_000, uint64(0)
		for !l.StopsRecovery(used+step, c.size) {
			used += step
		}
		percent, write := (used*100+c.size/2)/c.size, l.LargestWrite(used, c.size)
		if percent != c.percent || write < c.write {
			t.Errorf("%+v: recovery stops at %d%%, with room for a write of %d bytes", c, percent, write)
		}
		if l.StopsUrgentRecovery(c.size/100*92, c.size) || !l.StopsUrgentRecovery(c.size/100*93, c.size) {
			t.Errorf("%+v: urgent recovery does not stop between 92%% and 93%%", c)
		}
	}
}
