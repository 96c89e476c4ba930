package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/internal/core/raftrecord"
	"zeph/internal/lab"
	"zeph/internal/view/raftview"
	"zeph/pkg/client"
)

// record plays the lesson once, on a lab of its own.
func record(ctx context.Context) (r recording, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	l, err := lab.NewScratch(ctx, "recordraft", lab.Options{OSDs: 3, NoPool: true, Unlisted: true})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, l.End(false)) }()
	c, err := l.Connect(ctx)
	if err != nil {
		return r, err
	}
	defer c.Close()

	if r.Before, err = awaitRest(ctx, c, 3); err != nil {
		return r, err
	}
	start := *leaderOf(r.Before)
	change := func(command string) error {
		_, err := c.MonCommand(ctx, command, client.Args{"id": changedOSD, "yes": "true"})
		return err
	}
	for _, phase := range []struct {
		act     func() error
		running int
		view    **raftview.View
	}{
		{func() error { return change("osd out") }, 3, &r.Committed},
		{func() error { return l.Kill(ctx, "mon."+start.Leader) }, 2, &r.Elected},
		{func() error { return change("osd in") }, 2, &r.Missed},
		{func() error { return l.Start(ctx, "mon."+start.Leader) }, 3, &r.Returned},
	} {
		if err := phase.act(); err != nil {
			return r, err
		}
		if *phase.view, err = awaitRest(ctx, c, phase.running); err != nil {
			return r, err
		}
	}
	r.trim(&start)
	return r, r.check()
}

// awaitRest waits until a number of monitors have the same leader, and have applied its whole log.
func awaitRest(ctx context.Context, c *client.Client, running int) (*raftview.View, error) {
	for {
		v, err := raftview.Ask(ctx, c, time.Second)
		if err != nil {
			return nil, fmt.Errorf("wait for %d monitors to agree: %w", running, err)
		}
		if caughtUp(v) == running {
			return v, nil
		}
		if err := lab.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, fmt.Errorf("wait for %d monitors to agree: %w", running, err)
		}
	}
}

// leaderOf returns the leader's state, or nil.
func leaderOf(v *raftview.View) *raftrecord.State {
	for _, m := range v.Mons {
		if m.State != nil && m.State.Role == raftrecord.Leader {
			return m.State
		}
	}
	return nil
}

// caughtUp counts the monitors that have applied the leader's whole log, including the first entry of its term.
func caughtUp(v *raftview.View) (n int) {
	leader := leaderOf(v)
	if leader == nil || len(v.Log) == 0 || v.Log[len(v.Log)-1].Term != leader.Term {
		return 0
	}
	for _, m := range v.Mons {
		if m.State != nil && m.State.Leader == leader.Leader && m.State.Applied == leader.Last {
			n++
		}
	}
	return n
}
