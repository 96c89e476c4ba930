// hunt runs the simulator on successive seeds until a checker finds a violation. test/mutants builds it with
// deliberately injected bugs (mutants), to verify that the simulator detects them.
//
//	hunt -scenario FILE [-seeds 1-1000] [-limit 60s]
//
// It prints one line of JSON with the seed, the violation, and the number of runs.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "hunt:", err)
		os.Exit(1)
	}
}

// result is the outcome of a search. Seed is the last seed that ran. Judge names the checker that failed, and is empty
// if no run had a violation.
type result struct {
	Seed  uint64 `json:"seed"`
	Judge string `json:"judge,omitempty"`
	Text  string `json:"text,omitempty"`
	Runs  int    `json:"runs"`
}

func run(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("hunt", flag.ContinueOnError)
	file := flags.String("scenario", "", "scenario `file`")
	seeds := flags.String("seeds", "1-1000", "first and last seed")
	limit := flags.Duration("limit", time.Minute, "start no new run after this much CPU time")
	if err := flags.Parse(args); err != nil {
		return err
	}
	var first, last uint64
	if _, err := fmt.Sscanf(*seeds, "%d-%d", &first, &last); err != nil {
		return fmt.Errorf("-seeds %s: %w", *seeds, err)
	}
	text, err := os.ReadFile(*file)
	if err != nil {
		return err
	}
	s, err := scenario.Parse(*file, text)
	if err != nil {
		return err
	}
	if err := (&sim.Options{Seed: first, Scenario: s}).Validate(); err != nil {
		return err
	}
	var f result
	for first+uint64(f.Runs) <= last && f.Judge == "" && (f.Runs == 0 || processorTime() < *limit) {
		f.Seed = first + uint64(f.Runs)
		f.Runs++
		f.Judge, f.Text = firstViolation(sim.Options{Seed: f.Seed, Scenario: s})
	}
	return json.NewEncoder(out).Encode(f)
}

// processorTime returns the CPU time that this process has used.
func processorTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic("hunt: " + err.Error()) // getrusage only fails for invalid arguments
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// firstViolation runs one simulation. For the first violation, it returns the checker's name and message. A panic in a core also
// counts as a violation.
func firstViolation(o sim.Options) (who, what string) {
	defer func() {
		if e := recover(); e != nil {
			who, what = "a core panics", fmt.Sprintf("%v\n%s", e, debug.Stack())
		}
	}()
	r := sim.Run(o)
	if r.OK {
		return "", ""
	}
	line, _, _ := strings.Cut(r.Violations[0].Text, "\n")
	return r.Violations[0].What, line
}
