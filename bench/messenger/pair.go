package main

import (
	"context"
	"fmt"
	"time"
)

// reading is the result of one measurement.
type reading struct {
	ops        float64 // per second
	p50, p99   float64 // microseconds
	cpu        float64 // CPU microseconds per operation, client and server combined
	allocs     float64 // allocations per operation, client and server combined
	clientPeak float64 // MiB
	serverPeak float64
}

// measure runs a load between two fresh processes, so that every measurement starts in the same state and the peak
// memory reflects this load alone.
func measure(ctx context.Context, v *variant, l load) (reading, error) {
	ctx, cancel := context.WithTimeout(ctx, l.warmUp+l.measured+2*answerTimeout+10*time.Second)
	defer cancel()
	srv, err := start(ctx, v, append([]string{"server"}, l.args()...)...)
	if err != nil {
		return reading{}, err
	}
	defer srv.end()
	addr, err := srv.readLine("listening")
	if err != nil {
		return reading{}, fmt.Errorf("server %w", err)
	}
	cli, err := start(ctx, v, append([]string{"client", addr}, l.args()...)...)
	if err != nil {
		return reading{}, err
	}
	defer cli.end()
	return collect(srv, cli)
}

// collect reads the results of a measurement from its processes.
func collect(srv, cli *process) (reading, error) {
	if _, err := cli.readLine("begin"); err != nil {
		return reading{}, fmt.Errorf("client %w", err)
	}
	before, err := srv.usage()
	if err != nil {
		return reading{}, fmt.Errorf("server %w", err)
	}
	var s sample
	if err := cli.readJSON("sample", &s); err != nil {
		return reading{}, fmt.Errorf("client %w", err)
	}
	after, err := srv.usage()
	if err != nil {
		return reading{}, fmt.Errorf("server %w", err)
	}
	return newReading(s, after.since(before))
}

func newReading(s sample, srv usage) (reading, error) {
	if s.Ops == 0 || s.Time <= 0 {
		return reading{}, fmt.Errorf("no operation completed within the measured time")
	}
	ops := float64(s.Ops)
	return reading{
		ops: ops / (float64(s.Time) / 1e9),
		p50: float64(s.P50) / 1e3, p99: float64(s.P99) / 1e3,
		cpu:        float64(s.Usage.CPU+srv.CPU) / ops,
		allocs:     float64(s.Usage.Mallocs+srv.Mallocs) / ops,
		clientPeak: float64(s.Usage.Peak) / 1024, serverPeak: float64(srv.Peak) / 1024,
	}, nil
}
