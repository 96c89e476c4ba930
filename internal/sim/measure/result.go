// Package measure records what an experiment measures: client latency, recovery, and the health of the placement
// groups. The simulator and the lab feed the same Recorder, so a column means the same for both. All times count from
// the start of the workload.
package measure

import (
	"fmt"
	"strconv"
	"time"
)

// Result holds the measurements of one run.
type Result struct {
	Duration time.Duration `json:"duration"`         // length of the measured period
	Warmup   time.Duration `json:"warmup,omitempty"` // its first part, which Load and RecoveryLoad leave out

	// EndedUnclean is set if some PG was not clean at the end, so that the times and bytes of recovery are only lower
	// bounds, and EndedUnavailable if some PG could not even serve. RecoveryAtLeast then has the bound for Recovery.
	EndedUnclean     bool          `json:"ended_unclean,omitempty"`
	EndedUnavailable bool          `json:"ended_unavailable,omitempty"`
	RecoveryAtLeast  time.Duration `json:"recovery_at_least,omitempty"`

	// Recovery is the time from the first recovered byte until the cluster was clean, summed over all recoveries. It is
	// nil if nothing was recovered, or if RecoveryUnfinished is set because data was still moving at the end.
	Recovery           *time.Duration `json:"recovery,omitempty"`
	RecoveryUnfinished bool           `json:"recovery_unfinished,omitempty"`
	Degraded           time.Duration  `json:"degraded"`    // time during which some PG was degraded
	Unavailable        time.Duration  `json:"unavailable"` // time during which some PG could not serve

	// Traffic for recovery and backfill: the data that was rebuilt, and the bytes that were sent between hosts and
	// between racks to do so. The last two are nil if they were not measured.
	RecoveredBytes uint64  `json:"recovered_bytes"`
	NetworkBytes   *uint64 `json:"network_bytes,omitempty"`
	UplinkBytes    *uint64 `json:"uplink_bytes,omitempty"`

	Load         Load  `json:"load"`                    // the workload during the whole run
	RecoveryLoad *Load `json:"recovery_load,omitempty"` // the workload during recovery; nil if there was none
	// Workloads splits Load and RecoveryLoad by workload, if the scenario has the key workloads.
	Workloads []Workload `json:"workloads,omitempty"`

	// Resources lists the busiest resources, in descending order. It covers the time of recovery if there was one, and
	// the whole run otherwise. It is empty without a hardware model.
	Resources []Usage `json:"resources,omitempty"`
	// Limit is set if recovery was limited by "clients" or a setting, rather than by the busiest resource. Its Busy is
	// the share of the time for which that was so.
	Limit *Usage `json:"limit,omitempty"`

	// The distribution of the latencies in Load, in ascending order.
	ReadHistogram  []Bin `json:"read_histogram,omitempty"`
	WriteHistogram []Bin `json:"write_histogram,omitempty"`

	// Notes names the steps that had no effect, the ways in which the replay differs from its trace, and what made a
	// lab's network faults.
	Notes []string `json:"notes,omitempty"`

	Detection *Detection `json:"detection,omitempty"` // nil on a lab, and in the results of releases up to 0.7

	Elections *Elections `json:"elections,omitempty"` // nil unless the run is on a lab, and has a step on monitors

	Map *Map `json:"map,omitempty"` // nil unless the scenario has a map

	Timeline []Sample `json:"timeline"`
	Marks    []Mark   `json:"marks,omitempty"`
}

// Load describes the clients' operations during a period.
type Load struct {
	Duration time.Duration `json:"duration"`
	Reads    Latency       `json:"reads"`
	Writes   Latency       `json:"writes"`
	// Failed and Unfinished count the operations that failed, and that were still waiting when the run ended. The time
	// that they had taken by then counts as their latency, so that an outage is not hidden.
	Failed     uint64 `json:"failed"`
	Unfinished uint64 `json:"unfinished,omitempty"`
}

// Latency summarizes the latencies of some operations. If Count is 0, the other fields mean nothing.
type Latency struct {
	Count uint64        `json:"count"`
	Mean  time.Duration `json:"mean"`
	P50   time.Duration `json:"p50"`
	P99   time.Duration `json:"p99"`
	P999  time.Duration `json:"p999,omitempty"` // 0 in the results of release 0.4
	Max   time.Duration `json:"max"`
	// AtLeast marks the values that are only lower bounds, because operations failed or were left waiting.
	AtLeast Bounds `json:"at_least,omitzero"`
}

// Bounds has a flag for each value of a Latency.
type Bounds struct {
	Mean bool `json:"mean,omitempty"`
	P50  bool `json:"p50,omitempty"`
	P99  bool `json:"p99,omitempty"`
	P999 bool `json:"p999,omitempty"`
}

// Bin counts the latencies that are below a limit, but not below the previous Bin's.
type Bin struct {
	Below time.Duration `json:"below"`
	Count uint64        `json:"count"`
}

// Usage is the utilization of a resource.
type Usage struct {
	Name string `json:"name"` // such as "osd.3 disk", "h1 nic in" or "r0 uplink out"
	Busy int    `json:"busy"` // in thousandths
}

// Sample describes one interval of the timeline, which starts at At and lasts for Duration.
type Sample struct {
	At time.Duration `json:"at"`
	Load
	RecoveredBytes uint64 `json:"recovered_bytes"`
	DegradedPGs    int    `json:"degraded_pgs"`    // the maximum in the interval
	UnavailablePGs int    `json:"unavailable_pgs"` // the maximum in the interval
}

// Mark is an event on the timeline, such as a scenario step.
type Mark struct {
	At   time.Duration `json:"at"`
	Text string        `json:"text"`
}

// Bottleneck returns what limited the run, or nil if that is unknown.
func (r *Result) Bottleneck() *Usage {
	if r.Limit != nil || len(r.Resources) == 0 {
		return r.Limit
	}
	return &r.Resources[0]
}

// Upgrade derives the lower bounds of a result from release 0.4, which did not record them. It leaves other results as
// they are.
func (r *Result) Upgrade() {
	if r.RecoveryUnfinished && r.RecoveryAtLeast == 0 && r.Warmup == 0 && r.RecoveryLoad != nil {
		r.RecoveryAtLeast = r.RecoveryLoad.Duration
	}
	for _, l := range []*Load{&r.Load, r.RecoveryLoad} {
		if l == nil || (l.Failed == 0 && l.Unfinished <= (l.Reads.Count+l.Writes.Count)/negligible) {
			continue
		}
		for _, of := range []*Latency{&l.Reads, &l.Writes} {
			if of.P999 == 0 && of.P99 > 0 {
				of.AtLeast = Bounds{Mean: true, P50: true, P99: true}
			}
		}
	}
}

// IsRecoveryCut reports whether the run ended before the cluster was clean.
func (r *Result) IsRecoveryCut() bool { return r.EndedUnclean || r.RecoveryUnfinished }

// Unfinished says what the end of the run has cut short, or returns "".
func (r *Result) Unfinished() string {
	switch {
	case r.RecoveryUnfinished:
		return "the run ended before recovery did"
	case r.EndedUnclean:
		return "the run ended before the PGs were clean"
	case r.Map.CountAtEnd(Inactive, Unreadable) > 0: // their requests would wait however long the run lasted
		return ""
	case r.Load.hasBacklog():
		return "the run ended with a backlog of requests"
	}
	for _, w := range r.Workloads {
		if w.Load.hasBacklog() {
			return "the run ended with a backlog of requests in workload " + w.Name
		}
	}
	return ""
}

func (l *Load) hasBacklog() bool {
	if l.Failed > 0 { // the bounds may be due to the failures alone
		return l.Unfinished > (l.Reads.Count+l.Writes.Count)/negligible
	}
	return l.Reads.AtLeast.Mean || l.Writes.AtLeast.Mean
}

// Column is a cell of results.csv. Its Value is empty if it does not apply, or is unknown.
type Column struct {
	Name, Value string
	AtLeast     bool // the true value may be higher
}

// RecoveryBound is the column that has the lower bound of recovery_seconds if the run ended too early.
const RecoveryBound = "recovery_seconds_at_least"

// ReleasedColumns is the number of Columns that release 0.4 had. They come first.
const ReleasedColumns = 24

// Columns returns the result as a row of results.csv. All results have the same columns, in the same order.
func (r *Result) Columns() []Column {
	cut := r.IsRecoveryCut()
	count := func(name string, n *uint64) Column {
		if n == nil || (r.Recovery == nil && !cut) {
			return Column{Name: name}
		}
		return Column{name, strconv.FormatUint(*n, 10), cut}
	}
	var recovery, bound, bottleneck, busy string
	if cut {
		bound = decimal(r.RecoveryAtLeast, time.Second)
	}
	if r.Recovery != nil {
		recovery = decimal(*r.Recovery, time.Second)
	}
	if u := r.Bottleneck(); u != nil {
		bottleneck, busy = u.Name, thousandths(int64(u.Busy))
	}
	all := []Column{
		{"recovery_seconds", recovery, cut},
		{"degraded_seconds", decimal(r.Degraded, time.Second), r.IsDegradedCut()},
		{"unavailable_seconds", decimal(r.Unavailable, time.Second), r.EndedUnavailable},
		count("recovered_bytes", &r.RecoveredBytes),
		count("network_bytes", r.NetworkBytes),
		count("uplink_bytes", r.UplinkBytes),
	}
	whole, wholeLater := r.Load.columns("")
	during, duringLater := r.RecoveryLoad.columns("recovery_")
	all = append(append(all, whole...), during...)
	all = append(all, Column{Name: "bottleneck", Value: bottleneck}, Column{Name: "bottleneck_utilization", Value: busy})
	return append(append(append(all, wholeLater...), duringLater...), Column{Name: RecoveryBound, Value: bound})
}

// columns returns the columns of a load, which may be nil. Those in later go to the end of a row, so that the others
// keep their released positions.
func (l *Load) columns(prefix string) (first, later []Column) {
	if l == nil {
		l = new(Load)
	}
	var rate, failed, unfinished string
	if l.Reads.Count+l.Writes.Count > 0 {
		rate, failed = thousandths(l.MilliOpsPerSecond()), strconv.FormatUint(l.Failed, 10)
		unfinished = strconv.FormatUint(l.Unfinished, 10)
	}
	first = []Column{{Name: prefix + "ops_per_second", Value: rate}, {Name: prefix + "failed_ops", Value: failed}}
	add := func(kind string, of Latency) {
		cell := func(name string, d time.Duration, atLeast bool) Column {
			c := Column{Name: prefix + kind + name, AtLeast: atLeast}
			if of.Count > 0 {
				c.Value = decimal(d, time.Millisecond)
			}
			return c
		}
		first = append(first, cell("_mean_ms", of.Mean, of.AtLeast.Mean), cell("_p50_ms", of.P50, of.AtLeast.P50),
			cell("_p99_ms", of.P99, of.AtLeast.P99))
		later = append(later, cell("_p999_ms", of.P999, of.AtLeast.P999))
		if of.P999 < of.P99 { // it was not recorded
			later[len(later)-1].Value = ""
		}
	}
	add("read", l.Reads)
	add("write", l.Writes)
	return first, append(later, Column{Name: prefix + "unfinished_ops", Value: unfinished})
}

// MilliOpsPerSecond returns the rate of successful operations, in thousandths of an operation per second.
func (l *Load) MilliOpsPerSecond() int64 {
	return int64(l.Reads.Count+l.Writes.Count-l.Failed-l.Unfinished) * 1_000_000_000 / max(1, l.Duration.Microseconds())
}

// decimal formats a duration as a multiple of a unit, with three decimals.
func decimal(d, unit time.Duration) string {
	return thousandths(int64(d.Round(unit/1000) / (unit / 1000)))
}

func thousandths(n int64) string { return fmt.Sprintf("%d.%03d", n/1000, n%1000) }
