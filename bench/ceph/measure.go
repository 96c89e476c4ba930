package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"zeph/bench/internal/figures"
)

// poolPGs is the number of PGs in the pool under test.
const poolPGs = 32

// system is a cluster under test: Ceph, or one build of Zeph.
type system interface {
	name() string
	osds() ([]int, error) // returns the process IDs of the OSDs
	// bench returns a command that runs the workload of row r. The command prints its result and exits right after the
	// measurement, leaving its objects in place.
	bench(ctx context.Context, r row, objects int, seconds float64) *exec.Cmd
	clear(ctx context.Context, objects int) error // removes the objects that bench left behind
	end() error

	states(ctx context.Context) (pgStates, error)
	// awaitClean waits until all PGs are clean, and returns when recovery ended, without the delay of reporting it.
	awaitClean(ctx context.Context) (time.Time, error)
	setFlag(ctx context.Context, flag string, on bool) error
	stopLast(ctx context.Context) error // stops the OSD with the highest id
	startLast(ctx context.Context) error
}

// reading is the result of one measurement.
type reading struct {
	Turn     int     `json:"turn"`
	System   string  `json:"system"`
	Op       string  `json:"op"`
	Size     int     `json:"size"`
	InFlight int     `json:"in_flight"`
	Ops      float64 `json:"ops"`             // operations per second
	P50      float64 `json:"p50_ms"`          // median latency
	P99      float64 `json:"p99_ms"`          // 99th percentile latency
	OSDs     float64 `json:"osds_cpu_us"`     // CPU time of all OSDs per operation
	Client   float64 `json:"client_cpu_us"`   // CPU time of the client per operation
	Peak     float64 `json:"largest_osd_mib"` // highest peak RSS of any OSD since it started
	// raw I/O operations per second, measured in the same round as this reading; see measureLimit
	Limit float64 `json:"limit,omitempty"`
}

func (r reading) row() row { return row{r.Op, r.Size, r.InFlight} }

// benchOutput is the JSON result printed by the command that system.bench returns.
type benchOutput struct {
	Seconds float64    `json:"seconds"`
	Failed  int        `json:"failed"`
	Errors  []string   `json:"errors"`
	Write   *benchSide `json:"write"`
	Read    *benchSide `json:"read"`
}

type benchSide struct {
	Ops       float64 `json:"ops"`
	PerSecond float64 `json:"ops_per_second"`
	P50       float64 `json:"p50_us"`
	P99       float64 `json:"p99_us"`
}

// parseOutput extracts the result for row r from a command's output, along with the duration in seconds.
func parseOutput(text []byte, r row) (benchSide, float64, error) {
	var out benchOutput
	if err := json.Unmarshal(text, &out); err != nil {
		return benchSide{}, 0, fmt.Errorf("%w in its output %q", err, text)
	}
	side := out.Write
	if r.op == "read" {
		side = out.Read
	}
	switch {
	case out.Failed > 0:
		return benchSide{}, 0, fmt.Errorf("%d operations failed %s", out.Failed, strings.Join(out.Errors, "; "))
	case side == nil || side.Ops == 0:
		return benchSide{}, 0, errors.New("no operation completed in time")
	}
	return *side, out.Seconds, nil
}

// measure runs each workload on every system in turn, rotating the order of the systems in each round. It calls save
// with the report's header and then with each reading.
func (r *report) measure(ctx context.Context, o options, save func(any) error, progress io.Writer) (err error) {
	systems, err := start(ctx, o, progress)
	defer func() {
		for _, s := range systems {
			err = errors.Join(err, s.end())
		}
	}()
	if err != nil {
		return err
	}
	if c, ok := systems[0].(*ceph); ok && o.erasure {
		r.Plugin = c.pool
	}
	if err := save(r.header); err != nil {
		return err
	}
	for turn := range o.turns {
		for _, row := range o.rows {
			fmt.Fprintf(progress, "turn %d of %d: %v:", turn+1, o.turns, row)
			var limit float64
			if o.limits {
				if limit, err = measureLimit(ctx, row, o.erasure, time.Duration(o.seconds*float64(time.Second)/2)); err != nil {
					fmt.Fprintln(progress)
					return fmt.Errorf("physical limit: %w; -limits=false skips it", err)
				}
				fmt.Fprintf(progress, " limit %s", figures.PerSecond(limit))
			}
			for i := range systems {
				s := systems[(i+turn)%len(systems)]
				got, err := measureOne(ctx, s, row, o.seconds)
				if err != nil {
					fmt.Fprintln(progress)
					return fmt.Errorf("%s: %v: %w", s.name(), row, err)
				}
				got.Turn, got.Limit = turn+1, limit
				fmt.Fprintf(progress, " %s %s", s.name(), figures.PerSecond(got.Ops))
				r.readings = append(r.readings, got)
				if err := save(got); err != nil {
					return err
				}
			}
			fmt.Fprintln(progress)
		}
	}
	return nil
}

// start starts all systems. On error it also returns the systems that it had already started.
func start(ctx context.Context, o options, progress io.Writer) ([]system, error) {
	var systems []system
	if o.ceph {
		fmt.Fprintln(progress, "starting Ceph")
		c, err := startCeph(ctx, o)
		if err != nil {
			return nil, fmt.Errorf("ceph: %w", err)
		}
		systems = append(systems, c)
	}
	for _, b := range o.builds {
		fmt.Fprintf(progress, "starting %s of %s\n", b.name, b.folder)
		z, err := startZeph(ctx, b, o)
		if err != nil {
			return systems, fmt.Errorf("%s: %w", b.name, err)
		}
		systems = append(systems, z)
	}
	return systems, nil
}

func measureOne(ctx context.Context, s system, r row, seconds float64) (reading, error) {
	switch r.op {
	case "degraded":
		return measureDegraded(ctx, s, r, seconds)
	case "rebuild":
		return measureRebuild(ctx, s, r, seconds)
	}
	return measureLoad(ctx, s, r, seconds)
}

// measureLoad measures a plain client workload, during which no OSD is stopped or rebuilt.
func measureLoad(ctx context.Context, s system, r row, seconds float64) (reading, error) {
	osds, err := s.osds()
	if err != nil {
		return reading{}, err
	}
	cmd := s.bench(ctx, r, r.objects(), seconds)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	w, err := watch(cmd, osds)
	if err != nil {
		return reading{}, fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	side, took, err := parseOutput(stdout.Bytes(), r)
	if err != nil {
		return reading{}, err
	}
	last := w.last(time.Duration(took * float64(time.Second)))
	perOp := func(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1000 / side.Ops }
	return reading{System: s.name(), Op: r.op, Size: r.size, InFlight: r.inFlight, Ops: side.PerSecond, P50: side.P50 / 1000, P99: side.P99 / 1000,
		OSDs: perOp(last.osds), Client: perOp(last.client), Peak: float64(w.peak) / (1 << 20)}, s.clear(ctx, r.objects())
}
