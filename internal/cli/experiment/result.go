package experiment

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/sim/measure"
	"zeph/internal/sim/policyproc"
)

// The verdicts of a run.
const (
	verdictOK         = "ok"
	verdictUnfinished = "unfinished" // no check failed, but the run ended too early for some of its measurements
	verdictFailed     = "failed"
)

// Result is the outcome of a run.
type Result struct {
	Verdict string `json:"verdict"`
	Problem string `json:"problem,omitempty"` // why the run failed or is unfinished
	// Build is the binary that executed the run, if that is not the one that started the study.
	Build string `json:"build,omitempty"`
	// Measured is nil if the run ended before it could measure anything. Only the first seed keeps its timeline.
	Measured *measure.Result `json:"measured,omitempty"`
	// Policy is nil if the run had none. Only the first seed keeps its samples, actions and log.
	Policy *policyproc.Outcome `json:"policy,omitempty"`
}

// newResult returns the result of a run, which has failed if there is a problem.
func newResult(measured *measure.Result, problem string) *Result {
	r := &Result{Verdict: verdictOK, Measured: measured}
	if problem != "" {
		r.Verdict = verdictFailed
		r.Problem, _, _ = strings.Cut(problem, "\n")
	}
	r.markUnfinished()
	return r
}

// markUnfinished corrects the verdict of a run that has not failed, but was cut short.
func (r *Result) markUnfinished() {
	if r.Verdict == verdictOK && r.Measured != nil && r.Measured.Unfinished() != "" {
		r.Verdict, r.Problem = verdictUnfinished, r.Measured.Unfinished()
	}
}

// markNotReplayed corrects the verdict of a run from release 0.5, which did not fail if its trace started too late.
func (r *Result) markNotReplayed() {
	isEmpty := func(note string) bool { return strings.HasPrefix(note, "trace: read as csv: 0 requests") }
	if r.Verdict != verdictFailed && slices.ContainsFunc(r.Measured.Notes, isEmpty) {
		r.Verdict, r.Problem = verdictFailed, "the trace was not replayed; repeat the study with another --out"
	}
}

// cells returns the measured columns of results.csv, which are empty if nothing was measured.
func (r *Result) cells() []measure.Column {
	cells := cmp.Or(r.Measured, new(measure.Result)).Columns()
	if r.Measured == nil {
		for i := range cells {
			cells[i].Value, cells[i].AtLeast = "", false
		}
	}
	return cells
}

// detectionCells returns the columns about failure detection. They end each row of results.csv, so that the columns of
// workloads, policies and maps keep their positions.
func (r *Result) detectionCells() []measure.Column {
	return cmp.Or(r.Measured, new(measure.Result)).Detection.Columns()
}

// electionCells returns the columns about the monitors' Raft.
func (r *Result) electionCells() []measure.Column {
	return cmp.Or(r.Measured, new(measure.Result)).Elections.Columns()
}

// number is the value of a run in a numeric column.
type number struct {
	value   float64
	atLeast bool
}

// numbers returns the numeric cells that have a value, by column. A recovery that was cut short has its lower bound.
func (r *Result) numbers() map[string]number {
	all := make(map[string]number)
	for name, value := range r.policyValues() {
		all[name] = number{value: value}
	}
	for _, c := range slices.Concat(r.cells(), r.workloadCells(), r.mapCells(), r.detectionCells(), r.electionCells()) {
		if c.Name == measure.RecoveryBound {
			c.Name, c.AtLeast = "recovery_seconds", true
		}
		if v, err := strconv.ParseFloat(c.Value, 64); err == nil {
			all[c.Name] = number{v, c.AtLeast}
		}
	}
	return all
}

// kindOf returns the kind of a resource, which is its name without the owner: "osd.3 disk" is a "disk". The owner
// depends on the seed.
func kindOf(u measure.Usage) string {
	if _, kind, ok := strings.Cut(u.Name, " "); ok {
		return kind
	}
	return u.Name
}

// column describes a column of results.csv that the report shows.
type column struct {
	topic, name, label string
	unit               string // "bytes" is scaled to suit the values
	head               string // in the summary for terminals, which leaves out columns without one
}

// The topics of columns, which are the headings of the report.
const (
	aboutRecovery          = "Recovery"
	aboutDetection         = "Failure detection"
	aboutElections         = "Elections"
	aboutClientsInRecovery = "Clients during recovery"
	aboutClients           = "Clients during the whole run"
)

var columns = []column{
	{aboutRecovery, "recovery_seconds", "recovery time", "s", "RECOVERY"},
	{aboutRecovery, fullSizeColumn, "recovery time at full size", "h", "FULL SIZE"},
	{aboutRecovery, "degraded_seconds", "time degraded", "s", ""},
	{aboutRecovery, "unavailable_seconds", "time unavailable", "s", ""},
	{aboutRecovery, "recovered_bytes", "recovered data", "bytes", ""},
	{aboutRecovery, "network_bytes", "recovery traffic", "bytes", ""},
	{aboutRecovery, "uplink_bytes", "recovery traffic between racks", "bytes", ""},
	{aboutDetection, measure.LiveMarkedDownColumn, "live OSDs marked down", "", "LIVE OSDS MARKED DOWN"},
	{aboutDetection, measure.DetectionColumn, "time to detect a crash", "s", "CRASH DETECTION"},
	{aboutElections, measure.LeaderlessColumn, "time without a leader", "s", "NO LEADER"},
	{aboutElections, measure.ElectionsColumn, "elections", "", "ELECTIONS"},
	{aboutElections, measure.CommandWaitColumn, "longest wait of a command", "s", "LONGEST COMMAND"},
	{aboutClientsInRecovery, "recovery_ops_per_second", "throughput during recovery", "ops/s", "RATE"},
	{aboutClientsInRecovery, "recovery_read_p99_ms", "p99 read latency during recovery", "ms", "READ P99"},
	{aboutClientsInRecovery, "recovery_write_p99_ms", "p99 write latency during recovery", "ms", "WRITE P99"},
	{aboutClientsInRecovery, "recovery_read_p999_ms", "p99.9 read latency during recovery", "ms", ""},
	{aboutClientsInRecovery, "recovery_write_p999_ms", "p99.9 write latency during recovery", "ms", ""},
	{aboutClientsInRecovery, "recovery_read_p50_ms", "median read latency during recovery", "ms", ""},
	{aboutClientsInRecovery, "recovery_write_p50_ms", "median write latency during recovery", "ms", ""},
	{aboutClients, "ops_per_second", "throughput", "ops/s", "RATE"},
	{aboutClients, "read_p99_ms", "p99 read latency", "ms", "READ P99"},
	{aboutClients, "write_p99_ms", "p99 write latency", "ms", "WRITE P99"},
	{aboutClients, "read_p999_ms", "p99.9 read latency", "ms", ""},
	{aboutClients, "write_p999_ms", "p99.9 write latency", "ms", ""},
	{aboutClients, "read_p50_ms", "median read latency", "ms", ""},
	{aboutClients, "write_p50_ms", "median write latency", "ms", ""},
	{aboutClients, "failed_ops", "failed operations", "", "FAILED"},
}
