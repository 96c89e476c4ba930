// Command bench-crowd connects thousands of clients to a cluster at the same moment, and restarts all
// monitors while they are connected.
//
//	make bench-crowd                        3,000 clients
//	make bench-crowd ARGS='-clients 500'
//
// It starts a lab (a local cluster) and a few processes with many clients each. Every client reads a small object
// periodically, and one more client writes at a steady rate. The command prints how long the clients wait to be served,
// the latency of the slowest write, and the CPU time of daemons and clients. The exit code is 1 if a client gave up, a
// write failed, or an OSD was marked down.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/stats"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "bench-crowd:", err)
		os.Exit(1)
	}
}

type options struct {
	clients, processes int
	every              time.Duration
	writes             int // writes per second; 0 means unthrottled
	program            string
	keep               bool
}

func run(ctx context.Context) error {
	var o options
	flag.IntVar(&o.clients, "clients", 3000, "how many clients connect")
	flag.IntVar(&o.processes, "processes", 3, "how many processes the clients share")
	flag.DurationVar(&o.every, "every", 10*time.Second, "how often each client reads an object")
	flag.IntVar(&o.writes, "writes", 50, "writes a second of one more client; 0: without pauses")
	flag.StringVar(&o.program, "program", "", "`PATH` of a bench-crowd of another version to run the clients (default: this program)")
	flag.BoolVar(&o.keep, "keep", false, "keep the logs")
	join := flag.String("join", "", "run as one of the processes with clients, on the cluster of this `FILE`")
	flag.Parse()
	if *join != "" {
		return serve(ctx, *join, o.clients, o.every)
	}
	return bench(ctx, o)
}

func bench(ctx context.Context, o options) (err error) {
	l, err := lab.NewScratch(ctx, "bench-crowd", lab.Options{Open: true, Progress: os.Stderr})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.End(o.keep)) }()
	w, err := newWriter(ctx, l.Lab, o.writes)
	if err != nil {
		return err
	}
	defer w.client.Close()
	defer w.Stop()
	crowd, err := startCrowd(ctx, l.ClusterFile(), o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, crowd.end()) }()
	for _, phase := range []struct {
		name string
		do   func(context.Context) (answers, error)
	}{
		{"nothing else", rest},
		{"all connect at once", func(context.Context) (answers, error) { return crowd.ask("connect") }},
		{"all are connected", rest},
		{"all monitors restart", func(ctx context.Context) (answers, error) {
			if err := restart(ctx, l.Lab); err != nil {
				return answers{}, err
			}
			return crowd.ask("map")
		}},
		{"all are connected", rest},
	} {
		if failed := measure(ctx, phase.name, phase.do, l.Lab, crowd, w); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", phase.name, failed))
		}
	}
	return errors.Join(err, w.downs())
}

// rest waits for ten seconds, so that the benchmark can measure the cluster while no fault is injected.
func rest(ctx context.Context) (answers, error) {
	select {
	case <-time.After(10 * time.Second):
	case <-ctx.Done():
	}
	return answers{}, ctx.Err()
}

// restart kills all monitors and starts them again.
func restart(ctx context.Context, l *lab.Lab) error {
	daemons, err := l.List()
	if err != nil {
		return err
	}
	for _, do := range []func(context.Context, string) error{l.Kill, l.Start} {
		for _, d := range daemons {
			if d.Kind != lab.Mon {
				continue
			}
			if err := do(ctx, d.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// measure runs one phase of the benchmark and prints its results.
func measure(ctx context.Context, name string, do func(context.Context) (answers, error), l *lab.Lab, c *crowd, w *writer) error {
	w.Lap()
	before, began := processorTimes(l, c), time.Now()
	s, err := do(ctx)
	took, after, writes := time.Since(began), processorTimes(l, c), w.Lap()
	fmt.Printf("%s, %.1f s\n", name, took.Seconds())
	if len(s.After) > 0 {
		var waits stats.Histogram
		for _, d := range s.After {
			waits.Add(d)
		}
		fmt.Printf("  clients served after: half %.2f s, 99%% %.2f s, all %.2f s\n",
			waits.Percentile(50).Seconds(), waits.Percentile(99).Seconds(), waits.Max().Seconds())
	}
	if s.Failed > 0 {
		err = errors.Join(err, fmt.Errorf("%d clients gave up, one because of: %s", s.Failed, s.Cause))
	}
	fmt.Printf("  %d writes, the slowest took %v, longest time without one %v\n  CPU time:",
		writes.Latency.Count(), writes.Latency.Max().Round(time.Millisecond), writes.Stall.Round(time.Millisecond))
	for _, kind := range []string{monitors, osds, clients} {
		fmt.Printf(" %s %.1f s", kind, after.since(before, kind).Seconds())
	}
	fmt.Println()
	return errors.Join(err, writes.Err())
}
