// Testsum runs a tier of tests, or a list of checks, and summarizes the results. Run it in the root of the checkout.
//
//	testsum -tier test-all [PART ...]   the jobs that test/plan.yaml lists for a tier, or for some of its parts
//	testsum -make TARGET ...            make targets, each of which counts as one test
//
// A run whose jobs all have -short lists the tests that it has skipped or shortened in the file that -shortened names.
// Jobs of size "rest" run the tests in that file.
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
	"time"
)

// batch is the jobs of one part.
type batch struct {
	name string
	jobs []*job
}

func main() {
	// The default is two jobs, so that one can compile while the other waits for its last tests to finish.
	workers := flag.Int("j", 2, "number of jobs that run at a time")
	shortened := flag.String("shortened", "", "`file` that lists the tests that -short skipped or shortened")
	tier := flag.String("tier", "", "run this `tier` of "+planFile+": test, ci or test-all")
	isMake := flag.Bool("make", false, "run the arguments as make targets")
	flag.Parse()
	if *isMake == (*tier != "") || *workers < 1 {
		fmt.Fprintln(os.Stderr, "usage: testsum [-j N] [-shortened FILE] (-tier TIER [PART ...] | -make TARGET ...)")
		os.Exit(2)
	}
	batches, err := readBatches(*tier, flag.Args())
	var all []*job
	for _, b := range batches {
		all = append(all, b.jobs...)
	}
	if err == nil {
		err = selectRest(all, *shortened)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "testsum:", err)
		os.Exit(2)
	}

	var sum tally
	for _, b := range batches {
		start := time.Now()
		sum.add(runAll(b.jobs, *workers))
		if *tier == "test-all" {
			fmt.Printf("part %s took %v\n", b.name, time.Since(start).Round(time.Second))
		}
	}
	err = errors.Join(writeShortened(all, sum, *shortened), writeTimes(all, os.Getenv("ZEPH_TEST_TIMES")))
	if err != nil {
		fmt.Fprintln(os.Stderr, "testsum:", err)
	}
	sum.print(os.Stdout)
	if sum.failed > 0 || err != nil {
		os.Exit(1)
	}
}

// readBatches returns the named parts of a tier. Without a tier, the names are make targets.
func readBatches(tier string, names []string) ([]batch, error) {
	if tier == "" {
		var checks batch
		for _, target := range names {
			checks.jobs = append(checks.jobs, &job{name: target, args: []string{"make", target}})
		}
		return []batch{checks}, nil
	}
	p, err := readPlan(".")
	if err != nil {
		return nil, err
	}
	parts, err := p.parts(tier, names)
	if err != nil {
		return nil, err
	}
	var batches []batch
	for _, part := range parts {
		jobs, err := p.jobs(part)
		if err != nil {
			return nil, err
		}
		batches = append(batches, batch{part.Name, jobs})
	}
	return batches, nil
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
