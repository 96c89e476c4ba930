package main

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const defaultRows = "write:4K:16,write:4K:64,write:4M:4,read:4K:16,read:64K:16,read:4M:4,directories"

type options struct {
	builds         [2]string // what selects the build of each side; see findBuild
	rows           []row
	pairs, seconds int
	trials         []trial
	limit          time.Duration
}

func parseOptions(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench-release", flag.ExitOnError)
	flags.StringVar(&o.builds[baseline], "against", "",
		"`version` of a release, or a directory with its binaries (default: the last release)")
	flags.StringVar(&o.builds[subject], "subject", thisTree, "`version` or directory to examine instead of this tree")
	rows := flags.String("rows", "",
		"measure only the throughput of these `workloads`, each as OPERATION:SIZE:IN_FLIGHT or directories, or all:\n"+defaultRows)
	flags.IntVar(&o.pairs, "pairs", 12, "`number` of pairs of runs for each throughput workload")
	flags.IntVar(&o.seconds, "seconds", 2, "length of each throughput run in `seconds`")
	trials := flags.String("events", "", fmt.Sprintf(
		"run only these `events`, each as EVENT or EVENT:LOAD, or all\nevents: %s\nloads: %s",
		keys(events), keys(loads)))
	flags.DurationVar(&o.limit, "limit", 20*time.Minute,
		"repeat a suspicious row only if the measurements still end within this `time`")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q; see -help", flags.Arg(0))
	}
	if o.pairs < minPairs || o.pairs > maxPairs || o.seconds < 1 {
		return o, fmt.Errorf("-pairs must be %d to %d, and -seconds at least 1", minPairs, maxPairs)
	}
	if o.limit <= 0 {
		return o, errors.New("-limit must be positive")
	}
	given := map[string]bool{}
	flags.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if !given["rows"] && !given["events"] {
		o.trials, *rows = defaultTrials, "all"
	}
	if given["events"] {
		if o.trials, err = parseTrials(*trials); err != nil {
			return o, err
		}
	}
	switch {
	case given["rows"] || !given["events"]:
		o.rows, err = parseRows(*rows)
	case given["pairs"] || given["seconds"]:
		err = errors.New("-pairs and -seconds do not apply to events; remove them, or add -rows")
	}
	return o, err
}

func parseRows(list string) (rows []row, _ error) {
	if list == "all" {
		list = defaultRows
	}
	for text := range strings.SplitSeq(list, ",") {
		r, err := parseRow(text)
		if err != nil {
			return nil, err
		}
		rows = append(rows, r)
	}
	return rows, nil
}

// parseTrials parses the value of -events. An event without a load stands for its default trials.
func parseTrials(list string) (trials []trial, _ error) {
	if list == "all" {
		return defaultTrials, nil
	}
	for text := range strings.SplitSeq(list, ",") {
		event, load, hasLoad := strings.Cut(text, ":")
		if _, ok := events[event]; !ok {
			return nil, fmt.Errorf("unknown event %q: expected one of %s", event, keys(events))
		}
		if hasLoad {
			if _, ok := loads[load]; !ok {
				return nil, fmt.Errorf("unknown load %q: expected one of %s", load, keys(loads))
			}
			trials = append(trials, trial{event, load})
			continue
		}
		for _, t := range defaultTrials {
			if t.event == event {
				trials = append(trials, t)
			}
		}
	}
	return trials, nil
}

func keys[V any](m map[string]V) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }
