package pg

import (
	"fmt"
	"strings"
	"testing"
)

// largeObject is a size of which only one object fits into the shortest queue of a store.
const largeObject = 3 << 20

// scheduledWorld starts a cluster whose OSDs bound their stores' queues.
func scheduledWorld(t *testing.T, options string) *world {
	w := &world{t: t}
	w.do("cluster 4 scheduled capacity=1000000000 " + options)
	return w
}

// fillLarge returns commands that write n large objects.
func fillLarge(n int) (commands []string) {
	for i := range n {
		commands = append(commands, fmt.Sprint("fill c1 o", i, " ", largeObject))
	}
	return commands
}

// TestDataWaitsForTheDisk sends large objects to a stalled disk in every way. Only one may enter its queue, and all must
// arrive once the disk moves again.
func TestDataWaitsForTheDisk(t *testing.T) {
	t.Parallel()
	const objects = 3
	fill := fillLarge(objects)
	away := func(osd int) []string {
		return append([]string{"auto temp off", fmt.Sprint("stop ", osd), fmt.Sprint("map down ", osd), "wait 1s"},
			append(fillLarge(objects), "map flag norecover", fmt.Sprint("map up ", osd), "wait 1s")...)
	}
	for name, c := range map[string]struct {
		osd           int // the OSD whose disk stalls
		before, while []string
	}{
		"write":     {0, nil, fill},
		"sub-write": {1, nil, fill},
		"push":      {2, away(2), []string{"map unflag norecover"}},
		"pull":      {0, away(0), []string{"map unflag norecover"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduledWorld(t, "")
			w.doAll(c.before...)
			w.do(fmt.Sprint("disk ", c.osd, " hold"))
			w.doAll(append(c.while, "wait 500ms")...)
			if queued := w.osds[c.osd].store.Stats().InFlight / largeObject; queued != 1 {
				t.Errorf("%d objects are in the store's queue, want 1", queued)
			}
			w.doAll(fmt.Sprint("disk ", c.osd, " go"), "until clean")
			w.wantOutput("compare", fmt.Sprintf("3 equal copies: %d objects", objects))
		})
	}
}

// TestSmallWritePassesWaitingData checks that a small write waits for large ones only if they are in the store's queue,
// or belong to the same object.
func TestSmallWritePassesWaitingData(t *testing.T) {
	t.Parallel()
	for _, options := range []string{"", "k=2"} {
		w := scheduledWorld(t, options)
		w.do("disk 0 hold")
		w.doAll(fillLarge(4)...)
		w.doAll("write c2 o3 later", "write c2 small text")
		got := strings.Join(w.do("disk 0 go"), "\n")
		at := func(text string) int { return strings.Index(got, text) }
		if small, large, later := at("small"), at("c1.4"), at("later"); small < 0 || large < small || later < large {
			t.Errorf("%q: want the small write, then the last large one, then its successor:\n%s", options, got)
		}
		w.wantOutput("read c1 o3", "later")
	}
}

// TestWaitingDataEndsWithItsInterval checks that a replica never applies a sub-write that waited during a change of the
// interval.
func TestWaitingDataEndsWithItsInterval(t *testing.T) {
	t.Parallel()
	w := scheduledWorld(t, "")
	w.do("disk 1 hold")
	w.doAll(fillLarge(3)...)
	w.doAll("stop 2", "map down 2", "disk 1 go", "map up 2", "until clean")
	w.wantOutput("compare", "3 equal copies: 3 objects")
}
