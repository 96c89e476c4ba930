package main

import (
	"errors"
	"fmt"
	"os/exec"
	"time"

	"zeph/bench/internal/process"
)

// watched holds the CPU times sampled while a command ran.
type watched struct {
	samples []sample // at least two: at the start and at the end
	peak    int64    // highest peak RSS of any OSD since it started, in bytes
}

// sample holds the cumulative CPU times at one moment.
type sample struct {
	at           time.Time
	osds, client time.Duration
}

const sampleEvery = 20 * time.Millisecond

// watch runs a command while sampling the CPU time of both the command and the OSDs.
func watch(cmd *exec.Cmd, osds []int) (*watched, error) {
	w := &watched{}
	if err := w.sample(osds, 0); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			client, err := process.ProcessorTime(cmd.Process.Pid)
			if err != nil {
				continue // the process has exited
			}
			if err := w.sample(osds, client); err != nil {
				return nil, errors.Join(err, cmd.Process.Kill(), <-ended)
			}
		case err := <-ended:
			if err != nil {
				return nil, fmt.Errorf("%s: %w", cmd.Path, err)
			}
			if err := w.notePeak(osds); err != nil {
				return nil, err
			}
			return w, w.sample(osds, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		}
	}
}

func (w *watched) notePeak(osds []int) error {
	for _, pid := range osds {
		peak, err := process.PeakMemory(pid)
		if err != nil {
			return err
		}
		w.peak = max(w.peak, peak)
	}
	return nil
}

func (w *watched) sample(osds []int, client time.Duration) error {
	s := sample{at: time.Now(), client: client}
	for _, pid := range osds {
		used, err := process.ProcessorTime(pid)
		if err != nil {
			return fmt.Errorf("an OSD has exited: %w", err)
		}
		s.osds += used
	}
	w.samples = append(w.samples, s)
	return nil
}

// last returns the CPU time consumed during the final period of the command's run; d is the length of that period.
func (w *watched) last(d time.Duration) sample {
	end := w.samples[len(w.samples)-1]
	from := w.samples[0]
	for _, s := range w.samples {
		if end.at.Sub(s.at) >= d {
			from = s
		}
	}
	return sample{at: from.at, osds: end.osds - from.osds, client: end.client - from.client}
}
