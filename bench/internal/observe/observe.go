// Package observe queries a Zeph cluster, and waits for it to reach a state.
package observe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// Ask sends a command to the monitors. If into is not nil, the reply is decoded into it.
func Ask(ctx context.Context, c *client.Client, command string, args client.Args, into any) error {
	reply, err := c.MonCommand(ctx, command, args)
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(reply.JSON, into)
}

// OSDStats is the part of the reply to osd stats that the benchmarks use. Its counters start at 0 with the process.
type OSDStats struct {
	PGs       int   `json:"pgs"`
	Local     int   `json:"local_slots"`
	Recovered int64 `json:"recovered_bytes"`
	Store     struct {
		Checkpoints uint64 `json:"checkpoints"`
	} `json:"store"`
}

// StatsOf asks an OSD for its statistics.
func StatsOf(ctx context.Context, c *client.Client, id int) (stats OSDStats, err error) {
	reply, err := c.OSDCommand(ctx, osdmap.OSDID(id), "osd stats", nil)
	if err == nil {
		err = json.Unmarshal(reply.JSON, &stats)
	}
	return stats, err
}

// Poller waits for conditions.
type Poller struct{ Every, Timeout time.Duration }

// Until calls done until it returns true. It retries after an error, because queries fail while a fault lasts.
func (p Poller) Until(ctx context.Context, what string, done func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, p.Timeout, fmt.Errorf("not within %v: %s", p.Timeout, what))
	defer cancel()
	for {
		ok, err := done(ctx)
		if err == nil && ok {
			return nil
		}
		if lab.Sleep(ctx, p.Every) != nil {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}
