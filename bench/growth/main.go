// Growth measures how throughput, latency, memory and CPU usage change as a cluster grows. See the README in this
// directory.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"zeph/bench/internal/figures"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench-growth:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	o, err := parseOptions(args, stderr)
	if err != nil {
		return err
	}
	var r *report
	var failed error // measurement failures; the successful results are still shown
	if o.from != "" {
		r, err = readReport(o.from)
	} else {
		r, failed, err = measureAll(ctx, o, args, stdout, stderr)
	}
	if err != nil {
		return err
	}
	if o.format != "json" {
		failed = errors.Join(failed, r.show(stdout, o.format))
	}
	return failed
}

// measureAll runs the measurements that the options select. The first error result lists the measurements that failed;
// the second is non-nil if no report could be produced at all.
func measureAll(ctx context.Context, o options, args []string, stdout, stderr io.Writer) (*report, error, error) {
	r := &report{runs: []header{{Command: commandLine(args), Machine: figures.Machine()}}}
	save := func(any) error { return nil }
	if o.format == "json" {
		save = json.NewEncoder(stdout).Encode
	}
	if err := save(r.runs[0]); err != nil {
		return nil, nil, err
	}
	var failed error
	for _, s := range o.series {
		fmt.Fprintf(stderr, "%s\n", s.title)
		b := &bench{series: s, quick: o.quick, progress: stderr, save: save}
		err := s.measure(ctx, b)
		r.readings = append(r.readings, b.readings...)
		if ctx.Err() != nil {
			failed = errors.Join(failed, errors.New("interrupted"))
			break
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", s.name, err))
		}
	}
	if len(r.readings) == 0 {
		return nil, nil, failed
	}
	return r, failed, nil
}

func commandLine(args []string) string {
	if len(args) == 0 {
		return "make bench-growth"
	}
	return fmt.Sprintf("make bench-growth ARGS=%q", strings.Join(args, " "))
}
