// Command search is the simulator's search for a release. Its seeds derive from a commit, so every release tries runs that
// no earlier one has.
//
//	go run ./test/search -commit HASH [-for 1h] [-jobs N]
//
// It shares its time between mixed runs, the generated operator, erasure pools, and the scenarios in
// internal/sim/testdata. It fails if a run has a violation, or if a probe was never hit and has no excuse. A probe is a
// rare state that a core or the simulator counts.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"time"

	"zeph/internal/sim"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "search:", err)
		os.Exit(1)
	}
}

func run(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("search", flag.ContinueOnError)
	commit := flags.String("commit", "", "`hash` of the commit that is checked out")
	limit := flags.Duration("for", time.Hour, "how long to start new runs")
	jobs := flags.Int("jobs", runtime.GOMAXPROCS(0), "number of concurrent runs")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 || *limit <= 0 || *jobs < 1 {
		return errors.New("expected no arguments, and positive values for -for and -jobs")
	}
	first, err := firstSeed(*commit)
	if err != nil {
		return err
	}
	source := os.DirFS(".")
	probes, err := findProbes(source)
	if err != nil {
		return err
	}
	kinds, err := allKinds(source)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "searching commit %s for %v, from seed %d\n", *commit, *limit, first)
	s := &search{kinds: kinds, first: first, try: sim.Try, out: out, hits: map[string]int{}}
	end := time.Now().Add(*limit)
	s.run(*jobs, func() bool { return time.Now().Before(end) })
	return s.conclude(probes, excuses)
}

// firstSeed returns the first seed of a commit. It leaves room for a million runs of each kind before the next commit's.
func firstSeed(commit string) (uint64, error) {
	const digits = 7
	n, err := strconv.ParseUint(commit[:min(digits, len(commit))], 16, 64)
	if err != nil || len(commit) < digits {
		return 0, fmt.Errorf("-commit %q: expected at least %d hexadecimal digits, as from git rev-parse HEAD", commit, digits)
	}
	return n*1_000_000 + 1, nil
}
