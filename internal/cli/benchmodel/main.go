// Command benchmodel ("make bench-model") checks the simulator against real processes. It calibrates the simulator on
// this machine, generates twenty workloads from a seed, runs each of them on a lab and in the simulator, and prints the
// medians side by side. The machine should be idle.
//
// With -dir, the calibration and the lab's runs are saved, so that a changed model can be compared with them again. A
// model that was changed to suit one seed must be judged on another.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"

	"zeph/internal/cli/experiment"
	"zeph/internal/lab/calibrate"
	"zeph/internal/lab/stats"
	"zeph/internal/sim/scenario"
)

var (
	dir     = flag.String("dir", "", "save the calibration and the lab's runs in this directory, and reuse those that it has")
	seed    = flag.Uint64("seed", 2, "seed from which the workloads are generated; the model was designed on seed 1")
	seeds   = flag.Uint64("seeds", 3, "number of runs of each workload, of which the median counts")
	only    = flag.String("only", "", "run only the workloads that match this regular expression")
	labOnly = flag.Bool("lab-only", false, "stop after the lab's runs, which alone need an idle machine; requires -dir")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if flag.NArg() > 0 || *seeds == 0 || (*labOnly && *dir == "") {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		log.Fatal("bench-model: ", err)
	}
}

// sample holds the values of a workload's two columns, from each run on one target.
type sample struct{ speed, tail []float64 }

type row struct {
	workload
	index           int
	real, predicted sample
}

func run(ctx context.Context) error {
	chosen, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "zeph-bench-model-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	if *dir == "" {
		*dir = scratch
	}
	hardwareFile, err := writeHardware(ctx)
	if err != nil {
		return err
	}
	var rows []*row
	for i, w := range generate(*seed) {
		if chosen.MatchString(w.name) {
			rows = append(rows, &row{workload: w, index: i + 1})
		}
	}
	// The runs of a workload are minutes apart, so that one disturbance cannot affect them all.
	for n := range *seeds {
		for _, r := range rows {
			log.Printf("lab, run %d of %d: %s", n+1, *seeds, r.name)
			// A lab always takes all steps, so it can skip the ten seconds that would otherwise follow the last one.
			length := map[string]string{recoveryColumn: "seconds: 1\n"}[r.speed]
			if err := r.measure(ctx, &r.real, *dir, scenario.Lab, n+1, length); err != nil {
				return fmt.Errorf("%s, on a lab: %w", r.name, err)
			}
		}
	}
	if *labOnly {
		return nil
	}
	fmt.Println("| workload | lab | simulator | ratio | lab p99 | simulator p99 | ratio |\n|---|---:|---:|---:|---:|---:|---:|")
	for _, r := range rows {
		for n := range *seeds {
			if err := r.measure(ctx, &r.predicted, scratch, scenario.Sim, n+1, fmt.Sprintf("hardware: %q\n", hardwareFile)); err != nil {
				return fmt.Errorf("%s, in the simulator: %w", r.name, err)
			}
		}
		format := "%.0f/s"
		if r.speed == recoveryColumn {
			format = "%.2f s"
		}
		fmt.Printf("| %s | %s | %s |\n", r.name, cells(format, r.real.speed, r.predicted.speed), cells("%.2f ms", r.real.tail, r.predicted.tail))
	}
	fmt.Print("\n", conclusion(rows))
	return nil
}

// writeHardware calibrates the simulator, unless the directory already has a hardware file, and returns its path.
func writeHardware(ctx context.Context) (string, error) {
	file, err := filepath.Abs(filepath.Join(*dir, "hardware.yaml"))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(file); err == nil {
		return file, nil
	}
	if err := os.MkdirAll(*dir, 0o777); err != nil {
		return "", err
	}
	h, err := calibrate.Run(ctx, calibrate.Options{Dir: *dir, Progress: func(what string) { log.Print("measuring ", what) }})
	if err != nil {
		return "", err
	}
	fmt.Printf("%s\n", scenario.FormatHardware(h))
	return file, os.WriteFile(file, scenario.FormatHardware(h), 0o666)
}

// measure adds the workload's nth run on a target to a sample. The run is kept under parent, and has more keys.
func (r *row) measure(ctx context.Context, to *sample, parent, target string, n uint64, more string) error {
	name := filepath.Join(parent, fmt.Sprintf("%s-seed%d-workload%d-run%d", target, *seed, r.index, n))
	plan, err := experiment.NewPlan(experiment.Study{FirstSeed: n, LastSeed: n, Target: target}, name, []byte(r.scenario+more), 0)
	if err != nil {
		return err
	}
	d, err := plan.Open(name)
	if err != nil {
		return err
	}
	if err := d.Run(ctx, experiment.Options{Jobs: 1, Progress: func(string) {}}); err != nil {
		return err
	}
	s, err := d.Publish()
	if err != nil {
		return err
	}
	speed, tail := s.Points[0].Means[r.speed], s.Points[0].Means[r.tail]
	switch {
	case len(s.Failures) > 0:
		return fmt.Errorf("run %d: %s", n, s.Failures[0].Problem)
	case speed.N == 0 || tail.N == 0 || speed.AtLeast:
		return fmt.Errorf("run %d has no final value for %s or %s", n, r.speed, r.tail)
	}
	to.speed, to.tail = append(to.speed, speed.Mean), append(to.tail, tail.Mean)
	return nil
}

func ratio(real, predicted []float64) float64 { return stats.Median(predicted) / stats.Median(real) }

// cells formats the lab's median, the simulator's, and their ratio.
func cells(format string, real, predicted []float64) string {
	return fmt.Sprintf(format+" | "+format+" | %.2f", stats.Median(real), stats.Median(predicted), ratio(real, predicted))
}

// conclusion counts the predictions that are close.
func conclusion(rows []*row) string {
	speeds, tails := make([]float64, len(rows)), make([]float64, len(rows))
	for i, r := range rows {
		speeds[i], tails[i] = ratio(r.real.speed, r.predicted.speed), ratio(r.real.tail, r.predicted.tail)
	}
	count := func(what string, ratios []float64, limit float64) string {
		near, worst := 0, 1.0
		for _, r := range ratios {
			worst = max(worst, r, 1/r)
			if max(r, 1/r) <= limit {
				near++
			}
		}
		return fmt.Sprintf("%d of %d %s are within a factor of %v, and all within %.1f.\n", near, len(ratios), what, limit, worst)
	}
	return count("throughputs and recovery times", speeds, 1.5) + count("p99 latencies", tails, 2)
}
