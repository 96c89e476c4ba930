package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"zeph/bench/ceph/workload"
	"zeph/internal/text/units"
)

// The clusters of -changes have one OSD on each host. The last one fails, joins and leaves.
const (
	changeMons = 3
	changeOSDs = 4
	lastOSD    = changeOSDs - 1
)

const tunedName = cephName + " tuned"

const allChanges = "map,kill,pause,move:4M:150,move:4K:20000"

// change is an event whose effects are measured.
type change struct {
	kind string           // map, kill, pause or move
	data workload.Objects // what the pool holds during a move
}

// parseChanges parses the value of -changes.
func parseChanges(list string) (changes []change, _ error) {
	if list == "all" {
		list = allChanges
	}
	for text := range strings.SplitSeq(list, ",") {
		ch, ok := parseChange(text)
		if !ok {
			return nil, fmt.Errorf("change %q: expected map, kill, pause, or move:SIZE:OBJECTS "+
				"with up to a million objects of at most 64M, and 8G in total", text)
		}
		if slices.Contains(changes, ch) {
			return nil, fmt.Errorf("change %q is listed twice: use -turns to repeat it", text)
		}
		changes = append(changes, ch)
	}
	return changes, nil
}

func parseChange(text string) (change, bool) {
	parts := strings.Split(strings.TrimSpace(text), ":")
	if len(parts) != 3 || parts[0] != "move" {
		return change{kind: parts[0]}, len(parts) == 1 && slices.Contains([]string{"map", "kill", "pause"}, parts[0])
	}
	size, sizeErr := units.ParseSize(parts[1])
	count, countErr := strconv.Atoi(parts[2])
	isInRange := size > 0 && size <= 64<<20 && count > 0 && count <= 1e6 && size*uint64(count) <= 8<<30
	data := workload.Objects{Prefix: "data-", Count: count, Size: int(size)}
	return change{"move", data}, sizeErr == nil && countErr == nil && isInRange
}

// operator changes a system and observes it. Its calls are quick, because it keeps a connection open.
type operator interface {
	setWeight(ctx context.Context, weight int) error     // sets the last OSD's CRUSH weight
	setAffinity(ctx context.Context, affinity int) error // sets the last OSD's primary affinity
	tune(ctx context.Context, t tuning) error            // replaces the settings of the previous call
	revive(ctx context.Context) error                    // starts the last OSD after it was killed

	osdsUp(ctx context.Context) (int, error)
	pgsOn(ctx context.Context, osd int) (int, error) // includes the replicas that have yet to be deleted
	placement(ctx context.Context) (placement, error)
	// intervalsOf returns the times at which an OSD has logged that a new map changed one of its PGs.
	intervalsOf(osd int) ([]time.Time, error)
	// settledAt returns when the last PG became clean, without the delay of reporting it.
	settledAt(ctx context.Context) (time.Time, error)

	close() error
}

// entrant is one column of the results. Ceph has two, which share a cluster.
type entrant struct {
	*subject
	operator
	column   string
	isTuned  bool
	joined   placement     // where the PGs belong while the last OSD has its weight, unless balancer is set
	balancer *zephOperator // the operator again, if its balancer is on
}

// measureChanges measures every change on all systems, in an order that rotates with the turn.
func (c *contest) measureChanges(ctx context.Context) (err error) {
	var entrants []entrant
	for _, s := range c.subjects {
		e := entrant{subject: s, column: s.name()}
		if e.operator, err = s.operate(ctx); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
		defer func() { err = errors.Join(err, e.close()) }()
		if e.joined, err = e.placement(ctx); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
		entrants = append(entrants, e)
		if first := entrants[0]; !e.joined.isCleanAt(first.joined) {
			return fmt.Errorf("%s and %s place their PGs differently, so they would not do the same work:\n%v\n%v",
				first.column, e.column, first.joined, e.joined)
		}
		if s.name() == cephName {
			e.column, e.isTuned = tunedName, true
			entrants = append(entrants, e)
		}
	}
	for i := range entrants {
		e := &entrants[i]
		if z, isZeph := e.operator.(*zephOperator); isZeph && c.options.balancer {
			e.balancer, e.column = z, e.column+" with the balancer"
			if err := z.startBalancer(ctx); err != nil {
				return fmt.Errorf("%s: %w", e.column, err)
			}
		}
	}
	for _, ch := range c.options.changes {
		for turn := range c.options.turns {
			for i := range entrants {
				e := entrants[(i+turn)%len(entrants)]
				if err := c.measureChange(ctx, e, ch, turn); err != nil {
					return fmt.Errorf("%s: %s: %w", e.column, ch.kind, err)
				}
			}
		}
	}
	return nil
}

// measureChange measures one change on one system, and records the results.
func (c *contest) measureChange(ctx context.Context, e entrant, ch change, turn int) (err error) {
	fmt.Fprintf(c.progress, "turn %d of %d: %s: %s\n", turn+1, c.options.turns, ch.kind, e.column)
	var effects []effect
	switch ch.kind {
	case "map":
		effects, err = e.measureMap(ctx)
	case "move":
		effects, err = e.measureMoves(ctx, ch.data, c.options.longestMove)
	default:
		effects, err = e.measureFailure(ctx, ch.kind)
	}
	if err != nil {
		return err
	}
	for _, got := range effects {
		got.Turn, got.System, got.Encrypted = turn+1, e.column, c.encrypted
		c.report.effects = append(c.report.effects, got)
		if err := c.save(got); err != nil {
			return err
		}
	}
	return nil
}

// prepare gives the system the settings of its column: t if that is the tuned one, and otherwise its defaults.
func (e entrant) prepare(ctx context.Context, t tuning) error {
	if !e.isTuned {
		t = nil
	}
	return e.tune(ctx, t)
}

// poll calls done until it returns true or fails.
func poll(ctx context.Context, what string, every time.Duration, done func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for {
		ok, err := done()
		if err == nil && !ok {
			err = pause(ctx, every)
		}
		if err != nil {
			return fmt.Errorf("wait until %s: %w", what, err)
		}
		if ok {
			return nil
		}
	}
}
