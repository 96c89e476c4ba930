package faults

import (
	"context"
	"math/rand/v2"

	"zeph/internal/fault"
	"zeph/internal/lab"
)

// Together, these two faults show whether a request has one outcome: a late reply causes a resend, and contention
// makes it likely that the resend finds the object in another state.

// longestLag exceeds the timeout of every call, and the deadline of the clients' operations. It is in milliseconds.
const longestLag = 12_000

// injectLag delays the messages between an OSD or monitor and either the clients or the other daemons, in one direction
// or both. It delays TCP's acknowledgements too, so a long lag also breaks connections.
func (rf *randomFaults) injectLag(ctx context.Context, r *rand.Rand) {
	f := fault.Fault{Verb: "delay", From: []string{fault.Clients}, Way: []string{"", "out", "out", "in"}[r.IntN(4)]}
	f.Delay = randomDuration(r, 5, longestLag)
	duration := f.Delay + randomDuration(r, 200, 3000) // ending the fault releases the packets that it holds
	isOSD, amongDaemons := r.IntN(4) > 0, r.IntN(3) == 0
	names := rf.tracker.pickHealthy(r, 1, isOSD)
	if amongDaemons && len(names) > 0 {
		f.From = rf.tracker.otherDaemons(names[0], "")
	}
	rf.tracker.injectFor(ctx, f, names, duration)
}

// injectContend makes the clients race for objects for a while.
func (rf *randomFaults) injectContend(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 2000, 15000)
	stop := rf.clients.Contend()
	if stop == nil {
		return
	}
	defer stop()
	rf.journal.Log("clients contend for %v", duration)
	_ = lab.Sleep(ctx, duration) // the race also ends with the fault phase
}
