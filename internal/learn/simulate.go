package learn

import (
	"cmp"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// simulate runs each scenario with each seed. The reports are ordered by scenario, then by seed.
func (j *grading) simulate(scenarios ...*scenario.Scenario) ([]*sim.Report, error) {
	return j.each(len(scenarios)*len(j.Seeds), func(i int) sim.Options {
		return sim.Options{Seed: j.Seeds[i%len(j.Seeds)], Scenario: scenarios[i/len(j.Seeds)]}
	})
}

// each runs the given number of simulations in parallel.
func (j *grading) each(runs int, options func(i int) sim.Options) ([]*sim.Report, error) {
	reports, step := make([]*sim.Report, runs), j.steps(runs)
	err := j.parallel(runs, func(i int) (err error) {
		reports[i], err = run(options(i))
		step()
		return err
	})
	return reports, err
}

// steps returns a function that the caller invokes after each completed step. The function reports the number of
// completed steps to Options.Progress.
func (j *grading) steps(total int) func() {
	var mu sync.Mutex
	done := 0
	return func() {
		mu.Lock()
		defer mu.Unlock()
		done++
		if j.Progress != nil {
			j.Progress(done, total)
		}
	}
}

// parallel calls work for each i in [0, n), with bounded concurrency. After a call has failed, it starts no more,
// and returns the error from the call with the lowest i.
func (j *grading) parallel(n int, work func(i int) error) error {
	errs, next := make([]error, n), make(chan int)
	jobs := j.Jobs
	if jobs <= 0 {
		jobs = runtime.GOMAXPROCS(0)
	}
	var wg sync.WaitGroup
	var failed atomic.Int64 // the i of a call that has failed
	failed.Store(int64(n))
	for range min(jobs, n) {
		wg.Go(func() {
			for i := range next {
				if int64(i) > failed.Load() {
					continue
				}
				if errs[i] = work(i); errs[i] != nil {
					failed.Store(int64(i))
				}
			}
		})
	}
	for i := range n {
		if j.Err() != nil {
			break
		}
		next <- i
	}
	close(next)
	wg.Wait()
	if err := j.Err(); err != nil {
		return err
	}
	return cmp.Or(errs...)
}

// run executes one simulation. An error indicates a bug in Zeph, not in the answer.
func run(o sim.Options) (r *sim.Report, err error) {
	defer func() {
		if e := recover(); e != nil {
			err = fmt.Errorf("the simulator stopped with seed %d, which is a bug in Zeph, not in your answer: %v", o.Seed, e)
		}
	}()
	return sim.Run(o), nil
}
