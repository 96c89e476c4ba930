package clock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/net/monpoll"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// Monitors is the part of a client that a Clock uses.
type Monitors interface {
	MonCommand(ctx context.Context, name string, args client.Args) (*client.Answer, error)
}

// reading is one measurement of the median of the monitors' clocks.
type reading struct {
	median         time.Time
	sent, received time.Time     // by the monotonic clock; the leader read its clock between the two
	lead           time.Duration // see Times.lead

	// age bounds how long before the reading the leader measured the other monitors' offsets.
	age time.Duration
	// split is set if the monitors that responded disagree, and no majority decides. median is then the later time.
	split bool
}

// now extrapolates the reading. It errs on the early side.
func (r *reading) now() time.Time { return r.median.Add(time.Since(r.received)) }

// matches reports whether two readings show the same time.
func (r *reading) matches(other *reading) bool { return r.now().Sub(other.now()).Abs() <= noise }

// read asks the leader for its clock, and for the offsets of the other monitors. All releases report both.
func read(ctx context.Context, mons Monitors, local func() time.Time) (*reading, error) {
	var leader struct {
		TimeMS int64       `json:"time_ms"`
		Mons   status.Mons `json:"mons"`
	}
	r, before := &reading{sent: time.Now()}, local().Round(0)
	if err := ask(ctx, mons, "status", &leader); err != nil {
		return nil, err
	}
	r.received = time.Now()
	var list status.MonList
	if err := ask(ctx, mons, "mon ls", &list); err != nil {
		return nil, err
	}
	if list.Term != leader.Mons.Term {
		return nil, errors.New("the monitors are electing a leader")
	}
	voters := 0
	var offsets []int64
	for _, m := range list.Mons {
		if !m.Voter {
			continue
		}
		voters++
		switch {
		case m.Leader:
			offsets = append(offsets, 0)
		case m.Heard && m.Seconds >= 0:
			offsets = append(offsets, m.SkewMS)
			r.age = max(r.age, time.Duration(m.Seconds+1)*time.Second) // Seconds is rounded down
		}
	}
	majority := voters/2 + 1
	if len(offsets) < majority {
		return nil, fmt.Errorf("only %d of %d monitors respond", len(offsets), voters)
	}
	// Whatever the silent monitors' clocks say, the median is between these two.
	slices.Sort(offsets)
	low, high := offsets[len(offsets)-majority], offsets[majority-1]
	r.split = high-low > Tolerance.Milliseconds()
	offset := low
	if r.split {
		offset = high
	}
	r.median = time.UnixMilli(leader.TimeMS + offset).UTC()
	r.lead = before.Sub(time.UnixMilli(leader.TimeMS + high))
	return r, nil
}

func ask(ctx context.Context, mons Monitors, command string, reply any) error {
	answer, err := mons.MonCommand(monpoll.Watching(ctx), command, nil)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(answer.JSON, reply); err != nil {
		return fmt.Errorf("parse the reply to %q: %w", command, err)
	}
	return nil
}
