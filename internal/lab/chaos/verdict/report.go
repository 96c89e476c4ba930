package verdict

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
)

// Report is the contents of report.json.
type Report struct {
	Facts   record.Facts `json:"facts"`
	Verdict *Verdict     `json:"verdict"`

	story story
}

// ReadReport reads a run's report without checking anything.
func ReadReport(dir string) (*Report, error) {
	report := &Report{}
	if err := record.ReadReport(dir, report); err != nil {
		return nil, err
	}
	return report, nil
}

// Text returns the whole report in human-readable form: the summary, and then the measurements.
func (r *Report) Text() string {
	f, v := &r.Facts, r.Verdict
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("%s", r.summary(inFull))
	line("%s on %s, seed %d, %s", f.Scenario, f.Target, f.Seed, f.Began.UTC().Format(time.RFC3339))
	pools := "all pools"
	if f.Cluster != nil {
		pools = "the run's own pool"
		line("used %v", f.Cluster)
		line("%s", r.ownClusterText())
	}
	if f.Image != nil {
		line("%s is %s", f.Image.Name, f.Image.ID)
	}
	if warning := f.ImageWarning(); warning != "" {
		line("%s", warning)
	}
	line("")
	line("operations    %d in %.1f s, %.0f per second; %s acknowledged, %d unknown, %d failed without a change; %s",
		v.Operations, f.FaultsEnd.Seconds(), v.Rate, units.CountText(v.Acked, "write"), v.Unknown, v.Unchanged,
		units.CountText(v.Objects, "object"))
	line("available     every PG of %s %s", pools, v.availableText())
	if v.ClientGap > 0 {
		line("delays        no request was delayed by over %v for %.2f %% of the time; delays went on for up to %s",
			delayThreshold, percent(v.Availability), seconds(v.ClientGap))
	} else {
		line("delays        no request was delayed by over %v", delayThreshold)
	}
	if v.Heal >= 0 {
		line("healed        %s after all faults were undone", seconds(v.Heal))
	}
	line("moved         %s", r.movedText())
	line("replicas      compared in %s of %s: %d inconsistent", units.CountText(f.Scrubbed, "PG"), pools, len(f.Inconsistent))
	if f.Cluster != nil && f.Cluster.Objects != nil {
		line("your objects  %s", objectsText(f.Cluster.Objects))
	}
	if f.Cluster != nil && len(f.Cluster.Untouched) > 0 {
		line("untouched     %s", strings.Join(f.Cluster.Untouched, ", "))
	}
	if len(v.Downs) == 0 {
		line("marked down   no healthy OSD was marked down")
	} else {
		line("marked down   a healthy OSD was marked down %s", units.CountText(len(v.Downs), "time"))
	}
	if len(v.Faults) > 0 {
		line("")
		line("%8s  %8s  %8s  %8s  %s", "at", "detect", "serve", "heal", "fault")
	}
	for _, one := range v.Faults {
		line("%8s  %8s  %8s  %8s  %s", seconds(one.At), secondsOrDash(one.Detect), secondsOrDash(one.Serve), secondsOrDash(one.Heal), one.What)
	}
	return b.String()
}

// availableText says for how long the PGs served. An old report knows only whether they were active.
func (v *Verdict) availableText() string {
	state, share, gap := "active", v.Active, v.InactiveGap
	if v.Serving != nil {
		state, share, gap = "serving", v.Serving.Share, v.Serving.Gap
	}
	if gap == 0 {
		return "was " + state + " in every poll; polls can miss brief outages"
	}
	return fmt.Sprintf("was %s %.2f %% of the time, longest gap %s", state, percent(share), seconds(gap))
}

// movedText says how much data the OSDs have copied, and how much they had to.
func (r *Report) movedText() string {
	moved, least := mib(r.Facts.Moved), mib(r.Facts.LeastMoved)
	if r.Facts.Moved < r.Facts.LeastMoved {
		return moved + " counted, but " + least + " was necessary; objects may have shrunk before they were copied, " +
			"and an OSD that crashes takes its latest count with it"
	}
	return moved + " between OSDs, of which " + least + " was necessary"
}

func objectsText(o *record.Objects) string {
	text := fmt.Sprintf("%d the same (%s), %d changed by other clients, %d wrong",
		o.Same, mib(o.Bytes), o.Changed, o.Wrong)
	if o.Missing > 0 {
		text += fmt.Sprintf(", %d missing (possibly removed by a client)", o.Missing)
	}
	if o.Sample != "" {
		text += "; this is a sample, because " + o.Sample
	}
	return text
}

// percent converts a fraction for printing with two decimals, so that an outage in a long run is not rounded away.
func percent(fraction float64) float64 {
	if fraction < 1 {
		return min(100*fraction, 99.99)
	}
	return 100
}

func mib(bytes uint64) string { return fmt.Sprintf("%.2f MiB", float64(bytes)/(1<<20)) }

func secondsOrDash(d Wait) string {
	if d < 0 {
		return "-"
	}
	return seconds(d)
}

// Row summarizes the runs of one scenario.
type Row struct {
	Scenario string `json:"scenario"`
	Runs     int    `json:"runs"`
	Passed   int    `json:"passed"`
	Failed   int    `json:"failed"`
	// Late counts the runs that failed only because a scenario expectation, usually a time limit, was not met.
	Late       int    `json:"late"`
	Void       int    `json:"void"`
	Operations int    `json:"operations"`
	Detect     Wait   `json:"detect_ns"` // median detection time of the faults that were detected
	Serve      Wait   `json:"serve_ns"`
	Heal       Wait   `json:"heal_ns"`     // median healing time across the runs
	Moved      uint64 `json:"moved_bytes"` // sum of Facts.Moved across all runs
	LeastMoved uint64 `json:"least_bytes"`
}

// MissingReport returns a substitute report for a run that did not write one. Such a run counts as failed.
func MissingReport(dir string) *Report {
	name := strings.TrimRight(filepath.Base(dir), "-0123456789") // strip the trailing seed
	if text, err := os.ReadFile(filepath.Join(dir, record.ScenarioFile)); err == nil {
		if s, err := scenario.ParseStored(dir, text); err == nil && s.Name != "" {
			name = s.Name
		}
	}
	v := &Verdict{Result: Fail, Heal: never}
	v.addProblem("steps", failed, "there is no report")
	return &Report{Facts: record.Facts{Scenario: name}, Verdict: v}
}

// Table summarizes reports as one row per scenario, sorted by name.
func Table(reports []*Report) []Row {
	byName := map[string][]*Report{}
	for _, r := range reports {
		byName[r.Facts.Scenario] = append(byName[r.Facts.Scenario], r)
	}
	rows := []Row{}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		row := Row{Scenario: name}
		var detect, serve, heal []Wait
		for _, r := range byName[name] {
			row.Runs++
			row.Operations += r.Verdict.Operations
			row.Moved, row.LeastMoved = row.Moved+r.Facts.Moved, row.LeastMoved+r.Facts.LeastMoved
			switch {
			case r.Verdict.Result == Pass:
				row.Passed++
			case r.Verdict.Late():
				row.Late++
			case r.Verdict.Result == Fail:
				row.Failed++
			default:
				row.Void++
			}
			for _, f := range r.Verdict.Faults {
				detect, serve = append(detect, f.Detect), append(serve, f.Serve)
			}
			heal = append(heal, r.Verdict.Heal)
		}
		row.Detect, row.Serve, row.Heal = median(detect), median(serve), median(heal)
		rows = append(rows, row)
	}
	return rows
}

// median returns the median of the durations, ignoring those equal to `never`. It returns `never` if none remain.
func median(all []Wait) Wait {
	all = slices.DeleteFunc(all, func(d Wait) bool { return d < 0 })
	if len(all) == 0 {
		return never
	}
	slices.Sort(all)
	return all[len(all)/2]
}
