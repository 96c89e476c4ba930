//go:build unix

package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

// blocks returns the Markdown for each marked block of the pages, by name.
func (r *results) blocks() map[string]string {
	return map[string]string{
		"speed":       r.speed(),
		"setup":       r.setup(),
		"throughput":  r.againstCeph(r.throughput, "OSD", osdCPU) + "\n" + r.memoryAndCheckpoints(),
		"python":      r.againstCeph(r.python, "client", clientCPU),
		"s3":          r.s3Table(),
		"directories": r.directoriesTable(),
		"changes":     r.changesTable(),
	}
}

// speed returns the README's table.
func (r *results) speed() string {
	t := figures.Table{Words: 1, Head: []string{"operations per second, relative to Ceph", "4 KiB objects", "4 MiB objects"}}
	for _, op := range []string{"write", "read"} {
		small := r.throughput.ratios(workload(op, 4<<10, 16), zeph, ceph, rate)
		large := r.throughput.ratios(workload(op, 4<<20, 4), zeph, ceph, rate)
		t.Rows = append(t.Rows, []string{op, figures.Range(small), figures.Range(large)})
	}
	return markdown(t) + fmt.Sprintf("\nMeasured with %v, beside Ceph %s.\nEach ratio is the median of %d runs, followed by their range.\n",
		r.stamp, r.ceph.Version, r.throughput.turns())
}

func (r *results) setup() string {
	disk := "the kind of disk that the kernel reports"
	if r.ceph.Disk == "flash" {
		disk = "flash"
	}
	return fmt.Sprintf("The tables show %v, in %d turns.\nIt ran beside Ceph %s with its settings for %s, and MinIO %s.\n",
		r.stamp, r.throughput.turns(), r.ceph.Version, disk, r.MinIO)
}

// againstCeph returns a table of workloads. Its last column compares a figure for CPU time, which belongs to whose.
func (r *results) againstCeph(all samples, whose, cpu string) string {
	t := figures.Table{Words: 1, Head: []string{
		"workload", "Zeph, operations/s", "Ceph, operations/s", "ratio", "ratio of p99 latency",
		"ratio of " + whose + " CPU per operation",
	}}
	for _, row := range all.rows() {
		cells := []string{row, median(all.values(row, zeph, rate)), median(all.values(row, ceph, rate))}
		for _, figure := range []string{rate, p99, cpu} {
			cells = append(cells, figures.Range(all.ratios(row, zeph, ceph, figure)))
		}
		t.Rows = append(t.Rows, cells)
	}
	return markdown(t)
}

func (r *results) memoryAndCheckpoints() string {
	peak := make(map[string]float64)
	for _, s := range slices.Concat(r.throughput, r.python) {
		if s.figure == memory {
			peak[s.system] = max(peak[s.system], s.value)
		}
	}
	var total float64
	for _, n := range r.throughput.values(workload("write", 4<<10, 16), zeph, checkpoints) {
		total += n
	}
	return fmt.Sprintf("Zeph's largest OSD peaked at %.0f MiB of memory, and Ceph's at %.0f MiB.\n"+
		"During the small writes, Zeph's OSDs averaged %.1f checkpoints each.\n", peak[zeph], peak[ceph], total)
}

func (r *results) s3Table() string {
	workloads := r.s3.rows()
	t := figures.Table{Words: 1, Head: append([]string{"server"}, workloads...)}
	for _, row := range []struct{ title, server, base string }{
		{"Zeph, 3 replicas", "replicas", ""},
		{"Zeph, 2+2", "shards", ""},
		{"radosgw, 3 replicas", "rgw-replicas", ""},
		{"radosgw, 2+2", "rgw-shards", ""},
		{"MinIO, 2+2", minio, ""},
		{"Zeph ÷ radosgw, 3 replicas", "replicas", "rgw-replicas"},
		{"Zeph ÷ radosgw, 2+2", "shards", "rgw-shards"},
		{"Zeph ÷ MinIO, 2+2", "shards", minio},
	} {
		cells := []string{row.title}
		for _, w := range workloads {
			if row.base == "" {
				cells = append(cells, median(r.s3.values(w, row.server, rate)))
			} else {
				cells = append(cells, figures.Range(r.s3.ratios(w, row.server, row.base, rate)))
			}
		}
		t.Rows = append(t.Rows, cells)
	}
	return markdown(t)
}

func (r *results) directoriesTable() string {
	all := r.directories
	t := figures.Table{Words: 1, Head: []string{r.input, "Zeph, s", "MinIO, s", "times MinIO's speed"}}
	for _, row := range all.rows() {
		t.Rows = append(t.Rows, []string{row, median(all.values(row, zeph, seconds)), median(all.values(row, minio, seconds)),
			figures.Range(all.ratios(row, minio, zeph, seconds))})
	}
	return markdown(t)
}

// changeFigures are the figures of bench-ceph's changes that the page shows.
var changeFigures = []struct{ name, title string }{
	{"s until marked down", "seconds until the OSD is marked down"},
	{"s until the writes are done", "seconds until the writes are done"},
	{"s until clean", "seconds until all PGs are clean"},
	{"client's p99 before, ms", "the client's p99 before the move, in ms"},
	{"client's p99, ms", "the client's p99 during the move, in ms"},
}

func (r *results) changesTable() string {
	t := figures.Table{Words: 2, Head: []string{"event", "what is measured", "median and range"}}
	for _, event := range r.changes.rows() {
		title := event
		for _, f := range changeFigures {
			if values := r.changes.values(event, zeph, f.name); values != nil {
				t.Rows = append(t.Rows, []string{title, f.title, figures.Range(values)})
				title = ""
			}
		}
	}
	return markdown(t)
}

func markdown(t figures.Table) string {
	var b strings.Builder
	t.Markdown(&b)
	return b.String()
}

// median formats the median of some values, or returns "-" if there are none.
func median(values []float64) string {
	if len(values) == 0 {
		return "-"
	}
	m := stats.Median(values)
	if m < 100 {
		return figures.Number(m)
	}
	return grouped(int(math.Round(m)))
}

// grouped formats a number with commas between the thousands.
func grouped(n int) string {
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
