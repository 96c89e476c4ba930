package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/watch"
	"zeph/internal/text/units"
)

// strikeCut drops all packets between an OSD and some other daemons, in one or both directions. Occasionally it makes
// the OSD's link flap instead.
func (st *striker) strikeCut(ctx context.Context, r *rand.Rand) {
	names := st.injector.pickHealthy(r, 2, true)
	if len(names) == 0 {
		return
	}
	name := names[0]
	f := targets.Fault{Verb: "cut", Way: []string{"", "", "out", "in"}[r.IntN(4)]}
	switch side := r.IntN(6); {
	case side == 0:
		f.From = st.injector.otherDaemons(name, "osd.")
	case side == 1: // cut off from the monitors, the OSD keeps serving but gets new maps only from its peers
		f.From = st.injector.otherDaemons(name, "mon.")
	case side == 2 && len(names) > 1:
		f.From = names[1:]
	case side == 3:
		f.From = st.injector.otherDaemons(name, "")
	default:
		for _, other := range st.injector.otherDaemons(name, "") {
			if r.IntN(3) > 0 || f.From == nil {
				f.From = append(f.From, other)
			}
		}
	}
	if r.IntN(4) == 0 {
		f.From = st.injector.otherDaemons(name, "")
		st.strikeFlappingLink(ctx, r, f, name)
		return
	}
	st.injector.injectFor(ctx, f, []string{name}, randomDuration(r, 300, 6000))
}

// maxUpDownChanges is how many times per minute an OSD with a flapping link may be marked down or up (protocol 15.8).
const maxUpDownChanges = 12

// strikeFlappingLink disconnects and reconnects an OSD, every 0.2 to 5 seconds. Every down/up transition makes its PGs
// peer again, so the monitors must mark the OSD down and up less often than its link flaps.
func (st *striker) strikeFlappingLink(ctx context.Context, r *rand.Rand, f targets.Fault, name string) {
	include, ok := st.injector.excludeIfHealthy(name)
	if !ok {
		return
	}
	defer include()
	counting, stop := context.WithCancel(ctx)
	turns := make(chan int)
	go func() { turns <- st.countUpDownChanges(counting, name) }()
	began, cuts := st.clients.Now(), 0
	for end := began + randomDuration(r, 6000, 15000); st.clients.Now() < end && ctx.Err() == nil; cuts++ {
		st.injector.injectReserved(ctx, f, []string{name}, randomDuration(r, 200, 200+r.IntN(4800)))
		_ = lab.Sleep(ctx, randomDuration(r, 200, 1500))
	}
	stop()
	n := <-turns
	st.journal.Log("the link of %s was cut %s in %v, and %s marked it down or up", name, units.CountText(cuts, "time"),
		(st.clients.Now() - began).Round(time.Second), units.CountText(n, "map"))
	if n > maxUpDownChanges {
		st.journal.Fail("%d maps within a minute marked an OSD with a flapping link down or up: expected at most %d", n, maxUpDownChanges)
	}
}

// countUpDownChanges counts how often an OSD goes down or comes up, until ctx is done.
func (st *striker) countUpDownChanges(ctx context.Context, name string) (n int) {
	isUp := func() bool {
		return slices.ContainsFunc(st.watch.LastSample().Up, func(id int) bool { return fmt.Sprint("osd.", id) == name })
	}
	for was := isUp(); lab.Sleep(ctx, watch.MapInterval) == nil; {
		if now := isUp(); now != was {
			was = now
			n++
		}
	}
	return n
}
