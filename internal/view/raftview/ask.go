package raftview

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"zeph/internal/core/raftrecord"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

// Ask asks all monitors at once, and waits at most patience for their replies. A monitor that does not reply is part of
// the View. Ask fails only if ctx is done, or if the client is closed or is not allowed to see any record.
func Ask(ctx context.Context, c *client.Client, patience time.Duration) (*View, error) {
	asking, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	mons := c.Cluster().Mons
	replies := make([]reply, len(mons))
	var all sync.WaitGroup
	for i, m := range mons {
		all.Go(func() { replies[i] = askOne(asking, c, m.Name) })
	}
	all.Wait()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(replies, func(r reply) bool { return errors.Is(r.err, client.ErrClosed) }) {
		return nil, client.ErrClosed // this says nothing about the monitors
	}
	if !slices.ContainsFunc(replies, func(r reply) bool { return r.err == nil }) {
		for _, r := range replies {
			if isRejected(r.err) {
				return nil, r.err
			}
		}
	}
	slices.SortFunc(replies, func(a, b reply) int { return cmp.Compare(a.mon, b.mon) })
	return merge(replies), nil
}

// reply is one monitor's record, or the reason why there is none.
type reply struct {
	mon    string
	record raftrecord.Record // zero if err is set
	err    error

	askedAt, repliedAt time.Time
}

func askOne(ctx context.Context, c *client.Client, mon string) reply {
	askedAt := time.Now()
	answer, err := c.QueryMon(ctx, mon, raftrecord.Command, nil)
	if err != nil {
		return reply{mon: mon, err: err}
	}
	r := reply{mon: mon, askedAt: askedAt, repliedAt: time.Now()}
	if err := json.Unmarshal(answer.JSON, &r.record); err != nil {
		return reply{mon: mon, err: wire.Malformed.Errorf("its record is unreadable: %v", err)}
	}
	return r
}

// isRejected reports whether the client itself is the reason for an error.
func isRejected(err error) bool {
	return client.WantsKey(err) || errors.Is(err, wire.NoAccess) || errors.Is(err, wire.LogInAgain) ||
		errors.Is(err, client.ErrNewCluster)
}

// contactOf classifies a monitor that has sent no record, and explains why.
func contactOf(err error) (Contact, string) {
	refused, replied := errors.AsType[*wire.Error](err)
	if !replied || refused.Code == wire.Closing {
		return NoReply, "it is stopped, paused or unreachable"
	}
	return NoDetails, refused.Error()
}
