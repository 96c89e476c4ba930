// Command soak-lab injects random faults into a cluster of real processes while clients write and read, and checks
// every result.
//
//	make soak-lab                          two minutes
//	make soak-lab ARGS='-for 1h -seed 7'
//	make soak-lab ARGS='-erasure 4+2'
//
// It generates a scenario from the seed, and internal/lab/chaos runs and checks the scenario; see
// docs/experiment/chaos.md. A fault sends SIGKILL, SIGSTOP or SIGTERM to up to two OSDs or one monitor, marks OSDs out,
// or occasionally kills all daemons. At the end the cluster must be healthy, with all OSDs up and in. The seed
// determines the sequence of faults, but their effects still vary from run to run because the processes are real.
//
// Every hour, the command starts a new cluster with the next seed. A failed run's directory is kept.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"zeph/internal/lab/chaos"
	"zeph/internal/sim/scenario"
)

// longestRun limits the duration of one run, because the checkers keep its whole history in memory.
const longestRun = time.Hour

func main() {
	long := flag.Duration("for", 2*time.Minute, "duration of the faults")
	seed := flag.Uint64("seed", uint64(time.Now().UnixNano()), "seed of the faults")
	pgs := flag.Int("pgs", 8, "number of PGs: the fewer there are, the longer are their logs; logs are trimmed then, and data moves by backfill")
	var code scenario.Code
	flag.Func("erasure", "use an erasure pool with this code, such as 2+2, of at most 6 shards", func(text string) (err error) {
		code, err = scenario.ParseCode(text)
		return err
	})
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	for left, seed := max(*long, time.Nanosecond), *seed; left > 0; left, seed = left-longestRun, seed+1 {
		s := drawScenario(seed, min(left, longestRun), *pgs)
		if code.K > 0 {
			s.K, s.Size, s.Hosts = code.K, code.K+code.M, osds
		}
		if err := run(ctx, s, seed); err != nil {
			fmt.Fprintln(os.Stderr, "soak-lab:", err)
			os.Exit(1)
		}
	}
}

// run runs a scenario on a lab and prints the report. It returns an error unless the run passes.
func run(ctx context.Context, s *scenario.Scenario, seed uint64) error {
	dir, err := os.MkdirTemp("", "zeph-soak-lab-*")
	if err != nil {
		return err
	}
	directory := filepath.Join(dir, "run")
	report, err := chaos.Run(ctx, chaos.Plan{
		Target: scenario.Lab, Name: s.Name, Text: s.Format(), Seed: seed, Folder: directory, Keep: true, LargeValues: true,
		Progress: func(format string, args ...any) { fmt.Printf(format+"\n", args...) },
	})
	if err == nil {
		fmt.Print(report.Text())
		if result := report.Verdict.Result; result != chaos.Pass {
			err = fmt.Errorf("result: %s", result)
		}
	}
	interrupted := errors.Is(err, chaos.ErrInterrupted) && !errors.Is(err, chaos.ErrClusterLeft)
	if _, missing := os.Stat(directory); err == nil || interrupted || missing != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return fmt.Errorf("%w; records, logs and data are in %s", err, directory)
}
