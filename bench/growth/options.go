package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
)

// options selects what to measure and how to show the results.
type options struct {
	series []*series
	quick  bool
	format string
	from   string // results file of earlier runs to display; if empty, the benchmark is run
}

var formats = []string{"text", "markdown", "json"}

func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	fs := flag.NewFlagSet("bench-growth", flag.ContinueOnError)
	fs.SetOutput(stderr)
	only := fs.String("only", names(), "`series` to measure")
	fs.BoolVar(&o.quick, "quick", false, "measure fewer and smaller points for a shorter time, as a smoke test")
	fs.StringVar(&o.format, "o", "text", "output `format`: "+strings.Join(formats, ", ")+"; json prints each measurement at once, as a line")
	fs.StringVar(&o.from, "from", "", "show the results in this `file`, which earlier runs wrote with -o json, and measure nothing")
	if err := fs.Parse(args); err != nil {
		return options{}, err
	}
	for _, name := range strings.Split(*only, ",") {
		s := seriesNamed(strings.TrimSpace(name))
		if s == nil {
			return options{}, fmt.Errorf("-only: unknown series %q: expected some of %s", name, names())
		}
		if !slices.Contains(o.series, s) {
			o.series = append(o.series, s)
		}
	}
	return o, o.validate(fs.Args())
}

func (o *options) validate(rest []string) error {
	switch {
	case len(rest) > 0:
		return fmt.Errorf("unexpected argument %q", rest[0])
	case !slices.Contains(formats, o.format):
		return fmt.Errorf("-o %q: expected one of %s", o.format, strings.Join(formats, ", "))
	case o.from != "" && o.format == "json":
		return errors.New("-from with -o json: the file has that format already")
	}
	return nil
}
