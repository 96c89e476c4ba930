package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// series is a sequence of measurements over increasing values of one quantity.
type series struct {
	name    string
	title   string
	grows   string   // column heading for the quantity that the series varies; empty if there is none
	columns []string // names of the metrics, including their units
	measure func(context.Context, *bench) error
}

// all lists all series, in the order in which they are measured and shown.
var all = []*series{
	{"flight", "Operations in flight", "in flight", []string{opsPerS, p50, p99}, measureFlight},
	{"clients", "Clients", "clients", []string{opsPerS, p50, p99, connected, monsCPU, osdsCPU, clientsCPU}, measureClients},
	{"osds", "OSDs, with 64 operations in flight", "OSDs", []string{opsPerS, p50, p99, healthy}, measureOSDs},
	{"pgs", "PGs, with 64 operations in flight", "PGs", []string{opsPerS, p50, p99, healthy}, measurePGs},
	{"objects", "Objects of 4 KiB in one OSD", "objects", []string{created, writes, reads, own, mapped, restarted}, measureObjects},
	{"recovery", "Recovery, and what clients feel of it", "", []string{moved, took, rate, before, during, after, slower, p99Before, p99During}, measureRecovery},
	{"join", "OSDs that join together", "OSDs", []string{bootEpochs, epochs, gap, slowest, took}, measureJoin},
	{"split", "From 32 to 128 PGs, at 400 operations/s", "objects", []string{failed, slowest, p99, copied, completed, mislisted, took}, measureSplit},
	{"idle", "An idle cluster of three monitors", "OSDs", []string{healthy, monsCPU, osdsCPU, allCPU}, measureIdle},
	{"burst", "256 clients that write at once", "", []string{opsPerS, p50, p99, slowest, peak, failed, down}, measureBurst},
	{"large", "Many OSDs on few cores", "OSDs", []string{took, down, monsCPU, osdsCPU, peak}, measureLarge},
}

// Metric names. CPU usage is in percent of one core.
const (
	opsPerS    = "ops/s"
	p50        = "p50 ms"
	p99        = "p99 ms"
	slowest    = "slowest ms"
	gap        = "longest gap ms" // longest interval without an acknowledged write
	failed     = "failed"
	down       = "OSDs marked down"
	peak       = "OSD MiB" // highest peak RSS of any OSD since it started
	own        = "OSD's memory MiB"
	mapped     = "mapped index MiB" // reclaimable by the kernel
	healthy    = "healthy after s"
	connected  = "connected after s"
	monsCPU    = "monitors %"
	osdsCPU    = "OSDs %"
	clientsCPU = "clients %"
	allCPU     = "together %"
	created    = "created/s"
	writes     = "writes/s"
	reads      = "reads/s"
	restarted  = "restart s" // time from OSD process start until it serves requests
	moved      = "MiB moved"
	took       = "s"
	rate       = "MiB/s"
	before     = "writes/s before"
	during     = "meanwhile"
	after      = "after"
	slower     = "slower %" // throughput loss, relative to the mean of the rates before and after a cluster change
	p99Before  = "p99 ms before"
	p99During  = "p99 ms meanwhile"
	bootEpochs = "epochs that add OSDs"
	copied     = "objects copied"   // by recovery and backfill
	completed  = "writes recovered" // writes that were in flight when their PG peered
	mislisted  = "not listed once"  // objects that a listing omitted or repeated
	epochs     = "epochs until clean"
)

func seriesNamed(name string) *series {
	if i := slices.IndexFunc(all, func(s *series) bool { return s.name == name }); i >= 0 {
		return all[i]
	}
	return nil
}

func names() string {
	var list []string
	for _, s := range all {
		list = append(list, s.name)
	}
	return strings.Join(list, ",")
}

// bench holds the state for running one series of measurements.
type bench struct {
	series   *series
	quick    bool
	progress io.Writer
	save     func(any) error
	readings []reading
}

// values holds a reading's metrics, keyed by name.
type values map[string]float64

// add records a reading. row names what was measured, and at is the current value of the quantity that the series
// varies, such as the number of clients.
func (b *bench) add(row string, at float64, v values) error {
	r := reading{b.series.name, row, at, v}
	line := "  " + strings.TrimSpace(row+" "+r.atText()) + ":"
	for _, name := range b.series.columns {
		if value, ok := v[name]; ok {
			line += fmt.Sprintf("  %s %s", name, number(value))
		}
	}
	fmt.Fprintln(b.progress, line)
	b.readings = append(b.readings, r)
	return b.save(r)
}

// either selects the value of a benchmark parameter. It returns the argument quick in a quick run, and the argument
// whole in a full run.
func either[T any](b *bench, whole, quick T) T {
	if b.quick {
		return quick
	}
	return whole
}

// each returns the base duration of one measurement, which is shorter in a quick run.
func (b *bench) each() time.Duration { return either(b, 2*time.Second, 300*time.Millisecond) }
