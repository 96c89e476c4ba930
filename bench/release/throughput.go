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
	"strconv"
	"time"

	"zeph/bench/internal/figures"
)

// row is a workload of zeph bench.
type row struct{ operation, size, inFlight string }

var rowSyntax = regexp.MustCompile(`^(read|write):([1-9]\d*[KM]?):([1-9]\d*)$`)

func parseRow(text string) (row, error) {
	m := rowSyntax.FindStringSubmatch(text)
	if m == nil {
		return row{}, fmt.Errorf("workload %q: expected read or write, a size and the operations in flight, as in read:64K:16", text)
	}
	return row{m[1], m[2], m[3]}, nil
}

func (r row) String() string {
	return fmt.Sprintf("%s %s, %s in flight", r.operation, r.size, r.inFlight)
}

// benchLab is a local cluster that is run and measured by its own build of zeph.
type benchLab struct{ binaries, dir string }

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

// measure returns the operations per second of one run.
func (l benchLab) measure(ctx context.Context, r row, seconds int) (float64, error) {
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

// timePerRow estimates how long the pairs of one workload take.
func (o options) timePerRow() time.Duration {
	const setUp = 500 * time.Millisecond // zeph bench creates and removes its objects
	return time.Duration(2*o.pairs) * (time.Duration(o.seconds)*time.Second + setUp)
}

// compareThroughput lets a lab of each build take turns at zeph bench, and prints the rates. Until the deadline, it
// repeats the rows that differ, because one in twenty does so by chance.
func compareThroughput(ctx context.Context, w io.Writer, o options, builds [2]build, deadline time.Time) (err error) {
	var labs [2]benchLab
	for side, b := range builds {
		labs[side] = benchLab{b.binaries, filepath.Join(b.work, "lab")}
		defer func() { err = errors.Join(err, labs[side].stop()) }()
		if err := labs[side].start(ctx); err != nil {
			return err
		}
	}
	rates := make([]pairs, len(o.rows))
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
		var repeat pairs
		if rates[i].trend() != withinNoise && time.Until(deadline) >= o.timePerRow() {
			fmt.Fprintf(os.Stderr, "%v: repeating, because it seems %s\n", r, rates[i].trend())
			if repeat, err = r.measurePairs(ctx, o, labs); err != nil {
				return err
			}
		}
		table.Rows = append(table.Rows, append([]string{r.String()}, rates[i].cells(repeat)...))
	}
	table.Text(w)
	return nil
}

func (r row) measurePairs(ctx context.Context, o options, labs [2]benchLab) (rates pairs, _ error) {
	for i := range o.pairs {
		fmt.Fprintf(os.Stderr, "%v: pair %d of %d\n", r, i+1, o.pairs)
		for _, side := range turns(i) {
			rate, err := labs[side].measure(ctx, r, o.seconds)
			if err != nil {
				return rates, err
			}
			rates[side] = append(rates[side], rate)
		}
	}
	return rates, nil
}
