//go:build unix

// Command bench-figures measures the tables of the README and of docs/internals/performance.md, and writes them into
// these pages. The measuring is done by the other benchmarks. bench/README.md says how to use it.
//
//	parts.go     which benchmark runs with which arguments
//	measure.go   runs them, and saves their output
//	results.go   reads the saved output
//	tables.go    turns it into Markdown
//	page.go      replaces the marked blocks of a page
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"zeph/internal/disk/durable"
)

// These paths are relative to the root of the source tree.
const (
	resultsDir = "bench/pages/results"
	quickDir   = "bin/quick-figures" // takes the results and copies of the pages in a quick run
)

var pages = []string{"README.md", "docs/internals/performance.md"}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, os.Args[1:], os.Stderr)
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench-figures:", err)
		os.Exit(1)
	}
}

type options struct {
	parts []part // to be measured; the others keep their saved results
	quick bool
}

func (o options) dir() string {
	if o.quick {
		return quickDir
	}
	return resultsDir
}

func parse(args []string, stderr io.Writer) (o options, _ error) {
	flags := flag.NewFlagSet("bench-figures", flag.ContinueOnError)
	flags.SetOutput(stderr)
	names := flags.String("parts", namesOf(parts), "measure only this `list` of parts, or none, and keep the others' saved results")
	flags.BoolVar(&o.quick, "quick", false, "try the command with sizes that are too small to mean anything, and write only into "+quickDir)
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	if *names == "none" {
		return o, nil
	}
	for name := range strings.SplitSeq(*names, ",") {
		i := slices.IndexFunc(parts, func(p part) bool { return p.name == name })
		if i < 0 {
			return o, fmt.Errorf("part %q: expected none, or some of %s", name, namesOf(parts))
		}
		o.parts = append(o.parts, parts[i])
	}
	return o, nil
}

func run(ctx context.Context, args []string, progress io.Writer) error {
	o, err := parse(args, progress)
	if err != nil {
		return err
	}
	if _, err := fillPages(".", new(results).blocks()); err != nil { // before any time is spent on measuring
		return err
	}
	if err := measure(ctx, o, progress); err != nil {
		return fmt.Errorf("%w\nthe pages are unchanged", err)
	}
	r, err := readResults(o.dir())
	if err != nil {
		return fmt.Errorf("%w\nthe pages are unchanged", err)
	}
	texts, err := fillPages(".", r.blocks())
	if err != nil {
		return err
	}
	for i, name := range pages {
		if o.quick {
			name = filepath.Join(quickDir, filepath.Base(name))
		}
		if err := durable.WriteFile(name, []byte(texts[i]), 0o644); err != nil {
			return err
		}
		fmt.Fprintln(progress, "wrote", name)
	}
	fmt.Fprintln(progress, "Check that the sentences around the tables still hold.")
	return nil
}
