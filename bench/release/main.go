// Command release compares this tree with an earlier release: its throughput while nothing fails, and what clients and
// operators see during events such as a crash or a join.
//
//	make bench-release                                        compare with the last release
//	make bench-release ARGS='-against 0.7.0 -rows read:64K:16'
//	make bench-release ARGS='-events kill:reads,reboot'
//
// It builds the release from the git history. Run it in the root of the checkout, on an otherwise idle machine.
// bench/README.md describes the method.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

func main() {
	o, err := parseOptions(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-release:", err)
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench-release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) (err error) {
	work, err := os.MkdirTemp("", "zeph-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	if err := os.Setenv("ZEPH_CACHE_DIR", work); err != nil { // keeps zeph sync out of the user's cache
		return err
	}
	var builds [2]build
	for side, selector := range o.builds {
		builds[side], err = findBuild(ctx, selector, filepath.Join(work, strconv.Itoa(side)))
		if err == nil && len(o.trials) > 0 {
			err = builds[side].prepareForEvents(ctx)
		}
		if err != nil {
			return err
		}
	}
	var report bytes.Buffer // printed last, so that it does not scroll away with the progress
	defer func() { fmt.Print(&report) }()
	deadline := time.Now().Add(o.limit)
	if len(o.trials) > 0 {
		err = compareEvents(ctx, &report, o.trials, builds, deadline.Add(-o.timeOf(o.rows...)))
	}
	if len(o.rows) > 0 && ctx.Err() == nil {
		err = errors.Join(err, compareThroughput(ctx, &report, o, builds, deadline))
	}
	return err
}

func compareEvents(ctx context.Context, w io.Writer, trials []trial, builds [2]build, deadline time.Time) error {
	names := [2]string{builds[subject].name, builds[baseline].name}
	c := comparer{names: names, deadline: deadline, progress: os.Stderr}
	c.measure = func(ctx context.Context, t trial, side int) (reading, error) { return t.run(ctx, builds[side]) }
	results, err := c.compare(ctx, trials)
	printReport(w, names, results)
	return err
}
