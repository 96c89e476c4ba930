// Command bench-features times each feature that handles many objects, through each interface that offers it.
//
//	make bench-features
//	make bench-features ARGS='-interfaces cli,minio -inputs /usr/share/doc -turns 3'
//
// Every input gets a new lab that requires keys. The report has a column for each input, so a cost that grows faster
// than its input stands out. bench/README.md describes the inputs and interfaces.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "bench-features:", err)
		os.Exit(1)
	}
}

type options struct {
	inputs     []input
	interfaces []surface
	turns      int
	python     string
	json       bool // print each timing as a line of JSON, instead of the report
}

func parse(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench-features", flag.ExitOnError)
	inputs := flags.String("inputs", "nested:1000,nested:10000,flat:100000,mixed:1000",
		"comma-separated `LIST` of directories, or of trees to generate: nested:FILES, flat:FILES or mixed:FILES")
	names := flags.String("interfaces", strings.Join(surfaceNames(), ","), "comma-separated `LIST` of interfaces")
	flags.IntVar(&o.turns, "turns", 1, "how many times to run each feature; the report has the median")
	flags.StringVar(&o.python, "python", "python3", "`PATH` of a Python with fsspec and the client's dependencies")
	flags.BoolVar(&o.json, "json", false, "print each timing as a line of JSON, instead of the tables")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 || o.turns < 1 {
		return o, errors.New("expected only flags, and at least one turn")
	}
	for text := range strings.SplitSeq(*inputs, ",") {
		in, err := parseInput(text)
		if err != nil {
			return o, err
		}
		o.inputs = append(o.inputs, in)
	}
	for name := range strings.SplitSeq(*names, ",") {
		i := slices.Index(surfaceNames(), name)
		if i < 0 {
			return o, fmt.Errorf("interface %q: expected one of %s", name, strings.Join(surfaceNames(), ", "))
		}
		o.interfaces = append(o.interfaces, surfaces[i])
	}
	return o, nil
}

func run(ctx context.Context) error {
	o, err := parse(os.Args[1:])
	if err != nil {
		return err
	}
	if err := checkTools(ctx, o); err != nil {
		return err
	}
	var r report
	show := r.print
	if o.json {
		show = r.printJSON
	}
	defer show(os.Stdout) // also the partial results
	for _, in := range o.inputs {
		if err := measure(ctx, o, in, &r); err != nil {
			return fmt.Errorf("%s: %w", in, err)
		}
	}
	return nil
}
