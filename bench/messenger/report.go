package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/internal/stats"
)

// report holds the results of a run.
type report struct {
	Command   string     `json:"command"`
	Machine   string     `json:"machine"`
	Method    string     `json:"method"`
	Variants  []about    `json:"variants"`
	Results   []result   `json:"results"`
	Heartbeat *heartbeat `json:"heartbeat,omitempty"`
	Inproc    []result   `json:"inproc,omitempty"`
	Recovery  *recovery  `json:"recovery,omitempty"`
}

type about struct {
	Name  string `json:"name"`
	About string `json:"about"`
}

// result is one row of a table. Its figures are medians over the rounds.
type result struct {
	Variant    string  `json:"variant"`
	Kind       string  `json:"kind"` // call or oneway
	Size       int     `json:"size"`
	Window     int     `json:"window"`
	Ops        float64 `json:"ops"`        // per second
	P50        float64 `json:"p50_us"`     // 0 for one-way messages
	P99        float64 `json:"p99_us"`     // 0 for one-way messages
	CPU        float64 `json:"cpu_us"`     // CPU microseconds per operation, client and server combined
	Allocs     float64 `json:"allocs"`     // allocations per operation, client and server combined
	ClientPeak float64 `json:"client_mib"` // peak RSS of the client
	ServerPeak float64 `json:"server_mib"` // peak RSS of the server
	Rounds     int     `json:"rounds"`     // number of rounds that were measured
	Least      float64 `json:"least_ops"`  // operations per second in the slowest round
	Most       float64 `json:"most_ops"`   // operations per second in the fastest round
}

// heartbeat holds the ping latencies on the heartbeat traffic class, measured while 4 MiB calls saturate the data
// class.
type heartbeat struct {
	Pings     int     `json:"pings"`
	P50       float64 `json:"p50_ms"`
	P99       float64 `json:"p99_ms"`
	BulkBytes float64 `json:"bulk_mb_per_s"` // millions of bytes per second
}

// recovery holds the time, in milliseconds, that calls take to succeed again after the server is restarted or resumed.
type recovery struct {
	Restarts     int     `json:"restarts"`
	RestartP50   float64 `json:"restart_median_ms"` // measured from when the new server starts listening
	RestartWorst float64 `json:"restart_worst_ms"`
	Stops        int     `json:"stops"`
	ContP50      float64 `json:"cont_median_ms"` // measured from when SIGCONT resumes the server
	ContWorst    float64 `json:"cont_worst_ms"`
}

// summarize reduces the readings of each load and variant to their medians. The results are ordered by load and then by
// variant.
func summarize(all map[key][]reading, loads []load, vs []*variant) []result {
	var results []result
	for _, l := range loads {
		for _, v := range vs {
			if rs := all[key{v.name, l}]; len(rs) > 0 {
				results = append(results, newResult(v.name, l, rs))
			}
		}
	}
	return results
}

func newResult(name string, l load, rs []reading) result {
	of := func(field func(reading) float64) float64 {
		values := make([]float64, 0, len(rs))
		for _, r := range rs {
			values = append(values, field(r))
		}
		return stats.Median(values)
	}
	ops := func(a, b reading) int { return cmp.Compare(a.ops, b.ops) }
	return result{
		Variant: name, Kind: l.kind(), Size: l.size, Window: l.window, Rounds: len(rs),
		Ops:        of(func(r reading) float64 { return r.ops }),
		P50:        of(func(r reading) float64 { return r.p50 }),
		P99:        of(func(r reading) float64 { return r.p99 }),
		CPU:        of(func(r reading) float64 { return r.cpu }),
		Allocs:     of(func(r reading) float64 { return r.allocs }),
		ClientPeak: of(func(r reading) float64 { return r.clientPeak }),
		ServerPeak: of(func(r reading) float64 { return r.serverPeak }),
		Least:      slices.MinFunc(rs, ops).ops,
		Most:       slices.MaxFunc(rs, ops).ops,
	}
}

// find looks up the result for a variant, kind, size and window.
func (r *report) find(variant, kind string, size, window int) (result, bool) {
	i := slices.IndexFunc(r.Results, func(c result) bool {
		return c.Variant == variant && c.Kind == kind && c.Size == size && c.Window == window
	})
	if i < 0 {
		return result{}, false
	}
	return r.Results[i], true
}

func newReport(o options, args []string, vs []*variant) *report {
	r := &report{
		Command: command(args),
		Machine: figures.Machine(),
		Method: fmt.Sprintf("medians of %d rounds, each %v after %v of warming up, two new processes for each measurement, loopback",
			o.rounds, o.measured, o.warmUp),
	}
	for _, v := range vs {
		r.Variants = append(r.Variants, about{v.name, v.about})
	}
	return r
}

func command(args []string) string {
	if len(args) == 0 {
		return "make bench-messenger"
	}
	return fmt.Sprintf("make bench-messenger ARGS=%q", strings.Join(args, " "))
}

func readReport(file string) (*report, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var r report
	if err := json.Unmarshal(b, &r); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return &r, nil
}
