package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"zeph/bench/ceph/workload"
)

// measureMap measures the time from a command until the last OSD applies its map, for a change and its reversal.
func (e entrant) measureMap(ctx context.Context) (effects []effect, _ error) {
	if err := e.prepare(ctx, shortTimers); err != nil {
		return nil, err
	}
	for affinity := range 2 {
		if err := pause(ctx, idleAfter); err != nil { // Ceph delays a change that follows another one closely
			return nil, err
		}
		began, took := time.Now(), time.Duration(0)
		// Reading the logs at once would compete with the daemons.
		if err := errors.Join(e.setAffinity(ctx, affinity), pause(ctx, time.Second)); err != nil {
			return nil, err
		}
		for osd := range changeOSDs {
			err := poll(ctx, "the OSDs have the map", time.Second, func() (bool, error) {
				times, err := e.intervalsOf(osd)
				i := slices.IndexFunc(times, began.Before)
				if i >= 0 {
					took = max(took, times[i].Sub(began))
				}
				return i >= 0, err
			})
			if err != nil {
				return nil, err
			}
		}
		effects = append(effects, effect{Change: "new map", Figure: "ms until all OSDs have it", Value: took.Seconds() * 1000})
	}
	return effects, e.rest(ctx, e.isJoined)
}

// measureFailure kills or pauses the last OSD, and starts writes at the same moment.
func (e entrant) measureFailure(ctx context.Context, kind string) ([]effect, error) {
	pids, err := e.osds()
	if err := errors.Join(err, e.prepare(ctx, shortTimers)); err != nil {
		return nil, err
	}
	if e.isTuned {
		// Ceph's PGs derive their read lease from the heartbeat grace only with a new map, and the old lease lasts 16 s.
		if err := errors.Join(e.setAffinity(ctx, 0), e.setAffinity(ctx, 1), pause(ctx, 2*idleAfter)); err != nil {
			return nil, err
		}
	}
	objects := clientObjects
	objects.Count = 2 * poolPGs
	client, err := e.startOpenJob(ctx, workload.Job{
		Op: workload.Burst, Objects: objects, InFlight: clientInFlight, Interval: 40 * time.Millisecond,
	})
	if err != nil {
		return nil, err
	}
	defer client.abort()
	name, signal, undo := "kill -9", syscall.SIGKILL, e.revive
	if kind == "pause" {
		name, signal = "SIGSTOP", syscall.SIGSTOP
		undo = func(context.Context) error { return syscall.Kill(pids[lastOSD], syscall.SIGCONT) }
	}
	quiet := time.Second
	if e.name() == cephName { // its OSDs use a new heartbeat interval only after the old one has passed
		quiet = 2 * idleAfter
	}
	if err := pause(ctx, quiet); err != nil {
		return nil, err
	}
	began := time.Now()
	if err := syscall.Kill(pids[lastOSD], signal); err != nil {
		return nil, err
	}
	client.send(workload.Period{From: began})
	downErr := e.awaitOSDs(ctx, changeOSDs-1)
	down := time.Since(began)
	writes, err := client.result()
	if err := errors.Join(downErr, err, undo(ctx), e.awaitOSDs(ctx, changeOSDs)); err != nil {
		return nil, err
	}
	return []effect{
		{Change: name, Figure: "s until marked down", Value: down.Seconds()},
		{Change: name, Figure: "s until the writes are done", Value: writes.Seconds},
	}, errors.Join(pause(ctx, idleAfter), e.rest(ctx, e.isJoined)) // at first, the PGs' reports predate the failure
}

func (e entrant) awaitOSDs(ctx context.Context, want int) error {
	return poll(ctx, "the OSD's state changes", 20*time.Millisecond, func() (bool, error) {
		up, err := e.osdsUp(ctx)
		return up == want, err
	})
}

// logTimes returns the times of a log's lines that contain a text. layout describes the first word of a line.
func logTimes(file, layout, text string) (times []time.Time, _ error) {
	log, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(log)) {
		if !strings.Contains(line, text) {
			continue
		}
		word, _, _ := strings.Cut(line, " ")
		at, err := time.Parse(layout, word)
		if err != nil {
			return nil, err
		}
		times = append(times, at)
	}
	return times, nil
}
