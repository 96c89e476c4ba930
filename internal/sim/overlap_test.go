package sim

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// TestFaultsEndOnTheirOwn overlaps every pair of link or node faults, including two of the same kind, and ends them in
// both orders.
func TestFaultsEndOnTheirOwn(t *testing.T) {
	t.Parallel()
	link := func(a, b *Node) linkFaults { return a.w.linkFaults[a.index][b.index] }
	faults := []struct {
		name    string
		inject  func(a, b *Node)
		inForce func(a, b *Node) bool
	}{
		{"cut", func(a, b *Node) { a.w.partition(a, b) }, func(a, b *Node) bool { return link(a, b).cut.Has(wire.Data) }},
		{"refuse", func(a, b *Node) { a.w.Refuse(a, b) }, func(a, b *Node) bool { return link(a, b).refuse }},
		{"drop", func(a, b *Node) { a.w.dropPackets(a, b, 10_00) }, func(a, b *Node) bool { return link(a, b).loss > 0 }},
		{"delay", func(a, b *Node) { a.w.Delay(a, b, time.Second) }, func(a, b *Node) bool { return link(a, b).delay > 0 }},
		{"shrink", func(a, b *Node) { a.w.Shrink(a, b) }, func(a, b *Node) bool { return link(a, b).shrink }},
		{"choke", func(a, b *Node) { a.w.Choke(a, b) }, func(a, b *Node) bool { return link(a, b).queueFull }},
		{"pause", func(a, _ *Node) { a.Pause() }, func(a, _ *Node) bool { return a.paused }},
		{"hang", func(a, _ *Node) { a.Hang() }, func(a, _ *Node) bool { return a.hung }},
		{"stick", func(a, _ *Node) { a.Stick() }, func(a, _ *Node) bool { return a.disk.stuck }},
		{"slow", func(a, _ *Node) { a.SlowDisk(time.Second) }, func(a, _ *Node) bool { return a.disk.slow > 0 }},
		{"late", func(a, _ *Node) { a.LateTimers(time.Second) }, func(a, _ *Node) bool { return a.timerDelay > 0 }},
		{"full", func(a, _ *Node) { a.limitDisk(100) }, func(a, _ *Node) bool { return a.Store().Stats().Size > 0 }},
	}
	for i := range faults {
		for j := range faults {
			for first := range 2 {
				w := New(Config{NoTrace: true})
				a, b := w.Add(Spec{Entity: "osd.0", Disk: true}), w.Add(Spec{Entity: "osd.1"})
				both := []int{i, j}
				ends := []func(){w.inject(func() { faults[i].inject(a, b) }), w.inject(func() { faults[j].inject(a, b) })}
				check := func(left ...int) {
					for k, f := range faults {
						if got := f.inForce(a, b); got != slices.Contains(left, k) {
							t.Errorf("%s and %s, %d left: %s is in force: %v", faults[i].name, faults[j].name, len(left), f.name, got)
						}
					}
				}
				check(i, j)
				ends[first]()
				check(both[1-first])
				ends[1-first]()
				check()
			}
		}
	}
}

// TestEndAfterResume pauses a node, resumes it early and pauses it again. When the first fault expires, it must not end
// the second pause.
func TestEndAfterResume(t *testing.T) {
	t.Parallel()
	w := New(Config{NoTrace: true})
	n := w.Add(Spec{Entity: "osd.0"})
	end := w.inject(n.Pause)
	n.Resume()
	w.inject(n.Pause)
	if end(); !n.Paused() {
		t.Error("the second pause has ended")
	}
}

func TestOtherOSDDiffers(t *testing.T) {
	t.Parallel()
	c := newCluster(generateSettings(Options{Seed: 1, OSDs: 3}), Options{})
	st := &fault{injector: &injector{c: c}, rand: core.RandFor(1, "test")}
	for range 100 {
		if o := st.pickOSD(); st.pickOtherOSD(o) == o {
			t.Fatalf("%s was picked twice", o.name)
		}
	}
}
