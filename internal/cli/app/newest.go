package app

import (
	"context"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// catchUpPoll is how often NewestMap asks a monitor that is behind its leader.
const catchUpPoll = 20 * time.Millisecond

// NewestMap returns an osdmap that has the effects of all earlier commands. Commander.Map asks any monitor, and a
// follower may not have applied the last epoch yet.
func NewestMap(ctx context.Context, c Commander) (*osdmap.Map, error) {
	s, err := Ask[status.Status](ctx, c, "status", nil)
	if err != nil {
		return nil, err
	}
	for {
		m, err := c.Map(ctx)
		if err != nil || m.Epoch() >= s.Epoch {
			return m, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(catchUpPoll):
		}
	}
}
