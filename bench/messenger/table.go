package main

import (
	"strconv"

	"zeph/bench/internal/figures"
)

// grids returns the tables of a report.
func (r *report) grids() []figures.Table {
	all := r.cellGrids()
	if len(r.Inproc) > 0 {
		all = append(all, r.inprocGrid())
	}
	if r.Heartbeat != nil {
		all = append(all, r.Heartbeat.grid())
	}
	if r.Recovery != nil {
		all = append(all, r.Recovery.grid())
	}
	return append(all, aimsGrid(r.aims()))
}

// cellGrids returns one table for each combination of message kind (call or one-way) and payload size.
func (r *report) cellGrids() []figures.Table {
	var all []figures.Table
	for i, c := range r.Results {
		if i == 0 || c.Kind != r.Results[i-1].Kind || c.Size != r.Results[i-1].Size {
			all = append(all, newCellGrid(c))
		}
		g := &all[len(all)-1]
		g.Rows = append(g.Rows, r.cells(c))
	}
	return all
}

func newCellGrid(c result) figures.Table {
	g := figures.Table{Title: "Calls, " + figures.Size(c.Size), Words: 1, Head: []string{"", "in flight"}}
	if c.Kind == "oneway" {
		g.Title, g.Head = "One way, "+figures.Size(c.Size), []string{""}
	}
	g.Head = append(g.Head, "ops/s", "MB/s")
	if c.Kind == "call" {
		g.Head = append(g.Head, "p50 µs", "p99 µs")
	}
	g.Head = append(g.Head, "CPU µs/op", "allocs/op", "client MiB", "server MiB", "of raw")
	return g
}

func (r *report) cells(c result) []string {
	row := []string{c.Variant}
	if c.Kind == "call" {
		row = append(row, strconv.Itoa(c.Window))
	}
	row = append(row, figures.PerSecond(c.Ops), megabytes(c))
	if c.Kind == "call" {
		row = append(row, figures.Number(c.P50), figures.Number(c.P99))
	}
	row = append(row, figures.Number(c.CPU), allocs(c.Allocs), figures.Number(c.ClientPeak), figures.Number(c.ServerPeak))
	if bare, ok := r.find("raw", c.Kind, c.Size, c.Window); ok && bare.Ops > 0 {
		return append(row, figures.Percent(c.Ops/bare.Ops))
	}
	return append(row, "-")
}

func (r *report) inprocGrid() figures.Table {
	g := figures.Table{Title: "Within one process, " + figures.Size(r.Inproc[0].Size), Words: 1,
		Head: []string{"", "in flight", "ops/s", "p50 µs", "p99 µs", "CPU µs/op", "allocs/op"}}
	for _, c := range r.Inproc {
		g.Rows = append(g.Rows, []string{c.Variant, strconv.Itoa(c.Window), figures.PerSecond(c.Ops),
			figures.Number(c.P50), figures.Number(c.P99), figures.Number(c.CPU), allocs(c.Allocs)})
	}
	return g
}

func (h *heartbeat) grid() figures.Table {
	return figures.Table{Title: "Heartbeats beside 8 calls of 4 MiB in flight",
		Head: []string{"pings", "p50 ms", "p99 ms", "bulk MB/s"},
		Rows: [][]string{{strconv.Itoa(h.Pings), figures.Number(h.P50), figures.Number(h.P99), figures.Number(h.BulkBytes)}}}
}

func (r *recovery) grid() figures.Table {
	return figures.Table{Title: "Until the first call is answered again", Words: 1,
		Head: []string{"", "times", "median ms", "worst ms"},
		Rows: [][]string{
			{"killed and restarted, from when it listens", strconv.Itoa(r.Restarts), figures.Number(r.RestartP50), figures.Number(r.RestartWorst)},
			{"SIGSTOP, from SIGCONT", strconv.Itoa(r.Stops), figures.Number(r.ContP50), figures.Number(r.ContWorst)},
		}}
}

func allocs(n float64) string { return strconv.FormatFloat(n, 'f', 1, 64) }

// megabytes formats the payload throughput in millions of bytes per second.
func megabytes(c result) string {
	if c.Size == 0 {
		return "-"
	}
	return figures.Number(c.Ops * float64(c.Size) / 1e6)
}
