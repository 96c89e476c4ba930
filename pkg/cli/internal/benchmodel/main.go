// Command benchmodel ("make bench-model") checks the simulator against real processes. It calibrates the simulator on
// this machine, runs twelve workloads both on a lab and in the simulator, and prints the results side by side. The
// machine should be idle.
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

	"zeph/pkg/cli/internal/calibrate"
	"zeph/pkg/cli/internal/experiment"
	"zeph/pkg/cli/internal/report"
	"zeph/pkg/scenario"
)

// workload is a scenario without its hardware, and the column of results.csv that is compared.
type workload struct{ name, column, scenario string }

const (
	replicas = "cluster: {osds: 6, pg_num: 128}\n"
	erasure  = "cluster: {osds: 6, pg_num: 128, k: 4}\n"
	spare    = "cluster: {osds: 7, pg_num: 128, k: 4}\n" // six OSDs must remain for the six shards
	idle     = "workload: {writers: 0, readers: 0}\n"
	writing  = "workload: {writers: 1, readers: 0, arrivals: 500/s, size: 4KiB, reads: 0 %}\n"
)

func throughput(name, cluster, size string, objects, inFlight, readPercent int) workload {
	return workload{name, "ops_per_second", cluster + fmt.Sprintf(
		"data: {objects: %d, size: %s}\nworkload: {writers: 1, readers: 0, think: 0s, lanes: %d, reads: %d %%}\nseconds: 3\n",
		objects, size, inFlight, readPercent)}
}

func recovery(name, keys, size string, objects int) workload {
	return workload{name, "recovery_seconds", keys + fmt.Sprintf("data: {objects: %d, size: %s}\n", objects, size) +
		"steps: [{at: 500ms, do: kill, osd: 5}, {after: 100ms, do: out, osd: 5}, {when: clean, within: 5m, do: wait}, {after: 300ms, do: wait}]\n"}
}

var workloads = []workload{
	throughput("write 4 KiB, 1 in flight", replicas, "4KiB", 256, 1, 0),
	throughput("write 4 KiB, 16 in flight", replicas, "4KiB", 256, 16, 0),
	throughput("read 4 KiB, 1 in flight", replicas, "4KiB", 256, 1, 100),
	throughput("read 4 KiB, 16 in flight", replicas, "4KiB", 256, 16, 100),
	throughput("write 4 MiB, 4 in flight", replicas, "4MiB", 32, 4, 0),
	throughput("read 4 MiB, 4 in flight", replicas, "4MiB", 32, 4, 100),
	throughput("write 4 MiB to 4+2, 4 in flight", erasure, "4MiB", 32, 4, 0),
	recovery("recover 64 KiB objects", replicas+idle, "64KiB", 24576),
	recovery("recover 4 MiB objects", replicas+idle, "4MiB", 640),
	recovery("recover 4 MiB objects of 4+2", spare+idle, "4MiB", 768),
	recovery("recover 4 MiB under writes, 1 backfill", replicas+writing+"settings: {osd_max_backfills: 1}\n", "4MiB", 640),
	recovery("recover 4 MiB under writes, 8 backfills", replicas+writing+"settings: {osd_max_backfills: 8}\n", "4MiB", 640),
}

var (
	dir   = flag.String("dir", "", "keep the results in this directory, and reuse those that it has (default: a temporary one)")
	seeds = flag.Uint64("seeds", 1, "number of runs of each workload")
	only  = flag.String("only", "", "run only the workloads that match this regular expression")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	if stop(); err != nil {
		log.Fatal("bench-model: ", err)
	}
}

func run(ctx context.Context) error {
	chosen, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	if *dir == "" {
		if *dir, err = os.MkdirTemp("", "zeph-bench-model-"); err != nil {
			return err
		}
		defer os.RemoveAll(*dir)
	}
	if err := writeHardware(ctx); err != nil {
		return err
	}
	fmt.Println("| workload | lab | simulator | ratio |\n|---|---:|---:|---:|")
	var rows []row
	for i, w := range workloads {
		if !chosen.MatchString(w.name) {
			continue
		}
		r := row{workload: w}
		// A lab always takes all steps, so it can skip the ten seconds that would otherwise follow the last one.
		length := map[string]string{"recovery_seconds": "seconds: 1\n"}[w.column]
		if r.real, err = measure(ctx, i, scenario.Lab, length); err != nil {
			return fmt.Errorf("%s, on a lab: %w", w.name, err)
		}
		if r.predicted, err = measure(ctx, i, scenario.Sim, "hardware: "+hardwareFile+"\n"); err != nil {
			return fmt.Errorf("%s, in the simulator: %w", w.name, err)
		}
		unit := map[string]string{"ops_per_second": "/s", "recovery_seconds": " s"}[w.column]
		fmt.Printf("| %s | %v%s | %v%[3]s | %.2[5]f |\n", w.name, r.real, unit, r.predicted, r.predicted.Mean/r.real.Mean)
		rows = append(rows, r)
	}
	fmt.Print("\n", conclusion(rows))
	return nil
}

const hardwareFile = "hardware.yaml"

// writeHardware calibrates the simulator, unless the directory already has a hardware file.
func writeHardware(ctx context.Context) error {
	if err := os.MkdirAll(*dir, 0o777); err != nil {
		return err
	}
	file := filepath.Join(*dir, hardwareFile)
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	h, err := calibrate.Run(ctx, calibrate.Options{Dir: *dir, Progress: func(string) {}})
	if err != nil {
		return err
	}
	fmt.Printf("%s\n", scenario.FormatHardware(h))
	return os.WriteFile(file, scenario.FormatHardware(h), 0o666)
}

// measure runs a workload on a target, with more keys, and returns the mean of its column.
func measure(ctx context.Context, index int, target, more string) (none report.Estimate, _ error) {
	w, name := workloads[index], filepath.Join(*dir, fmt.Sprintf("%s-%d", target, index+1))
	plan, err := experiment.NewPlan(experiment.Study{FirstSeed: 1, LastSeed: *seeds, Target: target}, name, []byte(w.scenario+more), 0)
	if err != nil {
		return none, err
	}
	d, err := plan.Open(name)
	if err != nil {
		return none, err
	}
	if err := d.Run(ctx, experiment.Options{Jobs: plan.Jobs(), Progress: func(string) {}}); err != nil {
		return none, err
	}
	s, err := d.Publish()
	switch {
	case err != nil:
		return none, err
	case len(s.Failures) > 0:
		return none, fmt.Errorf("seed %d: %s", s.Failures[0].Seed, s.Failures[0].Problem)
	case s.Points[0].Means[w.column].N == 0:
		return none, fmt.Errorf("no value for %s", w.column)
	}
	return s.Points[0].Means[w.column], nil
}

type row struct {
	workload
	real, predicted report.Estimate
}

// conclusion counts the predictions that are close, and checks the order of results that differ clearly.
func conclusion(rows []row) string {
	var near, pairs, ordered int
	var wrong string
	for _, a := range rows {
		if ratio := a.predicted.Mean / a.real.Mean; max(ratio, 1/ratio) <= 1.5 {
			near++
		}
		for _, b := range rows {
			if a.column != b.column || a.real.Mean <= 2*b.real.Mean {
				continue
			}
			if pairs++; a.predicted.Mean > b.predicted.Mean {
				ordered++
			} else {
				wrong += fmt.Sprintf("wrong order: %s and %s\n", a.name, b.name)
			}
		}
	}
	return fmt.Sprintf("%d of %d predictions are within a factor of 1.5.\n", near, len(rows)) +
		fmt.Sprintf("%d of %d pairs that differ by more than a factor of 2 are ordered correctly.\n", ordered, pairs) + wrong
}
