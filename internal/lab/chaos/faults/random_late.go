package faults

import (
	"context"
	"math/rand/v2"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
)

// Together, these two faults show whether a request has one outcome: a late reply causes a resend, and contention
// makes it likely that the resend finds the object in another state.

// longestLag exceeds the timeout of every call, and the deadline of the clients' operations. It is in milliseconds.
const longestLag = 12_000

// strikeLag delays the messages between an OSD or monitor and either the clients or the other daemons, in one direction
// or both. It delays TCP's acknowledgements too, so a long lag also breaks connections.
func (st *striker) strikeLag(ctx context.Context, r *rand.Rand) {
	f := targets.Fault{Verb: "delay", From: []string{lab.Clients}, Way: []string{"", "out", "out", "in"}[r.IntN(4)]}
	f.By = randomDuration(r, 5, longestLag)
	duration := f.By + randomDuration(r, 200, 3000) // ending the fault releases the packets that it holds
	isOSD, amongDaemons := r.IntN(4) > 0, r.IntN(3) == 0
	names := st.injector.pickHealthy(r, 1, isOSD)
	if amongDaemons && len(names) > 0 {
		f.From = st.injector.otherDaemons(names[0], "")
	}
	st.injector.injectFor(ctx, f, names, duration)
}

// strikeContend makes the clients race for objects for a while.
func (st *striker) strikeContend(ctx context.Context, r *rand.Rand) {
	duration := randomDuration(r, 2000, 15000)
	stop := st.clients.Contend()
	if stop == nil {
		return
	}
	defer stop()
	st.journal.Log("clients contend for %v", duration)
	_ = lab.Sleep(ctx, duration) // the race also ends with the fault phase
}
