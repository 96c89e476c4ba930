package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"zeph/pkg/units"
)

// options selects what to measure and how to show the results.
type options struct {
	variants []*variant
	parts    []string
	sizes    []int
	windows  []int
	rounds   int
	warmUp   time.Duration
	measured time.Duration
	format   string
	svg      string
	from     string
	profile  string
}

// parts lists the benchmarks that a run can include. heartbeat, inproc and recovery apply only to Zeph's messenger.
var parts = []string{"call", "oneway", "heartbeat", "inproc", "recovery"}

var formats = []string{"text", "json", "markdown"}

func parseOptions(args []string, stderr io.Writer) (options, error) {
	var o options
	fs := flag.NewFlagSet("messenger", flag.ContinueOnError)
	fs.SetOutput(stderr)
	only := fs.String("only", names(variants), "`variants` to measure")
	part := fs.String("parts", strings.Join(parts, ","), "`parts` to measure")
	sizes := fs.String("sizes", "0,4KiB,64KiB,4MiB", "payload `sizes`")
	windows := fs.String("windows", "1,16,64,256", "numbers of calls in flight; they are reduced to keep the payload in flight below 64 MiB")
	fs.IntVar(&o.rounds, "rounds", 5, "number of rounds, of which medians are shown; it also sets the length of the other parts")
	fs.DurationVar(&o.warmUp, "warm", 300*time.Millisecond, "`time` before each measurement")
	fs.DurationVar(&o.measured, "cell", 400*time.Millisecond, "`time` of each measurement")
	fs.StringVar(&o.format, "o", "text", "output `format`: "+strings.Join(formats, ", "))
	fs.StringVar(&o.svg, "svg", "", "write a plot to this `file`, too")
	fs.StringVar(&o.profile, "profile", "", "write CPU profiles of both ends into this `directory`, which makes them a little slower")
	fs.StringVar(&o.from, "from", "", "show the results in this `file`, which an earlier run wrote with -o json, and measure nothing")
	if err := fs.Parse(args); err != nil {
		return options{}, err
	}
	var errs [5]error
	o.variants, errs[0] = parseVariants(*only)
	o.parts, errs[1] = parseParts(*part)
	o.sizes, errs[2] = parseList(*sizes, parseSize)
	o.windows, errs[3] = parseList(*windows, parseWindow)
	errs[4] = o.validate(fs.Args())
	return o, errors.Join(errs[:]...)
}

func (o *options) validate(rest []string) error {
	switch {
	case len(rest) > 0:
		return fmt.Errorf("unexpected argument %q", rest[0])
	case !slices.Contains(formats, o.format):
		return fmt.Errorf("-o %q: expected one of %s", o.format, strings.Join(formats, ", "))
	case o.rounds < 1 || o.rounds > 1000:
		return fmt.Errorf("-rounds %d: expected 1 to 1000", o.rounds)
	case o.warmUp < 0 || o.measured < time.Millisecond || max(o.warmUp, o.measured) > time.Minute:
		return fmt.Errorf("-warm %v -cell %v: expected at most a minute, and a cell of at least 1ms", o.warmUp, o.measured)
	}
	return nil
}

func names(vs []*variant) string {
	var list []string
	for _, v := range vs {
		list = append(list, v.name)
	}
	return strings.Join(list, ",")
}

func parseVariants(s string) ([]*variant, error) {
	return parseList(s, func(name string) (*variant, error) {
		if v := variantNamed(name); v != nil {
			return v, nil
		}
		return nil, fmt.Errorf("unknown variant %q: expected some of %s", name, names(variants))
	})
}

func parseParts(s string) ([]string, error) {
	return parseList(s, func(name string) (string, error) {
		if !slices.Contains(parts, name) {
			return "", fmt.Errorf("unknown part %q: expected some of %s", name, strings.Join(parts, ","))
		}
		return name, nil
	})
}

func parseList[T comparable](s string, parse func(string) (T, error)) ([]T, error) {
	var list []T
	for _, item := range strings.Split(s, ",") {
		v, err := parse(strings.TrimSpace(item))
		if err != nil {
			return nil, err
		}
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list, nil
}

// parseSize parses a size of at most 16 MiB.
func parseSize(s string) (int, error) {
	n, err := units.ParseSize(s)
	if err != nil || n > 16<<20 {
		return 0, fmt.Errorf("size %q: expected at most 16MiB, such as 0 or 4KiB", s)
	}
	return int(n), nil
}

func parseWindow(s string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 || n > 4096 {
		return 0, fmt.Errorf("window %q: expected 1 to 4096", s)
	}
	return n, nil
}

// loads returns one load per table row.
func (o *options) loads() []load {
	var all []load
	add := func(l load) {
		if l = l.capped(); !slices.Contains(all, l) {
			all = append(all, l)
		}
	}
	for _, size := range o.sizes {
		for _, window := range o.windows {
			if slices.Contains(o.parts, "call") {
				add(load{oneWay: false, size: size, window: window, warmUp: o.warmUp, measured: o.measured})
			}
		}
		if slices.Contains(o.parts, "oneway") {
			add(load{oneWay: true, size: size, window: 1, warmUp: o.warmUp, measured: o.measured})
		}
	}
	return all
}
