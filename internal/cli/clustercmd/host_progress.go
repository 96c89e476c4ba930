package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/net/monpoll"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

const (
	progressPoll   = 500 * time.Millisecond
	progressReport = 3 * time.Second // minimum time between progress lines
)

// pollFunc reports whether data has finished moving. If it has not and report is set, it describes the progress.
type pollFunc func(ctx context.Context, report bool) (isDone bool, progress string, err error)

// followProgress prints progress lines until the data has moved. It keeps waiting if the monitors lose their quorum.
func followProgress(ctx context.Context, a *app.App, name string, poll pollFunc) error {
	shown, shownAt := "", time.Now()
	for {
		report := time.Since(shownAt) >= progressReport
		var line string
		var err error
		isOver := monpoll.Confirm(ctx, func(ctx context.Context) (isDone bool) {
			isDone, line, err = poll(ctx, report)
			return !isOutage(err) && (isDone || err != nil)
		})
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case isOutage(err):
			line = "waiting for the monitors: " + err.Error()
		case isOver:
			return err
		}
		if report {
			if line != shown && line != "" {
				fmt.Fprintf(a.Stderr, "%s: %s\n", name, render.OneLine(line))
			}
			shown, shownAt = line, time.Now()
		}
		pause(ctx, progressPoll)
	}
}

// isOutage reports whether a query failed because the monitors are unavailable.
func isOutage(err error) bool {
	return errors.Is(err, wire.NoQuorum) || errors.Is(err, wire.Expired) ||
		errors.Is(err, client.ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
}

// withRate appends to text how much data is left, and how fast it moves. If the movement is blocked or has stalled, it
// appends the health checks, which may explain why.
func withRate(text string, s *status.Status) string {
	var left, rate uint64
	stalled := false
	for _, m := range s.Moving {
		left, rate, stalled = left+m.LeftBytes, rate+m.Rate, stalled || m.Stalled != ""
	}
	if left > 0 {
		text += ", " + render.Size(left) + " left"
	}
	if left > 0 && rate > 0 && !stalled {
		text += " at " + render.Size(rate) + "/s"
		if slices.ContainsFunc(s.Moving, func(m status.Moving) bool { return m.ETASeconds < 0 }) {
			return text
		}
		return text + ", done in " + units.SecondsText(int64((left+rate-1)/rate))
	}
	for _, c := range s.Health.Checks {
		text += "; " + c.Summary
	}
	return text
}
