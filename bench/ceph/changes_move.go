package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"

	"zeph/bench/ceph/workload"
	"zeph/bench/internal/figures"
)

// The client that runs during a change.
const (
	clientInFlight = 8
	clientRate     = 100 // requests per second during a move
)

var clientObjects = workload.Objects{Prefix: "client-", Count: 256, Size: 4 << 10}

// placement describes a pool's PGs, by their ids.
type placement map[string]placedPG

type placedPG struct {
	State  string `json:"state"`
	Acting []int  `json:"acting"`
}

const cleanState = "active+clean"

// isCleanAt reports whether all PGs are clean, and on the same OSDs as in want.
func (p placement) isCleanAt(want placement) bool {
	return maps.EqualFunc(p, want, func(got, want placedPG) bool {
		return got.State == cleanState && slices.Equal(got.Acting, want.Acting)
	})
}

func (e entrant) isJoined(p placement) bool {
	if e.balancer != nil { // it may choose other PGs each time
		return p.isCleanAt(p) && !isDrained(p)
	}
	return p.isCleanAt(e.joined)
}

// hasSettled returns the placement, and reports whether it meets a condition, with no balancer about to change it.
func (e entrant) hasSettled(ctx context.Context, isInPlace func(placement) bool) (placement, bool, error) {
	isResting := true
	var balancerErr error
	if e.balancer != nil {
		isResting, balancerErr = e.balancer.isBalancerResting(ctx)
	}
	p, err := e.placement(ctx)
	return p, isResting && isInPlace(p), errors.Join(balancerErr, err)
}

func isDrained(p placement) bool {
	for _, pg := range p {
		if pg.State != cleanState || slices.Contains(pg.Acting, lastOSD) {
			return false
		}
	}
	return len(p) == poolPGs
}

// noteMethods adds the ways in which PGs are recovering, or waiting to, to a set.
func (p placement) noteMethods(methods map[string]bool) {
	for _, pg := range p {
		if strings.Contains(pg.State, "backfill") {
			methods["backfill"] = true
		} else if strings.Contains(pg.State, "recover") {
			methods["logs"] = true
		}
	}
}

// rest waits until the PGs are in place and their old replicas are deleted, which would shorten the next move.
func (e entrant) rest(ctx context.Context, isInPlace func(placement) bool) error {
	return poll(ctx, "the PGs are in place", 500*time.Millisecond, func() (bool, error) {
		if _, isDone, err := e.hasSettled(ctx, isInPlace); err != nil || !isDone {
			return false, err
		}
		replicas := 0
		for osd := range changeOSDs {
			n, err := e.pgsOn(ctx, osd)
			if err != nil {
				return false, err
			}
			replicas += n
		}
		return replicas == 3*poolPGs, nil
	})
}

// measureMoves drains the last OSD, and lets it join again.
func (e entrant) measureMoves(ctx context.Context, data workload.Objects, limit time.Duration) (all []effect, _ error) {
	if e.leftover != data {
		if err := errors.Join(e.removeLeftover(ctx), e.fill(ctx, clientObjects), e.fill(ctx, data)); err != nil {
			return nil, err
		}
		e.leftover = data
		if err := e.rest(ctx, e.isJoined); err != nil {
			return nil, err
		}
	}
	for _, m := range []move{{"drain", 0, isDrained}, {"join", 1, e.isJoined}} {
		m.name = fmt.Sprintf("%s, %d objects of %s", m.name, data.Count, figures.Size(data.Size))
		effects, err := e.measureMove(ctx, m, limit)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(e.tune(ctx, fullSpeed), e.rest(ctx, m.isDone)); err != nil {
			return nil, err
		}
		all = append(all, effects...)
	}
	return all, nil
}

// move is a change of the last OSD's weight.
type move struct {
	name   string
	weight int
	isDone func(placement) bool
}

// measureMove measures a move beside a light client. If the move exceeds the limit, it is still running afterwards.
func (e entrant) measureMove(ctx context.Context, m move, limit time.Duration) ([]effect, error) {
	syscall.Sync() // keep the setup's writeback out of the result
	client, err := e.startOpenJob(ctx, workload.Job{
		Op: workload.Steady, Objects: clientObjects, InFlight: clientInFlight, Interval: time.Second / clientRate,
	})
	if err != nil {
		return nil, err
	}
	defer client.abort()
	if err := errors.Join(e.prepare(ctx, highRecovery), pause(ctx, idleAfter)); err != nil {
		return nil, err
	}
	began, isDone, methods := time.Now(), false, map[string]bool{}
	if err := e.setWeight(ctx, m.weight); err != nil {
		return nil, err
	}
	for !isDone && time.Since(began) < limit {
		if err := pause(ctx, 500*time.Millisecond); err != nil {
			return nil, err
		}
		var p placement
		if p, isDone, err = e.hasSettled(ctx, m.isDone); err != nil {
			return nil, err
		}
		p.noteMethods(methods)
	}
	ended := began.Add(limit)
	if isDone {
		if ended, err = e.settledAt(ctx); err != nil {
			return nil, err
		}
	}
	client.send(workload.Period{From: began, To: ended})
	r, err := client.result()
	return []effect{
		{Change: m.name, Figure: "s until clean", Value: r.Seconds, IsLowerBound: !isDone,
			Methods: slices.Sorted(maps.Keys(methods))},
		{Change: m.name, Figure: "client's p99 before, ms", Value: r.P99Before},
		{Change: m.name, Figure: "client's p50, ms", Value: r.P50},
		{Change: m.name, Figure: "client's p99, ms", Value: r.P99},
	}, err
}
