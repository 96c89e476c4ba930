package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"zeph/bench/internal/figures"
)

// row is a workload of zeph bench, or directories.
type row struct{ operation, size, inFlight string }

var rowSyntax = regexp.MustCompile(`^(read|write):([1-9]\d*[KM]?):([1-9]\d*)$`)

func parseRow(text string) (row, error) {
	if text == directories.operation {
		return directories, nil
	}
	m := rowSyntax.FindStringSubmatch(text)
	if m == nil {
		return row{}, fmt.Errorf("workload %q: expected %v, or read or write, a size and the operations in flight, "+
			"as in read:64K:16", text, directories)
	}
	return row{m[1], m[2], m[3]}, nil
}

func (r row) String() string {
	if r == directories {
		return r.operation
	}
	return fmt.Sprintf("%s %s, %s in flight", r.operation, r.size, r.inFlight)
}

// labels names the rates that one run of the workload measures.
func (r row) labels() (labels []string) {
	if r != directories {
		return []string{r.String()}
	}
	for _, command := range directoryCommands {
		labels = append(labels, "files of "+command.name)
	}
	return labels
}

// benchLab is a local cluster that is run and measured by its own build of zeph.
type benchLab struct {
	binaries, dir string
	tree          sourceTree // zero unless directories are measured
}

func (l benchLab) zeph(ctx context.Context, args ...string) ([]byte, error) {
	return output(ctx, filepath.Join(l.binaries, "zeph"), args...)
}

func (l benchLab) start(ctx context.Context) error {
	_, err := l.zeph(ctx, "lab", "up", "--dir", l.dir, "--osds", "3", "--hosts", "3", "--racks", "1", "--auth", "cephx", "--no-page")
	return err
}

func (l benchLab) stop() error {
	if _, err := os.Stat(l.dir); err != nil {
		return nil // it has not started
	}
	_, err := l.zeph(context.Background(), "lab", "down", "--dir", l.dir, "--rm")
	return err
}

// measure returns the rates of one run, in the order of the workload's labels.
func (l benchLab) measure(ctx context.Context, r row, seconds int) ([]float64, error) {
	if r == directories {
		return l.moveTree(ctx)
	}
	rate, err := l.bench(ctx, r, seconds)
	return []float64{rate}, err
}

// bench returns the operations per second of one run of zeph bench.
func (l benchLab) bench(ctx context.Context, r row, seconds int) (float64, error) {
	out, err := l.zeph(ctx, "--cluster", filepath.Join(l.dir, "zeph.yaml"), "bench", r.operation, "demo",
		"--size", r.size, "--threads", r.inFlight, "--seconds", strconv.Itoa(seconds), "-o", "json")
	if err != nil {
		return 0, err
	}
	var report struct {
		Read, Write struct {
			Rate float64 `json:"ops_per_second"`
		}
	}
	if err := json.Unmarshal(out, &report); err != nil {
		return 0, fmt.Errorf("output of zeph bench: %w", err)
	}
	rate := report.Read.Rate
	if r.operation == "write" {
		rate = report.Write.Rate
	}
	if rate == 0 {
		return 0, fmt.Errorf("%v: no operation completed; raise -seconds", r)
	}
	return rate, nil
}

// pairsOf returns the number of pairs of a workload. The runs of directories are longer, so it gets half as many.
func (o options) pairsOf(r row) int {
	if r == directories {
		return max(minPairs, o.pairs/2)
	}
	return o.pairs
}

// timeOf estimates how long the pairs of some workloads take.
func (o options) timeOf(rows ...row) (total time.Duration) {
	const setUp = 500 * time.Millisecond // zeph bench creates and removes its objects
	for _, r := range rows {
		run := time.Duration(o.seconds)*time.Second + setUp
		if r == directories {
			run = directoriesTime
		}
		total += time.Duration(2*o.pairsOf(r)) * run
	}
	return total
}

// compareThroughput lets a lab of each build take turns at the workloads, and prints the rates. Until the deadline, it
// repeats the rows that differ, because one in twenty does so by chance.
func compareThroughput(ctx context.Context, w io.Writer, o options, builds [2]build, deadline time.Time) (err error) {
	var tree sourceTree
	if slices.Contains(o.rows, directories) {
		if tree, err = copySourceTree(ctx, filepath.Join(builds[subject].work, "tree")); err != nil {
			return err
		}
	}
	var labs [2]benchLab
	for side, b := range builds {
		labs[side] = benchLab{b.binaries, filepath.Join(b.work, "lab"), tree}
		defer func() { err = errors.Join(err, labs[side].stop()) }()
		if err := labs[side].start(ctx); err != nil {
			return err
		}
	}
	rates := make([][]pairs, len(o.rows))
	for i, r := range o.rows {
		if rates[i], err = r.measurePairs(ctx, o, labs); err != nil {
			return err
		}
	}
	table := figures.Table{
		Title: "\nOperations per second on " + figures.Machine(), Words: 1,
		Head: []string{
			"workload", builds[subject].name, builds[baseline].name, "median ratio", "95 % interval", "verdict",
		},
	}
	for i, r := range o.rows {
		repeats := make([]pairs, len(rates[i]))
		differs := func(p pairs) bool { return p.trend() != withinNoise }
		if slices.ContainsFunc(rates[i], differs) && time.Until(deadline) >= o.timeOf(r) {
			fmt.Fprintf(os.Stderr, "%v: repeating, because the builds seem to differ\n", r)
			if repeats, err = r.measurePairs(ctx, o, labs); err != nil {
				return err
			}
		}
		for j, label := range r.labels() {
			table.Rows = append(table.Rows, append([]string{label}, rates[i][j].cells(repeats[j])...))
		}
	}
	table.Text(w)
	return nil
}

// measurePairs returns the pairs for each of the workload's labels.
func (r row) measurePairs(ctx context.Context, o options, labs [2]benchLab) ([]pairs, error) {
	all := make([]pairs, len(r.labels()))
	for i := range o.pairsOf(r) {
		fmt.Fprintf(os.Stderr, "%v: pair %d of %d\n", r, i+1, o.pairsOf(r))
		for _, side := range turns(i) {
			rates, err := labs[side].measure(ctx, r, o.seconds)
			if err != nil {
				return nil, err
			}
			for j, rate := range rates {
				all[j][side] = append(all[j][side], rate)
			}
		}
	}
	return all, nil
}
