package workload

import (
	"context"
	"fmt"
	"slices"

	"zeph/pkg/client"
)

// rivals is the number of clients that race for one register. A fault delays the replies to all clients at once, and
// in a larger group, so many operations would overlap that some order could explain almost any result.
const rivals = 3

// Contend makes the clients race for registers with conditional writes, as if they were locks, until stop is called.
// It returns nil if they are already racing.
func (w *Workload) Contend() (stop func()) {
	if !w.contending.CompareAndSwap(false, true) {
		return nil
	}
	return func() { w.contending.Store(false) }
}

// contended returns the register for which a lane races with the same lane of its client's rivals.
func (u *Client) contended(lane int) string {
	registers, _ := objectCounts(u.w.scenario)
	groups := (len(u.w.clients) + rivals - 1) / rivals
	group := slices.Index(u.w.clients, u) / rivals
	return fmt.Sprint("reg.", (lane*groups+group)%registers)
}

// remove removes an object. In a race it does so without the read that Pool.Remove starts with, so that the object
// also changes while no replies arrive.
func (w *Workload) remove(ctx context.Context, pool client.Pool, object string) error {
	if !w.contending.Load() {
		return pool.Remove(ctx, object)
	}
	_, err := pool.Apply(ctx, object, new(client.Write).Exists().Remove())
	return err
}
