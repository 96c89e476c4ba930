package main

import (
	"fmt"
	"strconv"
	"time"

	"zeph/bench/internal/figures"
)

// load describes one measurement.
type load struct {
	oneWay   bool          // send one-way messages instead of calls
	size     int           // bytes of payload in a message or request
	window   int           // number of calls in flight; 1 for one-way messages
	empty    bool          // send an empty echo request instead of a write; zeph variant only
	warmUp   time.Duration // warm-up period
	measured time.Duration // measurement period
}

// maxBytes limits the payload bytes in flight: 16 messages of 4 MiB.
const maxBytes = 64 << 20

// capped returns the load with its window reduced so that at most maxBytes are in flight.
func (l load) capped() load {
	if l.size > 0 {
		l.window = max(1, min(l.window, maxBytes/l.size))
	}
	return l
}

// kind returns the name of the measurement type.
func (l load) kind() string {
	if l.oneWay {
		return "oneway"
	}
	return "call"
}

// args returns the load as arguments for a child process.
func (l load) args() []string {
	return []string{
		l.kind(), strconv.Itoa(l.size), strconv.Itoa(l.window),
		strconv.FormatInt(l.warmUp.Milliseconds(), 10), strconv.FormatInt(l.measured.Milliseconds(), 10),
	}
}

// parseLoad parses the arguments that load.args produces.
func parseLoad(args []string) (load, error) {
	if len(args) != 5 || args[0] != "call" && args[0] != "oneway" {
		return load{}, fmt.Errorf("load %q: expected call or oneway, size, window, warm and cell in ms", args)
	}
	var n [4]int
	for i, arg := range args[1:] {
		var err error
		if n[i], err = strconv.Atoi(arg); err != nil || n[i] < 0 {
			return load{}, fmt.Errorf("load %q: %q is not a size or time", args, arg)
		}
	}
	const ms = time.Millisecond
	return load{oneWay: args[0] == "oneway", size: n[0], window: n[1], warmUp: time.Duration(n[2]) * ms, measured: time.Duration(n[3]) * ms}, nil
}

// String returns the load's label for tables.
func (l load) String() string {
	if l.oneWay {
		return figures.Size(l.size) + " one way"
	}
	return fmt.Sprintf("%s, %d in flight", figures.Size(l.size), l.window)
}
