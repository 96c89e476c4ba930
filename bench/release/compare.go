package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// result holds the runs of one trial.
type result struct {
	trial    trial
	readings [][2]reading  // by pair and side
	longest  time.Duration // the time that its slowest pair took
	err      error         // why its last pair did not finish
}

func (r *result) values(f figure) (p pairs) {
	for _, pair := range r.readings {
		for side := range pair {
			p[side] = append(p[side], f.of(pair[side]))
		}
	}
	return p
}

func (r *result) needsRepeat() bool {
	isSuspicious := func(f figure) bool { return f.verdict(r.values(f)) == suspicious }
	return r.err == nil && slices.ContainsFunc(allFigures, isSuspicious)
}

// comparer decides which runs to make.
type comparer struct {
	names    [2]string
	measure  func(ctx context.Context, t trial, side int) (reading, error)
	deadline time.Time // for repeats
	progress io.Writer
}

// compare runs a pair of each trial, and then repeats the suspicious ones. It returns a result for each trial, even if
// it is interrupted or some runs fail.
func (c comparer) compare(ctx context.Context, trials []trial) (results []*result, err error) {
	for i, t := range trials {
		r := &result{trial: t}
		c.addPair(ctx, r, i, fmt.Sprintf("event %d of %d", i+1, len(trials)))
		results = append(results, r)
	}
	for i, r := range results {
		for r.needsRepeat() && time.Until(c.deadline) >= r.longest {
			c.addPair(ctx, r, i+len(r.readings), fmt.Sprintf("suspicious, repeat %d", len(r.readings)))
		}
		err = errors.Join(err, r.err)
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return results, err
}

func (c comparer) addPair(ctx context.Context, r *result, turn int, why string) {
	started := time.Now()
	var pair [2]reading
	for _, side := range turns(turn) {
		err := ctx.Err()
		if err == nil {
			fmt.Fprintf(c.progress, "%v on %s (%s)\n", r.trial, c.names[side], why)
			pair[side], err = c.measure(ctx, r.trial, side)
		}
		if err != nil {
			r.err = fmt.Errorf("%v on %s: %w", r.trial, c.names[side], err)
			return
		}
	}
	r.readings = append(r.readings, pair)
	r.longest = max(r.longest, time.Since(started))
}
