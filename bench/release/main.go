// Command release compares the speed of this tree with an earlier release, in pairs of short runs.
//
//	make bench-release                                        compare with the last release
//	make bench-release ARGS='-against 0.7.0 -rows read:64K:16'
//
// It builds the release from the git history, and starts a lab with three OSDs for each build. Both authenticate and
// encrypt. The labs take turns at zeph bench, in alternating order, so that a machine whose speed drifts affects both
// alike. Run it in the root of the checkout, on an otherwise idle machine.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"zeph/bench/internal/figures"
)

const defaultRows = "write:4K:16,write:4K:64,write:4M:4,read:4K:16,read:64K:16,read:4M:4"

type options struct {
	against        string
	rows           []row
	pairs, seconds int
}

func main() {
	o, err := parseOptions()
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

func parseOptions() (o options, err error) {
	flag.StringVar(&o.against, "against", "", "`version` of a release, or a directory with its binaries (default: the last release)")
	rows := flag.String("rows", defaultRows, "`workloads`, each as OPERATION:SIZE:IN_FLIGHT")
	flag.IntVar(&o.pairs, "pairs", 12, "`number` of pairs of runs for each workload")
	flag.IntVar(&o.seconds, "seconds", 2, "length of each run in `seconds`")
	flag.Parse()
	if flag.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q; see -help", flag.Arg(0))
	}
	if o.pairs < minPairs || o.pairs > maxPairs || o.seconds < 1 {
		return o, fmt.Errorf("-pairs must be %d to %d, and -seconds at least 1", minPairs, maxPairs)
	}
	for text := range strings.SplitSeq(*rows, ",") {
		r, err := parseRow(text)
		if err != nil {
			return o, err
		}
		o.rows = append(o.rows, r)
	}
	return o, nil
}

func run(ctx context.Context, o options) (err error) {
	work, err := os.MkdirTemp("", "zeph-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	name, released, err := binariesOf(ctx, o.against, work)
	if err != nil {
		return err
	}
	labs := [2]lab{{"bin", filepath.Join(work, "new")}, {released, filepath.Join(work, "old")}}
	for _, l := range labs {
		defer func() { err = errors.Join(err, l.stop()) }()
		if err := l.start(ctx); err != nil {
			return err
		}
	}

	table := figures.Table{
		Title: "Operations per second on " + figures.Machine(), Words: 1,
		Head: []string{"workload", "this tree", name, "median ratio", "95 % interval", "verdict"},
	}
	for _, r := range o.rows {
		var rates pairs
		for i := range o.pairs {
			fmt.Fprintf(os.Stderr, "%v: pair %d of %d\n", r, i+1, o.pairs)
			for _, side := range []int{i % 2, 1 - i%2} {
				rate, err := labs[side].measure(ctx, r, o.seconds)
				if err != nil {
					return err
				}
				rates[side] = append(rates[side], rate)
			}
		}
		table.Rows = append(table.Rows, append([]string{r.String()}, rates.cells()...))
	}
	table.Text(os.Stdout)
	return nil
}
