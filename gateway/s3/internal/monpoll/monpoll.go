// Package monpoll sends the queries that a gateway repeats every few seconds. An ordinary query makes every monitor
// write a read barrier to its disk, which at that rate adds up to gigabytes a day.
package monpoll

import (
	"context"
	"errors"

	"zeph/pkg/client"
)

// Monitors is the part of a client that sends commands to the monitors.
type Monitors interface {
	MonCommand(ctx context.Context, name string, args client.Args) (*client.Answer, error)
}

// Query runs a query that has no arguments. The reply may be stale, because it can come from a leader that has just
// been deposed.
func Query(ctx context.Context, mons Monitors, name string) (*client.Answer, error) {
	answer, err := mons.MonCommand(ctx, name, client.Args{"allow_stale": "true"})
	if errors.Is(err, client.ErrDenied) { // monitors up to release 0.8 reject the argument
		return mons.MonCommand(ctx, name, nil)
	}
	return answer, err
}
