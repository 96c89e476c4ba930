// Testsum runs tests and checks, and summarizes the results. Its arguments are a list of jobs, each introduced by "--".
// A job is either the arguments for "go test" or a "make" command, which counts as one test. The -j flag sets how many
// jobs run at a time.
//
//	go run ./scripts/testsum -- -race ./pkg/osd -- gateway: nice -C gateway/s3 ./... -- make python-test
//
// These words may precede a job:
//
//	NAME:  names the job in the table of times
//	nice   runs it alongside the others, at low priority
//	alone  runs it only beside the nice jobs
//	rest   runs only the tests that an earlier run with -short skipped or shortened
//
// A run whose jobs all have -short lists those tests in the file that -shortened names, and "rest" reads that file. The
// earlier run must have covered the job's packages.
//
// Testsum prints a line for each package or check as it finishes, the output of whatever failed, and the skipped tests
// with their reasons. The last line is:
//
//	412 passed, 0 failed, 3 skipped
//
// Subtests are counted instead of their parent test. A package that fails without a failing test (a build error, crash
// or timeout) counts as one failure. The exit code is 0 if nothing failed.
//
// If $ZEPH_TEST_TIMES names a file, testsum writes each job's name, wall seconds and CPU seconds to it, separated by
// tabs.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
)

func main() {
	// The default is two jobs, so that one can compile while the other waits for its last tests to finish.
	workers := flag.Int("j", 2, "number of jobs that run at a time")
	shortened := flag.String("shortened", "", "`file` that lists the tests that -short skipped or shortened")
	flag.Parse()
	all := parseJobs(append([]string{"--"}, flag.Args()...)) // flag.Parse consumes the first "--"
	if len(all) == 0 || *workers < 1 {
		fmt.Fprintln(os.Stderr, "usage: testsum [-j N] [-shortened FILE] -- JOB [-- JOB ...]")
		os.Exit(2)
	}
	if err := selectRest(all, *shortened); err != nil {
		fmt.Fprintln(os.Stderr, "testsum:", err)
		os.Exit(2)
	}

	sum := runAll(all, *workers)
	err := errors.Join(writeShortened(all, sum, *shortened), writeTimes(all, os.Getenv("ZEPH_TEST_TIMES")))
	if err != nil {
		fmt.Fprintln(os.Stderr, "testsum:", err)
	}
	sum.print(os.Stdout)
	if sum.failed > 0 || err != nil {
		os.Exit(1)
	}
}

// runAll runs the jobs in order, as slots become free, and adds up their results.
func runAll(all []*job, workers int) (sum tally) {
	var running sync.WaitGroup
	slots := make(chan struct{}, workers)
	results := make([]*summary, len(all))
	for i, j := range all {
		needed := j.slots(workers)
		for range needed {
			slots <- struct{}{}
		}
		results[i] = newSummary(os.Stdout)
		running.Go(func() {
			j.run(results[i])
			for range needed {
				<-slots
			}
		})
	}
	running.Wait()
	for _, s := range results {
		sum.add(s.tally)
	}
	return sum
}

// selectRest limits the jobs marked "rest" to the tests that are listed in file.
func selectRest(all []*job, file string) error {
	for _, j := range all {
		if !j.rest {
			continue
		}
		names, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("job %s needs the -shortened file of a run with -short: %w", j.name, err)
		}
		j.args = append(j.args, "-run=^("+strings.Join(strings.Fields(string(names)), "|")+")$")
	}
	return nil
}

// writeShortened lists the tests that have more to do without -short, if all jobs ran with that flag.
func writeShortened(all []*job, sum tally, file string) error {
	isFull := func(j *job) bool { return !slices.Contains(j.args, "-short") }
	if file == "" || slices.ContainsFunc(all, isFull) {
		return nil
	}
	names := slices.Compact(slices.Sorted(slices.Values(sum.shortened)))
	return os.WriteFile(file, []byte(strings.Join(names, "\n")+"\n"), 0o644)
}

func writeTimes(all []*job, file string) error {
	if file == "" {
		return nil
	}
	var table []byte
	for _, j := range all {
		table = fmt.Appendf(table, "%s\t%.0f\t%.0f\n", j.name, j.wall.Seconds(), j.cpu.Seconds())
	}
	return os.WriteFile(file, table, 0o644)
}
