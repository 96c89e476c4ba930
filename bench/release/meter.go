package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"zeph/bench/internal/observe"
	"zeph/bench/internal/process"
	"zeph/internal/lab"
	"zeph/pkg/client"
)

// meter adds up what the daemons use during an event, across restarts.
type meter struct {
	lab   *lab.Lab
	admin *client.Client

	mu          sync.Mutex
	first, last map[int]usage // by pid; a process that starts during the event is missing from first
}

// usage holds the counters of one process, in bytes.
type usage struct {
	kind                 lab.Kind
	moved, written, peak int64
}

// start excludes all that has happened so far.
func (m *meter) start(ctx context.Context) error {
	m.last = map[int]usage{}
	if err := m.sample(ctx); err != nil {
		return err
	}
	m.first, m.last = m.last, map[int]usage{}
	for pid := range m.first {
		if err := process.ResetPeakMemory(pid); isFailure(err) {
			return err
		}
	}
	return nil
}

// isFailure excuses platforms that have no counters for processes. The report leaves out those figures.
func isFailure(err error) bool { return err != nil && !errors.Is(err, errors.ErrUnsupported) }

// sample reads the counters of the named daemons, or of all.
func (m *meter) sample(ctx context.Context, names ...string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	daemons, err := m.lab.List()
	if err != nil {
		return err
	}
	for i := range daemons {
		d := &daemons[i]
		if len(names) > 0 && !slices.Contains(names, d.Name) {
			continue
		}
		if m.last[d.Pid], err = m.usageOf(ctx, d); err != nil {
			return fmt.Errorf("read the counters of %s: %w", d.Name, err)
		}
	}
	return nil
}

func (m *meter) usageOf(ctx context.Context, d *lab.Daemon) (u usage, err error) {
	u.kind = d.Kind
	if u.written, err = process.DiskWrites(d.Pid); isFailure(err) {
		return u, err
	}
	if u.peak, err = process.PeakMemory(d.Pid); isFailure(err) {
		return u, err
	}
	if d.Kind != lab.OSD {
		return u, nil
	}
	id, err := strconv.Atoi(d.ID())
	if err != nil {
		return u, err
	}
	stats, err := observe.StatsOf(ctx, m.admin, id)
	u.moved = stats.Recovered
	return u, err
}

// total returns what the daemons of one kind have moved and written, and the highest peak of any of them.
func (m *meter) total(kind lab.Kind) (sum usage) {
	for pid, u := range m.last {
		if u.kind == kind {
			sum.moved += u.moved - m.first[pid].moved
			sum.written += u.written - m.first[pid].written
			sum.peak = max(sum.peak, u.peak)
		}
	}
	return sum
}
