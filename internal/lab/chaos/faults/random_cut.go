package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/watch"
	"zeph/internal/text/units"
)

// injectCut drops all packets between an OSD and some other daemons, in one or both directions. Occasionally it makes
// the OSD's link flap instead.
func (rf *randomFaults) injectCut(ctx context.Context, r *rand.Rand) {
	names := rf.tracker.pickHealthy(r, 2, true)
	if len(names) == 0 {
		return
	}
	name := names[0]
	f := fault.Fault{Verb: "cut", Way: []string{"", "", "out", "in"}[r.IntN(4)]}
	switch side := r.IntN(6); {
	case side == 0:
		f.From = rf.tracker.otherDaemons(name, "osd.")
	case side == 1: // cut off from the monitors, the OSD keeps serving but gets new maps only from its peers
		f.From = rf.tracker.otherDaemons(name, "mon.")
	case side == 2 && len(names) > 1:
		f.From = names[1:]
	case side == 3:
		f.From = rf.tracker.otherDaemons(name, "")
	default:
		for _, other := range rf.tracker.otherDaemons(name, "") {
			if r.IntN(3) > 0 || f.From == nil {
				f.From = append(f.From, other)
			}
		}
	}
	if r.IntN(4) == 0 {
		f.From = rf.tracker.otherDaemons(name, "")
		rf.injectFlappingLink(ctx, r, f, name)
		return
	}
	rf.tracker.injectFor(ctx, f, []string{name}, randomDuration(r, 300, 6000))
}

// maxUpDownChanges is how many times per minute an OSD with a flapping link may be marked down or up (protocol 15.8).
const maxUpDownChanges = 12

// injectFlappingLink disconnects and reconnects an OSD, every 0.2 to 5 seconds. Every down/up transition makes its PGs
// peer again, so the monitors must mark the OSD down and up less often than its link flaps.
func (rf *randomFaults) injectFlappingLink(ctx context.Context, r *rand.Rand, f fault.Fault, name string) {
	include, ok := rf.tracker.excludeIfHealthy(name)
	if !ok {
		return
	}
	defer include()
	counting, stop := context.WithCancel(ctx)
	turns := make(chan int)
	go func() { turns <- rf.countUpDownChanges(counting, name) }()
	began, cuts := rf.clients.Now(), 0
	for end := began + randomDuration(r, 6000, 15000); rf.clients.Now() < end && ctx.Err() == nil; cuts++ {
		rf.tracker.injectReserved(ctx, f, []string{name}, randomDuration(r, 200, 200+r.IntN(4800)))
		_ = lab.Sleep(ctx, randomDuration(r, 200, 1500))
	}
	stop()
	n := <-turns
	rf.journal.Log("the link of %s was cut %s in %v, and %s marked it down or up", name, units.CountText(cuts, "time"),
		(rf.clients.Now() - began).Round(time.Second), units.CountText(n, "map"))
	if n > maxUpDownChanges {
		rf.journal.Fail("%d maps within a minute marked an OSD with a flapping link down or up: expected at most %d", n, maxUpDownChanges)
	}
}

// countUpDownChanges counts how often an OSD goes down or comes up, until ctx is done.
func (rf *randomFaults) countUpDownChanges(ctx context.Context, name string) (n int) {
	isUp := func() bool {
		return slices.ContainsFunc(rf.watch.LastSample().Up, func(id int) bool { return fmt.Sprint("osd.", id) == name })
	}
	for was := isUp(); lab.Sleep(ctx, watch.MapInterval) == nil; {
		if now := isUp(); now != was {
			was = now
			n++
		}
	}
	return n
}
